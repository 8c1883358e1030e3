#include "sim/availability.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "atomic/proposer.hpp"
#include "ring/key.hpp"
#include "sim/atomic_clients.hpp"

namespace starling::sim {

namespace {

using Machine = Conditions::Machine;
using Way = Conditions::Way;

/// Returns whether the host runs a clone, which is expected to exit.
bool is_copy(World& world, HostIndex host) {
  for (HostIndex other = 0; other < world.hosts(); ++other)
    if (other != host && world.host(other).id() == world.host(host).id()) return true;
  return false;
}

/// Returns whether the node has left the ring, and so may exit at any time.
bool has_left(const Conditions& conditions, const ring::Ring& ring, HostIndex host) {
  return std::ranges::none_of(ring.members(),
                              [&](const ring::Member& member) { return conditions.host_of(member.id) == host; });
}

/// The nodes known to take part in a request.
class Participants {
 public:
  Participants(const Conditions& conditions, const Grace& grace, const Attempt& attempt)
      : conditions_(conditions),
        settled_(attempt.began - grace.settled),
        noticed_(attempt.began - grace.noticed),
        asked_(attempt.host) {}

  /// Returns false if a replica is neither clearly healthy nor clearly down.
  bool assemble(const ring::Ring& ring, PartitionId partition) {
    std::vector<HostIndex> absent;
    for (const NodeId node : ring.preference_list(partition)) {
      const auto host = conditions_.host_of(node);
      if (!host) return false;
      (is_absent(*host) ? absent : present_).push_back(*host);
    }
    if (!is_healthy(asked_, ring, partition)) return false;
    for (const HostIndex host : present_) {
      if (!is_healthy(host, ring, partition) || !conditions_.are(asked_, host, Way::open, settled_)) return false;
      for (const HostIndex other : present_)
        if (!conditions_.are(host, other, Way::open, settled_)) return false;
      for (const HostIndex other : absent)
        if (!is_gone(other) && !conditions_.are(host, other, Way::cut, noticed_)) return false;
    }
    return true;
  }

  std::vector<HostIndex> readers(PartitionId partition) const {
    std::vector<HostIndex> readers = present_;
    std::erase_if(readers, [&](HostIndex host) { return !conditions_.reads(host, partition, settled_); });
    return readers;
  }
  std::vector<HostIndex> writers() const {
    std::vector<HostIndex> writers = present_;
    std::erase_if(writers, [&](HostIndex host) { return !conditions_.is(host, Machine::healthy, settled_); });
    return writers;
  }

 private:
  bool is_gone(HostIndex host) const { return conditions_.is(host, Machine::gone, noticed_); }
  bool is_absent(HostIndex host) const { return is_gone(host) || conditions_.are(asked_, host, Way::cut, noticed_); }
  bool is_healthy(HostIndex host, const ring::Ring& ring, PartitionId partition) const {
    const ring::Ring* theirs = conditions_.ring_of(host, settled_);
    return (conditions_.is(host, Machine::healthy, settled_) || conditions_.is(host, Machine::full, settled_)) &&
           theirs && theirs->version(partition) == ring.version(partition);
  }

  const Conditions& conditions_;
  Instant settled_;
  Instant noticed_;
  HostIndex asked_;
  std::vector<HostIndex> present_;
};

}  // namespace

std::optional<std::vector<HostIndex>> Availability::able_replicas(const Op& op, Token token,
                                                                  const Attempt& attempt) const {
  const Instant settled = attempt.began - grace_.settled;
  const ring::Ring* ring = conditions_.ring_of(attempt.host, settled);
  if (!ring || !conditions_.fair(settled)) return std::nullopt;
  if (attempt.error == ErrorCode::not_ready && has_left(conditions_, *ring, attempt.host)) return std::nullopt;
  const PartitionId partition = ring->partition_of(token);
  Participants participants(conditions_, grace_, attempt);
  if (ring->moving(partition) || !participants.assemble(*ring, partition)) return std::nullopt;
  const std::size_t replicas = ring->preference_list(partition).size();
  const std::vector<HostIndex> readers = participants.readers(partition);
  if (!op.is_write()) return readers.size() < quorum_of(op.strength, replicas) ? std::nullopt : std::optional(readers);
  // A node with a full disk refuses writes even if other replicas have space.
  if (!conditions_.is(attempt.host, Machine::healthy, settled)) return std::nullopt;
  if (op.unread && readers.size() < quorum_of(Op::Strength::majority, replicas)) return std::nullopt;
  const std::vector<HostIndex> writers = participants.writers();
  return writers.size() < quorum_of(op.strength, replicas) ? std::nullopt : std::optional(writers);
}

void Availability::judge(const Op& op, OpId id, const Attempt& attempt) {
  if (attempt.error == ErrorCode::too_many_siblings || op.bytes > 0) return;  // size limits may refuse it
  if (op.patience && *op.patience < grace_.answer) return;
  const auto replicas = able_replicas(op, ring::Key::make("", History::key_name(op.key))->token, attempt);
  if (replicas) demand(op.key, id, attempt, *replicas);
}

/// Any atomic operation may have to read and write at one majority.
void Availability::judge(const AtomicOp& op, OpId id) {
  const Attempt& attempt = op.attempts.back();
  const Token token = AtomicClients::key_numbered(op.key).token;
  // Replicas must remember a retried write only if they were able throughout since its first attempt.
  Attempt span = attempt;
  if (attempt.words.contains(atomic::forgotten_retry_message)) span.began = op.began();
  const auto readers = able_replicas({.kind = Op::Kind::get, .strength = Op::Strength::majority}, token, span);
  const auto writers = able_replicas({.kind = Op::Kind::put, .strength = Op::Strength::majority}, token, span);
  const ring::Ring* ring = conditions_.ring_of(attempt.host, attempt.began);
  if (!readers || !writers || !ring->policy().upgrade_finished) return;
  if (op.ttl && ring->members().size() == 2 && !conditions_.clocks_agree(attempt.began - grace_.settled)) return;
  if (readers->size() != writers->size() || readers == writers)
    demand(op.key, id, attempt, readers->size() < writers->size() ? *readers : *writers);
}

void Availability::demand(std::size_t key, OpId id, const Attempt& attempt, const std::vector<HostIndex>& replicas) {
  ++judged_;
  const Duration took = attempt.ended - attempt.began;
  if (attempt.outcome == Outcome::done && took <= grace_.answer) return;
  verdict_.report("availability", key,
                  fmt::format("#{} at n{} was possible, with n{} at work, and {} after {} ms {}", id, attempt.host,
                              fmt::join(replicas, ", n"), attempt.outcome == Outcome::done ? "took its time" : "failed",
                              took / 1ms, attempt.words),
                  {id});
}

void Availability::poll(World& world) {
  for (HostIndex host = 0; host < world.hosts(); ++host) {
    const auto& halted = world.host(host).halted();
    if (world.host(host).up() || !halted || !halted->failed) {
      ended_.erase(host);
      continue;
    }
    const bool is_news = ended_.insert(host).second;
    // A node that has never run has no reserve, and cannot store its identity.
    if (!world.host(host).has_run() && world.host(host).disk().ailment() == Ailment::full) continue;
    if (world.host(host).disk().may_be_damaged()) continue;
    const bool forgets = std::ranges::find(world.losses(), host, &Loss::host) != world.losses().end();
    if (is_news && !forgets && !is_copy(world, host) && conditions_.disk_works(host, world.now() - grace_.mended))
      verdict_.report("availability", 0, fmt::format("n{} ended though its disk works: {}", host, halted->why));
  }
}

}  // namespace starling::sim
