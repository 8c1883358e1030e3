#include "runtime/sibling.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "gateway/http/json/errors.hpp"
#include "runtime/process/memory_limit.hpp"

namespace starling::runtime {

namespace {

constexpr std::uint64_t heartbeat_ms = 200;
/// Longer than an automatic join or cluster creation takes.
constexpr Duration admission_timeout = 10s;
/// Redis clients keep their connections, so the node that starts first would keep them all. It waits for the others.
constexpr Duration redis_hold_max = 5s;

}  // namespace

std::vector<Address> Launch::siblings(const Address& own_peer) const {
  std::vector<Address> peers;
  for (const std::uint32_t other : layout.numbers)
    if (other != number) peers.push_back(sibling_address(own_peer, number, other));
  return peers;
}

Sibling::Sibling(const Launch& launch, Loop& loop, Log& log, const node::Node& node, Driver& driver, ShardLane& lane,
                 const Address& own_http, gateway::http::Settings http, gateway::redis::Settings redis)
    : launch_(launch),
      entry_(launch.board[launch.number]),
      loop_(loop),
      log_(log),
      node_(node),
      driver_(driver),
      lane_(lane),
      index_part_(lane.counts().index_capacity),
      own_http_(own_http),
      began_(loop.now()),
      timer_([&loop](uv_timer_t* timer) { return uv_timer_init(loop.get(), timer); }) {
  http.check_path = [this](std::string_view path) { return check_shared(path); };
  http_.accept = driver.acceptor(http);
  redis_.accept = driver.acceptor(redis);
  pool_index();
  if (node.config().surplus) {
    const std::string warning = fmt::format(
        "node.count is {} on its machine, and this further node still runs because it may hold data: run 'kvcli "
        "cluster leave {}', or raise node.count",
        launch.layout.count, node.config().name);
    log.warning(warning);
    driver.set_warning(warning);
  }
  timer_->data = this;
  uv_timer_start(
      timer_.get(), [](uv_timer_t* timer) { static_cast<Sibling*>(timer->data)->update(); }, 0, heartbeat_ms);
}

/// A node halts without a failure only if it is asked to, or if it has handed over its data.
Sibling::~Sibling() {
  if (entry_.state == NodeState::stopping) return;
  entry_.state = driver_.halted() && !driver_.halted()->failed ? NodeState::absent : NodeState::down;
}

void Sibling::on_ready() {
  has_served_ = true;
  update();
}

void Sibling::stop() {
  entry_.state = NodeState::stopping;
  for (ListenerGroup* group : {&http_, &redis_}) {
    group->listeners.clear();
    group->port.sockets.clear();
  }
  driver_.stop();
}

void Sibling::update() {
  const auto now = Board::Clock::now();
  entry_.heartbeat = now;
  if (entry_.state == NodeState::stopping) return;
  const Duration age = loop_.now() - began_;
  if (driver_.in_cluster()) entry_.cluster = driver_.cluster();
  pool_index();
  entry_.state = find_state();
  holds_redis_ = holds_redis_ && age < redis_hold_max && std::ranges::any_of(launch_.layout.numbers, [&](auto other) {
                   return launch_.board.state_of(other, now) == NodeState::down;
                 });
  update_listeners(http_, now);
  if (!holds_redis_) update_listeners(redis_, now);
  const bool is_left_out = entry_.state == NodeState::outside && age >= admission_timeout;
  if ((has_served_ && !holds_redis_) || is_left_out) entry_.has_started = true;
}

/// A first node with data stays a cluster of its own when the others join its seeds. One address must not serve both.
NodeState Sibling::find_state() const {
  const ClusterId first = launch_.board[1].cluster;
  if (first && driver_.in_cluster() && driver_.cluster() != first) return NodeState::outside;
  if (node_.passes_probe(loop_.now())) return NodeState::ready;
  return node_.is_established() ? NodeState::unready : NodeState::outside;
}

void Sibling::update_listeners(ListenerGroup& group, Board::Clock::time_point now) {
  for (const auto& [owner, socket] : group.port.sockets) {
    auto& listener = group.listeners[owner];
    if (!launch_.board.should_accept(launch_.number, owner, now)) {
      listener.reset();
    } else if (!listener) {
      listener = Listener::adopt(loop_, socket.number(), group.accept);
      if (!listener && !std::exchange(group.has_failed, true))
        log_.error(
            fmt::format("cannot listen on {}, and keeps trying: stop the program that has taken the port, or raise the "
                        "limit of open files",
                        to_string(group.port.address)));
    }
  }
}

/// After node.count was raised, the older nodes hold more than their part until the new ones have taken it over.
void Sibling::pool_index() {
  // A process cannot borrow beyond its ulimit.
  if (index_part_ == 0 || process_memory_max() != UINT64_MAX) return;
  lane_.set_index_capacity(
      launch_.board.pool_index(launch_.number, lane_.index_entries(), index_part_, launch_.layout.numbers.size()));
}

/// Any node may answer at the shared address, so the probe speaks for all, and the counters of one would mislead.
std::optional<gateway::http::Response> Sibling::check_shared(std::string_view path) const {
  const auto port_of = [&](std::uint32_t number) { return sibling_address(own_http_, launch_.number, number).port; };
  if (path == "/metrics") {
    std::vector<std::uint16_t> ports;
    for (const std::uint32_t number : launch_.layout.numbers)
      if (launch_.board[number].state != NodeState::absent) ports.push_back(port_of(number));
    return gateway::http::error_response(
        409, {ErrorCode::invalid, fmt::format("the nodes of this machine share this port, and each has its metrics at "
                                              "a port of its own: {}",
                                              fmt::join(ports, ", "))});
  }
  if (path != "/readyz" && path != "/homez") return std::nullopt;
  const std::uint32_t unready = launch_.board.find_unready(Board::Clock::now());
  if (unready == 0) return std::nullopt;
  return gateway::http::Response{
      503, "text/plain; charset=utf-8",
      fmt::format("not ready: node {} of this machine does not serve: see the log, and /readyz at port {}\n", unready,
                  port_of(unready))};
}

}  // namespace starling::runtime
