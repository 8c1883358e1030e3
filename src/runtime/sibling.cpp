#include "runtime/sibling.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "gateway/http/json/errors.hpp"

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

Sibling::Sibling(const Launch& launch, Loop& loop, Log& log, const node::Node& node, Driver& driver,
                 const Endpoints& endpoints, gateway::http::Settings http, gateway::redis::Settings redis)
    : launch_(launch),
      entry_(launch.board[launch.number]),
      loop_(loop),
      node_(node),
      driver_(driver),
      own_http_(endpoints.http),
      shared_http_{endpoints.http.ip, launch.shared_http_port},
      shared_redis_(endpoints.redis),
      http_(std::move(http)),
      redis_(redis),
      began_(loop.now()),
      timer_([&loop](uv_timer_t* timer) { return uv_timer_init(loop.get(), timer); }) {
  http_.check_path = [this](std::string_view path) { return check_shared(path); };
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
  driver_.stop();
}

void Sibling::update() {
  const auto now = Board::Clock::now();
  entry_.heartbeat = now;
  if (entry_.state == NodeState::stopping) return;
  const Duration age = loop_.now() - began_;
  if (driver_.in_cluster()) entry_.cluster = driver_.cluster();
  const NodeState state = find_state();
  holds_redis_ = holds_redis_ && age < redis_hold_max && std::ranges::any_of(launch_.layout.numbers, [&](auto other) {
                   return other != launch_.number && launch_.board.state_of(other, now) == NodeState::down;
                 });
  const bool accepts = launch_.board.should_accept(launch_.number, state, now);
  outcome_ = accept_shared(accepts, accepts && !holds_redis_);
  if (!outcome_) return stop();
  entry_.state = state;  // only now may the others stop listening
  const bool is_left_out = state == NodeState::outside && age >= admission_timeout;
  if ((has_served_ && !holds_redis_) || is_left_out) entry_.has_started = true;
}

/// A first node with data stays a cluster of its own when the others join its seeds. One address must not serve both.
NodeState Sibling::find_state() const {
  const ClusterId first = launch_.board[1].cluster;
  if (first && driver_.in_cluster() && driver_.cluster() != first) return NodeState::outside;
  if (node_.passes_probe(loop_.now())) return NodeState::ready;
  return node_.is_established() ? NodeState::unready : NodeState::outside;
}

Result<> Sibling::accept_shared(bool http, bool redis) {
  if (!http) driver_.stop_listening(shared_http_);
  if (!redis) driver_.stop_listening(shared_redis_);
  if (http && shared_http_ && !driver_.listens(shared_http_))
    if (auto listening = driver_.listen_http(shared_http_, http_, PortUse::shared); !listening) return listening;
  if (redis && !driver_.listens(shared_redis_)) return driver_.listen_redis(shared_redis_, redis_, PortUse::shared);
  return {};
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
  if (path != "/readyz") return std::nullopt;
  const std::uint32_t unready = launch_.board.find_unready(Board::Clock::now());
  if (unready == 0) return std::nullopt;
  return gateway::http::Response{
      503, "text/plain; charset=utf-8",
      fmt::format("not ready: node {} of this machine does not serve: see the log, and /readyz at port {}\n", unready,
                  port_of(unready))};
}

}  // namespace starling::runtime
