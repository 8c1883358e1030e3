#include "client/router.hpp"

#include <algorithm>

namespace starling::client {
namespace {

constexpr Duration time_of_the_first = 200ms;
constexpr Duration dial_stagger = 200ms;
constexpr std::ptrdiff_t connections_min = 2;  ///< the second one finds the first node again if that moves
constexpr Duration zone_wait = 200ms;          ///< for the first ring, and for a new connection within the zone

bool prefers_configured(const Call& call) { return call.target == Target::cluster || call.target == Target::node; }

}  // namespace

Router::Router(Loop& loop, Endpoint::Listener& listener, const api::ClientOptions& options, Credentials credentials,
               std::vector<HostPort> configured, std::uint64_t seed)
    : loop_(loop),
      listener_(listener),
      options_(options),
      credentials_(std::move(credentials)),
      cluster_(options.cluster),
      began_(Loop::now()),
      view_(options.zone.value_or("")),
      seed_(seed) {
  for (HostPort& address : configured) add_endpoint(std::move(address), true);
}

Endpoint* Router::add_endpoint(HostPort address, bool configured) {
  endpoints_.push_back(std::make_unique<Endpoint>(loop_, listener_, credentials_, std::move(address), configured,
                                                  options_.name, Duration(options_.attempt_timeout)));
  endpoints_.back()->set_dormant(true);
  return endpoints_.back().get();
}

void Router::tick(Instant now) {
  dial_spares(now);
  for (const auto& endpoint : endpoints_) {
    endpoint->tick(now);
    if (is_outsider(*endpoint)) endpoint->ask_for_cluster(now);
  }
  find_cluster();
}

void Router::on_usable() {
  if (!has_ring_) wait_until_ = Loop::now() + zone_wait;
  find_cluster();
  map_members();
}

bool Router::accepts_cluster(const std::string& id) {
  if (cluster_.empty()) cluster_ = id;
  return id.empty() || id == cluster_;
}

bool Router::learn(api::RingInfo ring) {
  has_ring_ = true;
  const bool changed = view_.learn(std::move(ring));
  map_members();
  for (const auto& endpoint : endpoints_)
    if (is_outsider(*endpoint)) endpoint->ask_for_cluster(Loop::now());
  return changed;
}

bool Router::prefers_zone(const Call& call) const {
  return view_.has_zone() && call.routing == Routing::zone_first && call.target != Target::proposer &&
         !prefers_configured(call);
}

std::span<const std::uint32_t> Router::replicas_for(const Call& call) const {
  if (!call.token) return {};
  return prefers_zone(call) ? view_.near_replicas_of(*call.token) : view_.replicas_of(*call.token);
}

Endpoint* Router::choose_by_zone(const Call& call) {
  candidates_.clear();
  const auto add = [&](std::uint32_t member, bool near) {
    Endpoint* endpoint = endpoint_of_member_[member];
    if (endpoint && !endpoint->failed() && !endpoint->is_doubted() && view_.is_near(member) == near)
      candidates_.push_back(endpoint);
  };
  if (call.token) {
    for (const std::uint32_t member : replicas_for(call)) add(member, true);
    return candidates_.empty() || call.attempts > 0 ? nullptr : candidates_.front();
  }
  // Every second attempt leaves the zone, which may be cut off from the others.
  for (std::uint32_t member = 0; member < endpoint_of_member_.size(); ++member) add(member, call.attempts % 2 == 0);
  if (candidates_.empty()) return nullptr;
  if (std::ranges::none_of(candidates_, &Endpoint::usable)) return candidates_[seed_ % candidates_.size()];
  std::erase_if(candidates_, [](const Endpoint* endpoint) { return !endpoint->usable(); });
  return candidates_[take_turn(call) % candidates_.size()];
}

std::size_t Router::take_turn(const Call& call) {
  if (!call.request.method().has(protocol::cursor)) return next_endpoint_++;
  return static_cast<std::uint32_t>(seed_) + failed_scans_;
}

void Router::on_finished(const Call& call) {
  if (call.attempts > 0 && call.request.method().has(protocol::cursor)) failed_scans_ += call.attempts;
}

bool Router::dial(Endpoint& endpoint) {
  if (!endpoint.dormant()) return false;
  endpoint.set_dormant(false);
  wait_until_ = Loop::now() + zone_wait;
  return true;
}

bool Router::dial_for(const Call& call) {
  bool dialed = false;
  std::uint32_t wanted = call.attempts + 1;
  for (const std::uint32_t member : replicas_for(call)) {
    Endpoint* endpoint = endpoint_of_member_[member];
    if (!endpoint || endpoint->failed()) continue;
    dialed |= dial(*endpoint);
    if (--wanted == 0) break;
  }
  return dialed;
}

void Router::dial_spares(Instant now) {
  const auto is_live = [this](const auto& endpoint) {
    return !endpoint->dormant() && !endpoint->failed() && !is_outsider(*endpoint);
  };
  std::ptrdiff_t wanted = connections_min - std::ranges::count_if(endpoints_, is_live);
  if (std::exchange(out_of_nodes_, false) && now >= next_dial_ && wanted < 1) wanted = 1;
  for (const auto& endpoint : endpoints_) {
    if (!endpoint->dormant() || wanted-- <= 0) continue;
    endpoint->set_dormant(false);
    next_dial_ = now + dial_stagger;
  }
}

Endpoint* Router::choose(const Call& call) {
  if (!prefers_zone(call)) return best_connected(call);
  Endpoint* wanted = choose_by_zone(call);
  if (wanted && wanted->usable())
    return is_of_cluster(*wanted) && !is_outsider(*wanted) ? wanted : best_connected(call);
  if (wanted) dial(*wanted);
  const Instant half_time = call.began + (call.deadline - call.began) / 2;
  const bool waits = (wanted || !has_ring_) && Loop::now() < std::min(wait_until_, half_time);
  return waits ? nullptr : best_connected(call);
}

Endpoint* Router::best_connected(const Call& call) {
  candidates_.clear();
  auto add = [&](Endpoint* endpoint) {
    if (endpoint && endpoint->usable() && is_of_cluster(*endpoint) &&
        (call.target == Target::node || !is_outsider(*endpoint)) && !std::ranges::contains(candidates_, endpoint))
      candidates_.push_back(endpoint);
  };
  for (std::uint32_t member : replicas_for(call)) add(endpoint_of_member_[member]);
  if (candidates_.size() <= call.attempts) {
    // No replica is left to ask: any node will do, each in its turn so that none gets all of it.
    bool anyone = !prefers_configured(call);
    std::size_t first = anyone ? take_turn(call) : 0;
    for (std::size_t i = 0; i < endpoints_.size(); ++i) {
      Endpoint* endpoint = endpoints_[(first + i) % endpoints_.size()].get();
      if (anyone || endpoint->configured()) add(endpoint);
    }
    // A given node that has left may run again, and refuse all calls.
    const bool was_not_ready = call.last_error && call.last_error->code == api::ErrorCode::not_ready;
    if ((candidates_.empty() || was_not_ready) && call.target == Target::cluster)
      for (const auto& endpoint : endpoints_) add(endpoint.get());
  }
  if (candidates_.size() <= call.attempts) out_of_nodes_ = true;
  const auto is_doubted = [](const Endpoint* endpoint) { return endpoint->is_doubted(); };
  if (!std::ranges::all_of(candidates_, is_doubted)) std::erase_if(candidates_, is_doubted);
  const std::uint32_t turn =
      call.attempts - (call.target == Target::proposer ? call.lost : 0) + (call.avoids_proposer ? 1 : 0);
  return candidates_.empty() ? nullptr : candidates_[turn % candidates_.size()];
}

bool Router::is_of_cluster(const Endpoint& endpoint) const {
  return endpoint.cluster_id().empty() || endpoint.cluster_id() == cluster_;
}

bool Router::is_outsider(const Endpoint& endpoint) const {
  return endpoint.is_in_no_cluster() && !cluster_.empty() && view_.known();
}

void Router::find_cluster() {
  if (cluster_.empty()) {
    for (const auto& endpoint : endpoints_) {
      cluster_ = endpoint->usable() ? endpoint->cluster_id() : "";
      const bool may_yet_answer = !endpoint->usable() && !endpoint->failed();
      if (!cluster_.empty() || (may_yet_answer && Loop::now() < began_ + time_of_the_first)) break;
    }
  }
  if (cluster_.empty()) return;
  for (const auto& endpoint : endpoints_)
    if (endpoint->usable() && !is_of_cluster(*endpoint))
      endpoint->give_up("it belongs to cluster " + endpoint->cluster_id() + ", and this client to " + cluster_);
}

void Router::map_members() {
  endpoint_of_member_.clear();
  for (const api::Member& member : view_.members()) endpoint_of_member_.push_back(endpoint_of(member));
}

Endpoint* Router::endpoint_of(const api::Member& member) {
  auto is_it = [&](const auto& endpoint) { return endpoint->usable() && endpoint->node_id() == member.id; };
  if (auto known = std::ranges::find_if(endpoints_, is_it); known != endpoints_.end()) return known->get();
  Result<HostPort> address = parse_host_port(member.client_address);
  if (!address || !member.in_ring) return nullptr;
  auto there = std::ranges::find(endpoints_, *address, [](const auto& endpoint) { return endpoint->address(); });
  if (there == endpoints_.end()) return add_endpoint(*std::move(address), false);
  const bool is_another = (*there)->usable() && !(*there)->node_id().empty() && !member.id.empty();
  return is_another ? nullptr : there->get();
}

bool Router::reaches_all_members() const {
  return std::ranges::all_of(endpoint_of_member_,
                             [](const Endpoint* there) { return there && (there->usable() || there->dormant()); });
}

void Router::forget_old_addresses(const std::function<bool(const Endpoint&)>& has_calls) {
  std::erase_if(endpoints_, [&](const auto& endpoint) {
    if (endpoint->configured() || std::ranges::count(endpoint_of_member_, endpoint.get()) > 0) return false;
    return !has_calls(*endpoint);
  });
}

bool Router::nobody_can_be_reached(Target target) const {
  return std::ranges::all_of(endpoints_, [&](const auto& one) {
    return (target == Target::node && !one->configured()) || (one->failed() && !one->stalled());
  });
}

bool Router::is_locked_out(const Call& call) const {
  bool refused = false;
  for (const auto& endpoint : endpoints_) {
    if (call.target == Target::node && !endpoint->configured()) continue;
    if (!endpoint->failed() || (endpoint->refused() && endpoint->failed_at() < call.began)) return false;
    refused = refused || endpoint->refused();
  }
  return refused;
}

api::Error Router::no_node_error(const Call& call, bool locked_out) const {
  using enum api::ErrorCode;
  api::ErrorCode code = locked_out ? unauthenticated : connection_lost;
  std::string causes;
  for (const auto& endpoint : endpoints_) {
    if (endpoint->dormant() || (call.target == Target::node && !endpoint->configured())) continue;
    if (!locked_out && (endpoint->failure() == overloaded || endpoint->failure() == not_ready))
      code = endpoint->failure();
    const std::string silence = is_outsider(*endpoint) ? "it is in no cluster" : "no answer yet";
    causes += ' ' + endpoint->name() + " (" + (endpoint->why().empty() ? silence : endpoint->why()) + ")";
  }
  return {code, {}, (code == connection_lost ? "no node can be reached:" : "cannot log in:") + causes, {}};
}

bool Router::retry_logins_refused_before(Instant time) {
  bool found = false;
  for (const auto& endpoint : endpoints_) {
    if (!endpoint->refused() || endpoint->failed_at() >= time) continue;
    found = true;
    endpoint->retry_soon();
  }
  return found;
}

}  // namespace starling::client
