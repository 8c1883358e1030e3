#include "sim/monitors/availability.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "atomic/batch.hpp"
#include "base/cluster_time.hpp"
#include "coordinator/contexts.hpp"
#include "coordinator/retries.hpp"
#include "sim/world/keys.hpp"

namespace starling::sim {

namespace {

using Machine = Conditions::Machine;
using Way = Conditions::Way;

/// Returns whether the node has left the ring, and so may exit at any time.
bool has_left(const Conditions& conditions, const ring::Ring& ring, HostIndex host) {
  return std::ranges::none_of(ring.members(),
                              [&](const ring::Member& member) { return conditions.host_of(member.id) == host; });
}

/// The replicas of a partition, as the node that an attempt asks finds them.
class Replicas {
 public:
  Replicas(const Conditions& conditions, const Attempt& attempt, const ring::Ring& ring, PartitionId partition)
      : conditions_(conditions), ring_(ring), partition_(partition), asked_(attempt.host), began_(attempt.began) {}

  bool can_read(Op::Strength strength) const {
    return std::ranges::all_of(ring_.write_lists(partition_), [&](std::span<const NodeId> list) {
      return has_quorum(list, strength, [&](HostIndex host) { return conditions_.reads(host, partition_, started()); });
    });
  }
  bool can_write(Op::Strength strength) const {
    return std::ranges::all_of(ring_.write_lists(partition_), [&](std::span<const NodeId> list) {
      return has_quorum(list, strength, [&](HostIndex host) { return conditions_.has_space(host, started()); });
    });
  }
  /// Paxos needs the same replicas for both.
  bool can_vote() const {
    // A replica that has just started waits for the rounds of its neighbours.
    if (!conditions_.founded(started()) && !conditions_.prompt(started())) return false;
    return std::ranges::all_of(ring_.write_lists(partition_), [&](std::span<const NodeId> list) {
      return has_quorum(list, Op::Strength::majority, [&](HostIndex host) {
        return conditions_.reads(host, partition_, started()) && conditions_.has_space(host, started()) &&
               !conditions_.awaits_admission(host, started());
      });
    });
  }

  /// Returns whether the node coordinates a write itself.
  bool include_asked() const {
    const auto is_asked = [&](NodeId node) { return conditions_.host_of(node) == asked_; };
    return std::ranges::any_of(ring_.preference_list(partition_), is_asked) &&
           conditions_.has_space(asked_, started()) && conditions_.has_quick_disk(asked_, settled());
  }

  /// Returns whether the node's disk may be full although it has refused nothing yet.
  bool overlook_full_disk() const {
    return !conditions_.has_space(asked_, began_) && !conditions_.knows_disk_is_full(asked_, began_ - 1ms);
  }

  /// Returns whether each one either serves and reaches the others that do, or has failed so long ago that all know it.
  bool are_clearly_up_or_down() const {
    std::vector<HostIndex> up{asked_};
    std::vector<NodeId> down;
    for (const NodeId node : ring_.owners(partition_)) {
      const auto host = serving(node);
      host ? up.push_back(*host) : down.push_back(node);
    }
    return std::ranges::all_of(up, [&](HostIndex host) {
      const auto reaches = [&](HostIndex other) { return conditions_.are(host, other, Way::open, settled()); };
      const auto avoids = [&](NodeId node) { return is_known_down(node, host); };
      return std::ranges::all_of(up, reaches) && std::ranges::all_of(down, avoids);
    });
  }

 private:
  Instant started() const { return began_ - Grace::started; }
  Instant settled() const { return began_ - Grace::settled; }

  std::optional<HostIndex> serving(NodeId node) const {
    const auto host = conditions_.host_of(node);
    const bool serves = host && conditions_.is(*host, Machine::serving, started()) &&
                        conditions_.are(asked_, *host, Way::open, settled());
    return serves ? host : std::nullopt;
  }

  bool has_quorum(std::span<const NodeId> list, Op::Strength strength, auto is_able) const {
    const auto able = std::ranges::count_if(list, [&](NodeId node) {
      const auto host = serving(node);
      return host && is_able(*host);
    });
    return static_cast<std::size_t>(able) >= quorum_of(strength, list.size());
  }

  bool is_known_down(NodeId node, HostIndex to) const {
    const Instant noticed = began_ - (conditions_.upgraded(settled()) ? Grace::hung : Grace::suspected);
    const auto host = conditions_.host_of(node);
    // The end of a process breaks its connections.
    if (conditions_.is_dead(node, began_ - Grace::mended) && host && conditions_.are(to, *host, Way::open, settled()))
      return true;
    return conditions_.is_dead(node, noticed) ||
           (host && (conditions_.is_known_silent(*host, to, noticed) || conditions_.are(to, *host, Way::cut, noticed)));
  }

  const Conditions& conditions_;
  const ring::Ring& ring_;
  PartitionId partition_;
  HostIndex asked_;
  Instant began_;
};

/// Returns whether the node has had the time to fetch baselines from a majority of the members.
bool reaches_majority(const Conditions& conditions, const Attempt& attempt) {
  const auto members = conditions.ring_of(attempt.host)->members();
  const auto is_reached = [&](const ring::Member& member) {
    const auto host = conditions.host_of(member.id);
    return host && conditions.is(*host, Machine::serving, attempt.began - Grace::started) &&
           conditions.are(attempt.host, *host, Way::open, attempt.began - Grace::settled);
  };
  return 2 * std::ranges::count_if(members, is_reached) > std::ssize(members);
}

}  // namespace

std::optional<Exemption> Availability::find_obstacle(const Needs& needs, const Attempt& attempt,
                                                     PartitionId partition) const {
  for (const ring::Ring* ring : conditions_.rings_of(attempt.host, attempt.began)) {
    const Replicas replicas(conditions_, attempt, *ring, partition);
    if ((needs.read && !replicas.can_read(*needs.read)) || (needs.write && !replicas.can_write(*needs.write)))
      return Exemption::no_quorum;
    if (needs.chooses_replica && !replicas.can_vote()) return Exemption::no_quorum;
    if (needs.write && !needs.chooses_replica && replicas.overlook_full_disk()) return Exemption::undetected_failure;
    const bool chooses = needs.chooses_replica || (needs.write && !replicas.include_asked());
    if (chooses && !replicas.are_clearly_up_or_down()) return Exemption::undetected_failure;
  }
  return std::nullopt;
}

std::optional<Exemption> Availability::find_obstacle(const Needs& needs, const Attempt& attempt) const {
  const ring::Ring* ring = conditions_.ring_of(attempt.host);
  if (!ring || !conditions_.is(attempt.host, Machine::serving, attempt.began - Grace::started))
    return Exemption::node_impaired;
  if (needs.upgrade && !conditions_.upgraded(attempt.began)) return Exemption::needs_upgrade;
  for (std::uint32_t number = 0; number < ring->partitions(); ++number)
    if (const PartitionId partition{static_cast<std::uint16_t>(number)};
        !needs.token || ring->partition_of(*needs.token) == partition)
      if (const auto obstacle = find_obstacle(needs, attempt, partition)) return obstacle;
  if (!conditions_.fair(attempt.began - Grace::started)) return Exemption::disturbed_network;
  return std::nullopt;
}

std::optional<Exemption> Availability::excuse_failure(Needs needs, const std::vector<Attempt>& attempts) const {
  Attempt attempt = attempts.back();
  if (attempt.error == ErrorCode::too_many_siblings) return Exemption::sibling_limit;
  if (attempt.error == ErrorCode::not_ready && has_left(conditions_, *conditions_.ring_of(attempt.host), attempt.host))
    return Exemption::node_impaired;
  if (attempt.words.contains(coordinator::unknown_secret_message) && conditions_.has_forgotten_secret(attempt.host))
    return Exemption::unnoticed_rollback;
  if (attempt.words.contains(coordinator::lost_baseline_message) && conditions_.was_rolled_back())
    return Exemption::site_rollback;
  if (attempt.words.contains(coordinator::missing_baseline_message) && !reaches_majority(conditions_, attempt))
    return Exemption::no_quorum;
  if (attempt.words.contains("expired before the touch") && conditions_.lacks_clocks(attempt.began))
    return Exemption::unknown_time;
  const bool lacks_time = attempt.words.contains(unknown_time().message);
  if (lacks_time || attempt.words.contains(atomic::clocks_differ_message)) {
    if (conditions_.lacks_clocks(attempt.began)) return Exemption::unknown_time;
    needs.read = Op::Strength::majority;
    if (lacks_time && find_obstacle(needs, attempt)) return Exemption::unknown_time;
  }
  if (attempt.words.contains(coordinator::unverifiable_attempt_message)) {
    attempt.began = attempts.front().began;
    if (find_obstacle({.token = needs.token, .read = Op::Strength::all}, attempt))
      return Exemption::unverifiable_attempt;
  }
  if (attempt.words.contains(atomic::forgotten_retry_message) && conditions_.lacks_clocks(attempts.front().began))
    return Exemption::unknown_time;
  // Replicas must remember a write only if they have been the same, and serving, since its first attempt.
  attempt.began = attempts.front().began - Grace::settled;
  needs.chooses_replica = true;
  if (attempt.words.contains(atomic::forgotten_retry_message) &&
      (!conditions_.nothing_moved(attempt.began) || find_obstacle(needs, attempt)))
    return Exemption::forgotten_retry;
  return std::nullopt;
}

std::optional<Exemption> Availability::excuse_delay(const Needs& needs, const std::vector<Attempt>& attempts) const {
  const Attempt& attempt = attempts.back();
  if (needs.upgrade && conditions_.lacks_clocks(attempt.began)) return Exemption::unknown_time;
  // A node that is cut off just after its start waits for a second clock, as long as it does not know of the cut.
  if (needs.upgrade && !conditions_.has_heard_clock(attempt.host, attempt.began) &&
      find_obstacle({.token = needs.token, .read = Op::Strength::majority}, attempt))
    return Exemption::unknown_time;
  const bool is_plain_retry = needs.write && !needs.chooses_replica && attempts.size() > 1;
  if (is_plain_retry && conditions_.widened_read(attempt.began) &&
      find_obstacle({.token = needs.token, .read = Op::Strength::all}, attempt))
    return Exemption::unverifiable_attempt;
  return std::nullopt;
}

void Availability::judge(const Needs& needs, const std::vector<Attempt>& attempts, std::size_t key, OpId id) {
  const Attempt& attempt = attempts.back();
  auto exemption = find_obstacle(needs, attempt);
  if (!exemption && attempt.outcome != Outcome::done) exemption = excuse_failure(needs, attempts);
  const Duration took = attempt.ended - attempt.began;
  if (!exemption && attempt.outcome == Outcome::done && took > Grace::answer + needs.wait)
    exemption = excuse_delay(needs, attempts);
  if (exemption) return verdict_.coverage.excuse("availability", *exemption);
  verdict_.coverage.judge("availability");
  const auto requests = static_cast<Duration::rep>(
      needs.token ? 1 : std::max<std::size_t>(conditions_.ring_of(attempt.host)->partitions(), attempt.pages));
  if (attempt.outcome == Outcome::done && took <= requests * Grace::answer + needs.wait) return;
  verdict_.report("availability", key,
                  fmt::format("#{} at n{} was possible at {} ms, and {} after {} ms {}", id, attempt.host,
                              attempt.began.since_start / 1ms,
                              attempt.outcome == Outcome::done ? "took its time" : "failed", took / 1ms, attempt.words),
                  {id});
}

void Availability::judge(const Op& op, OpId id) {
  if (op.attempts.back().error == ErrorCode::position_expired) return;  // an answer, after which the watch goes on
  if (op.patience && *op.patience < Grace::answer)
    return verdict_.coverage.excuse("availability", Exemption::short_timeout);
  Needs needs{.upgrade = op.replace || op.ttl || op.kind == Op::Kind::touch || is_item(op.key)};
  if (op.ranged == Op::Ranged::watch) needs.wait = 2 * op.patience.value();  // the node's timer may be slow
  if (op.ranged == Op::Ranged::remove) needs.write = op.strength;
  if (!op.scanned) needs.token = plain_key(op.key).token;
  (op.is_write() ? needs.write : needs.read) = op.strength;
  const bool is_retry = std::any_of(op.attempts.begin(), op.attempts.end() - 1,
                                    [](const Attempt& earlier) { return earlier.outcome == Outcome::in_doubt; });
  if (is_retry && op.kind == Op::Kind::put) needs.read = std::min(op.strength, Op::Strength::majority);
  if (op.replaces_all() || op.kind == Op::Kind::touch) needs.read = Op::Strength::majority;
  judge(needs, op.attempts, op.key, id);
}

std::optional<Exemption> Availability::find_disturbance(const Op& op) const {
  return find_obstacle({.token = plain_key(op.key).token, .read = op.strength}, op.attempts.back());
}

/// Any atomic operation may have to read and write at one majority.
void Availability::judge(const AtomicOp& op, OpId id, Token token) {
  if (op.attempts.back().hung_up) return verdict_.coverage.excuse("availability", Exemption::short_timeout);
  constexpr auto majority = Op::Strength::majority;
  judge({.token = token, .read = majority, .write = majority, .chooses_replica = true, .upgrade = true}, op.attempts,
        op.key, id);
}

void Availability::poll(World& world) {
  for (HostIndex index = 0; index < world.hosts(); ++index) hosts_of_[world.host(index).id()].insert(index);
  for (HostIndex index = 0; index < world.hosts(); ++index) {
    Host& host = world.host(index);
    if (!host.up()) running_.erase(index);
    if (host.up() && running_.insert(index).second) verdict_.coverage.judge("exits");
    if (host.up() || !host.halted() || !host.halted()->failed) {
      ended_.erase(index);
      continue;
    }
    if (!ended_.insert(index).second) continue;
    const std::string& why = host.halted()->why;
    const Instant recently = world.now() - Grace::mended;
    const auto has_lost = [&](auto condition) {
      return std::ranges::any_of(world.losses(),
                                 [&](const Loss& loss) { return loss.host == index && condition(loss); });
    };
    // An empty directory has no reserve, so a node cannot store its identity on a full disk.
    const bool may_be_empty =
        host.failed_to_open() && (!host.has_run() || has_lost([](const Loss& loss) { return loss.silent; }));
    const bool cannot_begin = may_be_empty && host.disk().ailment() == Ailment::full;
    // Damage that is found at once ends between two polls.
    const bool was_damaged = has_lost([&](const Loss& loss) { return loss.silent && loss.until >= recently; });
    if (why.contains(" cop") && hosts_of_[host.id()].size() > 1)
      verdict_.coverage.excuse("exits", Exemption::duplicate_node);
    else if (cannot_begin || was_damaged || !conditions_.disk_works(index, recently))
      verdict_.coverage.excuse("exits", Exemption::storage_failure);
    else
      verdict_.report("exits", 0, fmt::format("n{} ended though its disk works: {}", index, why));
  }
}

}  // namespace starling::sim
