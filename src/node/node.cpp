#include "node/node.hpp"

#include <algorithm>
#include <utility>

#include "health/judge/can_stop.hpp"
#include "node/events.hpp"
#include "node/rooms.hpp"

namespace starling::node {

namespace {

/// Steps through the events of one instant.
///
/// A run of routine events shares one Rooms::see_to_requests(). No routine event depends on that call, and it comes
/// before any other event. Flow control accounts for each event at once: otherwise a whole batch of writes would pass a
/// gate that the first of them has filled.
class EventBatch {
 public:
  EventBatch(Rooms& rooms, Instant now, port::Outbox& out)
      : rooms_(rooms), now_(now), out_(out), heeded_(out.effects().size()) {}

  void run(std::span<port::Event> events) {
    for (port::Event& event : events) {
      react(std::move(event));
      react_to_own_events();
    }
    do end_routine();  // its answers let further requests begin
    while (begin_waiting_requests());
  }

 private:
  void react(port::Event&& event, bool is_admitted = false) {
    const bool routine = rooms_.life == Rooms::Life::ready && is_routine(event);
    if (!routine) end_routine();
    if (rooms_.life == Rooms::Life::halted) return;
    const std::size_t first = out_.effects().size();
    rooms_.update_time(now_, out_);
    if (is_admitted)
      EventDispatch{rooms_, now_, out_}.begin(std::get<port::ClientAsked>(std::move(event)));
    else
      std::visit(EventDispatch{rooms_, now_, out_}, std::move(event));
    const auto& cluster = rooms_.cluster;
    if (cluster && out_.effects().size() > first) cluster->flow.account(first, rooms_.membership, now_, out_);
    const bool has_resumed = cluster && cluster->flow.may_advance() && cluster->flow.advance(cluster->view(now_), out_);
    if (routine && !has_resumed) {
      in_routine_ = true;
      return;
    }
    end_routine();
    rooms_.after_step(heeded_, now_, out_);
    heeded_ = out_.effects().size();
  }

  void react_to_own_events() {
    while (rooms_.cluster && (rooms_.cluster->flow.has_refused_read() || out_.has_local())) {
      flow::Control& flow = rooms_.cluster->flow;
      react(flow.has_refused_read() ? port::Event(flow.take_refused_read())
                                    : port::Event(port::MessageArrived{rooms_.boot.node, out_.take_local()}));
    }
  }

  /// Returns whether any has begun.
  bool begin_waiting_requests() {
    bool any = false;
    for (; rooms_.cluster && rooms_.cluster->entry.has_waiting(); any = true) {
      auto asked = rooms_.cluster->entry.take_next(now_, out_);
      if (!asked) break;
      react(*std::move(asked), true);
      react_to_own_events();
    }
    return any;
  }

  void end_routine() {
    if (!std::exchange(in_routine_, false)) return;
    rooms_.see_to_requests(heeded_, now_, out_);
    ensure(rooms_.life == Rooms::Life::ready, "a routine event does not halt the node");
    heeded_ = out_.effects().size();
  }

  Rooms& rooms_;
  const Instant now_;
  port::Outbox& out_;
  std::size_t heeded_;  ///< the effects that the rooms have looked at
  bool in_routine_{};
};

}  // namespace

Node::Node(Config config, storage::BootRecord boot, Random random, port::SecretSource secrets)
    : rooms_(std::make_unique<Rooms>(std::move(config), std::move(boot), random, std::move(secrets))) {}

Node::~Node() = default;

void Node::start(Instant now, port::Outbox& out) {
  const std::size_t effects_before = out.effects().size();
  rooms_->start.begin(*rooms_, now, out);
  if (rooms_->life != Rooms::Life::halted) rooms_->after_step(effects_before, now, out);
}

void Node::set_wall_time(WallTime wall) { rooms_->wall = wall; }

void Node::set_usage(const wire::Usage& measured, Instant now) {
  wire::Usage usage = measured;
  if (auto& cluster = rooms_->cluster) {
    cluster->load.add_to(usage, rooms_->config.repair.interval, cluster->view(now));
    usage.expired = cluster->expiry.left();
    for (const auto& [target, hints] : cluster->handoff.owed()) usage.hints += hints;
    const CompressionTotals& plain = cluster->coordinator.written();
    usage.written_bytes = plain.original_bytes + cluster->atomic.written().original_bytes;
    usage.written_stored_bytes = plain.stored_bytes + cluster->atomic.written().stored_bytes;
  }
  rooms_->disk.set_usage(usage);
  rooms_->founding.set_usage(rooms_->disk.usage());
  if (!rooms_->cluster) return;
  rooms_->cluster->exclusions.set_pressure(rooms_->disk.is_pressed_by_garbage());
  rooms_->cluster->reaches.set_usage(rooms_->disk.usage());
  rooms_->cluster->events.poll(rooms_->disk.usage().value(), !rooms_->recovering.partitions().empty(),
                               rooms_->cluster->view(now));
}

const ring::Policy& Node::policy() const {
  static const ring::Policy none;
  const ring::Ring* ring = rooms_->stored_ring();
  return ring != nullptr ? ring->policy() : none;
}

ClusterId Node::cluster_id() const {
  const ring::Ring* ring = rooms_->stored_ring();
  return ring != nullptr ? ring->cluster() : ClusterId();
}

std::string Node::policy_author_since(Epoch epoch) const {
  return rooms_->cluster ? rooms_->cluster->policy_requests.author_since(epoch) : std::string();
}

Epoch Node::epoch() const {
  const ring::Ring* ring = rooms_->stored_ring();
  return ring != nullptr ? ring->epoch() : Epoch{};
}

std::uint32_t Node::partitions() const {
  const ring::Ring* ring = rooms_->stored_ring();
  return ring != nullptr ? ring->partitions() : 0;
}

Result<> Node::check_users(Instant now, WallTime wall) const {
  if (const auto& cluster = rooms_->cluster) return cluster->policy_age.check(now, wall);
  return rooms_->config.users_stale_after && !policy().users.empty() ? admin::users_unconfirmed() : Result<>();
}

bool Node::is_admitted() const { return !rooms_->cluster || rooms_->cluster->votes.admitted(); }

bool Node::passes_probe(Instant now) const {
  const auto& cluster = rooms_->cluster;
  return rooms_->life == Rooms::Life::ready && health::why_unready(cluster->roster, cluster->view(now)).empty();
}

bool Node::is_established() const {
  const ring::Ring* ring = rooms_->stored_ring();
  const ring::Member* self = ring != nullptr ? ring->find(rooms_->boot.node) : nullptr;
  return self != nullptr && self->standing != ring::Standing::joining;
}

Result<> Node::check_quorums() const {
  if (rooms_->life != Rooms::Life::ready)
    return fail(ErrorCode::not_ready, "this node cannot serve: " + rooms_->waiting());
  if (!rooms_->cluster->quorum_watch.has_lost_most()) return {};
  return fail(ErrorCode::unavailable, "this node reaches no majority of the replicas of most keys");
}

void Node::set_cpu_saturated(bool is_saturated) {
  if (rooms_->cluster) rooms_->cluster->flow.set_cpu_saturated(is_saturated);
}

bool Node::has_waiting_requests() const { return rooms_->cluster && rooms_->cluster->entry.has_backlog(); }

std::int64_t Node::free_requests() const { return rooms_->cluster ? rooms_->cluster->entry.free_requests() : INT64_MAX; }

std::string Node::overload_message(Instant now) const {
  const auto shortage = rooms_->cluster ? rooms_->cluster->entry.shortage(now) : std::nullopt;
  return shortage ? shortage->message() : std::string();
}

void Node::note_token_use(const TokenHash& token, WallTime wall) {
  if (rooms_->cluster) rooms_->cluster->token_uses.note(token, wall);
}

const Config& Node::config() const { return rooms_->config; }

bool Node::is_in_touch_with(const Address& peer) const {
  const ring::Ring* ring = rooms_->ring();
  if (ring == nullptr) return false;
  bool found = false;
  std::size_t reachable = 0;
  for (const ring::Member& member : ring->members()) {
    if (!rooms_->membership.reachable(member.id)) continue;
    ++reachable;
    found = found || rooms_->membership.find(member.id)->peer == peer;
  }
  return found && (reachable > 1 || ring->members().size() == 1);
}

void Node::announce_http(std::string address) { rooms_->membership.set_http(std::move(address)); }

std::string Node::name_of(NodeId node) const {
  const auto* known = node == rooms_->boot.node ? nullptr : rooms_->membership.find(node);
  return known ? known->name : std::string();
}

std::string Node::older_member(wire::Version version) const {
  const ring::Ring* ring = rooms_->ring();
  // After a restart nothing is known of a member that is down, except what the ring says.
  if (ring == nullptr || version <= port::required_version(*ring)) return {};
  for (const ring::Member& member : ring->members())
    if (const auto* known = rooms_->membership.find(member.id);
        known != nullptr && known->generation && known->speaks < version)
      return known->name.empty() ? to_string(member.id) : known->name;
  return {};
}

void Node::step(std::span<port::Event> events, Instant now, port::Outbox& out) {
  EventBatch(*rooms_, now, out).run(events);
}

void Node::step(const AddressChanged& event, Instant now, port::Outbox& out) {
  Rooms& rooms = *rooms_;
  if (rooms.life == Rooms::Life::halted) return;
  rooms.config.peer = event.peer;
  rooms.config.client = event.client;
  rooms.founding.move_to(event.peer);
  rooms.boot_id_check.move_to(event.peer);
  rooms.membership.move_to(event.peer, event.client, now, out);
}

void Node::step(const ConfigChanged& event, Instant now, port::Outbox& out) {
  Rooms& rooms = *rooms_;
  if (rooms.life == Rooms::Life::halted) return;
  const Config& changed = event.config;
  Config& config = rooms.config;  // Cluster reads it too when it is made
  config.read = changed.read;
  config.write = changed.write;
  config.timeout = changed.timeout;
  config.large_rate = changed.large_rate;
  config.users_stale_after = changed.users_stale_after;
  config.link_suspend_after = changed.link_suspend_after;
  config.erase_within = changed.erase_within;
  config.transfer.rate = changed.transfer.rate;
  config.transfer.leftover_grace = changed.transfer.leftover_grace;
  config.repair.interval = changed.repair.interval;
  config.repair.rate = changed.repair.rate;
  config.repair.scrub_period = changed.repair.scrub_period;
  if (rooms.cluster) rooms.cluster->on_config_changed(now, out);
}

}  // namespace starling::node
