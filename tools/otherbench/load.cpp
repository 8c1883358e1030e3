#include "otherbench/load.hpp"

#include <sys/epoll.h>
#include <unistd.h>

#include <array>
#include <stdexcept>

#include "common/load/process_cpu.hpp"
#include "otherbench/etcd.hpp"
#include "otherbench/redis.hpp"

namespace starling::otherbench {
namespace {

constexpr Duration silence_max = 30s;

Instant now() { return {std::chrono::steady_clock::now().time_since_epoch()}; }

std::unique_ptr<Protocol> protocol_of(const Plan& plan) {
  RequestSpec spec{plan.workload == Workload::get, std::string(plan.value_bytes, 'x'), plan.workload == Workload::cas,
                   plan.waits_for_sync};
  if (plan.store == Store::redis) return std::make_unique<Redis>(std::move(spec));
  return std::make_unique<Etcd>(std::move(spec));
}

}  // namespace

Load::Load(const Plan& plan) : plan_(plan), poll_(epoll_create1(EPOLL_CLOEXEC)), stretches_(plan.stretch, true) {
  connect();
}

Load::~Load() { close(poll_); }

/// Opens the connections. Redis servers own disjoint keys; etcd servers share all.
void Load::connect() {
  std::uint64_t seed = 1;
  for (const Target& node : plan_.nodes)
    if (keys_.empty() || plan_.store == Store::redis) keys_.push_back(std::make_unique<Keys>(plan_, node, seed++));
  for (std::uint32_t i = 0; i < plan_.connections; ++i) {
    Line& line = *lines_.emplace_back(
        std::make_unique<Line>(plan_.nodes[i % plan_.nodes.size()], protocol_of(plan_), *keys_[i % keys_.size()]));
    line.socket.out = line.protocol->greeting();
    epoll_event event{.events = EPOLLIN, .data = {.ptr = &line}};
    epoll_ctl(poll_, EPOLL_CTL_ADD, line.socket.descriptor(), &event);
    free_.push_back(&line);
  }
}

void Load::start_rate_timer() {
  epoll_event event{.events = EPOLLIN, .data = {.ptr = nullptr}};
  epoll_ctl(poll_, EPOLL_CTL_ADD, rate_timer_.descriptor(), &event);
  rate_timer_.start(plan_.rate);
}

bench::Tally Load::go() {
  tally_.own_cpu -= bench::own_cpu();
  begun_ = now();
  stretches_.begin(begun_);
  if (plan_.open_loop()) start_rate_timer();
  Instant last_heard = begun_;
  std::array<epoll_event, 256> events;
  for (pump(begun_); free_.size() < lines_.size() || !over_;) {
    const int count = epoll_wait(poll_, events.data(), events.size(), 1);
    bool heard = false;
    for (int i = 0; i < count; ++i) {
      const epoll_event& event = events[static_cast<std::size_t>(i)];
      auto* line = static_cast<Line*>(event.data.ptr);
      if (line == nullptr) {
        rate_timer_.drain();
        continue;
      }
      if ((event.events & EPOLLOUT) != 0) send(*line);
      parse(*line);
      heard = true;
    }
    const Instant at = now();
    if (heard || free_.size() == lines_.size()) last_heard = at;
    if (at - last_heard > silence_max) throw std::runtime_error("the servers stopped responding");
    stretches_.on_tick(at, tally_);
    pump(at);
  }
  tally_.elapsed = now() - begun_;
  tally_.own_cpu += bench::own_cpu();
  return std::move(tally_);
}

void Load::pump(Instant now) {
  over_ = over_ || (plan_.time.count() > 0 && now - begun_ >= plan_.time);
  if (plan_.open_loop()) {
    const auto until_now = static_cast<std::uint64_t>(std::chrono::duration<double>(now - begun_).count() * plan_.rate);
    for (; !over_ && tally_.offered <= until_now; ++tally_.offered)
      due_.push_back(begun_ +
                     Duration(static_cast<std::int64_t>(static_cast<double>(tally_.offered) * 1e9 / plan_.rate)));
    for (; !due_.empty() && !free_.empty(); due_.pop_front()) {
      Line& line = *free_.front();
      free_.pop_front();
      begin(line, due_.front());
    }
    return;
  }
  std::size_t idle = 0;  // connections with no keys left
  while (!over_ && idle < free_.size()) {
    Line& line = *free_.front();
    free_.pop_front();
    if (!begin(line, now)) {
      free_.push_back(&line);
      ++idle;
    }
  }
  over_ = over_ || idle == lines_.size();
}

bool Load::begin(Line& line, Instant intended) {
  while (line.asked.size() < plan_.pipeline) {
    std::optional<Request> request = line.keys.draw();
    if (!request) break;
    line.asked.push_back(*std::move(request));
  }
  if (line.asked.empty()) return false;
  line.intended = intended;
  line.protocol->ask(line.asked, line.socket.out);
  send(line);
  return true;
}

void Load::parse(Line& line) {
  if (!line.socket.receive()) return;
  line.socket.in.erase(0, line.protocol->parse(line.socket.in, line.socket.out));
  send(line);
  if (!line.asked.empty() && line.protocol->answered()) finish(line);
}

void Load::finish(Line& line) {
  const Duration taken = now() - line.intended;
  const std::uint32_t failed = line.protocol->failed();
  if (failed > 0) tally_.errors[line.protocol->last_error()] += failed;
  for (std::size_t i = failed; i < line.asked.size(); ++i) {
    stretches_.add(plan_.workload == Workload::get || line.asked[i].range, taken);
    ++tally_.done;
  }
  line.asked.clear();
  free_.push_back(&line);
}

void Load::send(Line& line) {
  line.socket.send();
  if (line.waits_to_send == !line.socket.out.empty()) return;
  line.waits_to_send = !line.waits_to_send;
  epoll_event event{.events = EPOLLIN | (line.waits_to_send ? EPOLLOUT : 0U), .data = {.ptr = &line}};
  epoll_ctl(poll_, EPOLL_CTL_MOD, line.socket.descriptor(), &event);
}

}  // namespace starling::otherbench
