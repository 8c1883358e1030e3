#include "node/expiry_sweep.hpp"

#include <algorithm>

#include "node/cluster.hpp"
#include "port/rest.hpp"

namespace starling::node {
namespace {

/// Longer than the disk thread waits before its idle work.
constexpr Duration sweep_period = 5s;
constexpr Duration batch_poll = 5ms;
constexpr std::uint32_t batch_keys = 256;
/// Each replica sweeps this much later than the one before it.
constexpr std::uint64_t replica_delay_ms = 10'000;

constexpr Duration hastened_repair_period = 15s;
constexpr std::uint64_t tombstones_worth_repair = 500;
/// One round learns what the other replicas have seen, the next reaps, and a third follows slower replicas.
constexpr int hastened_repair_rounds = 3;

bool reaches_majority_of(const ring::Key& key, const port::View& view) {
  const auto list = view.ring.preference_list(view.ring.partition_of(key.token));
  return 2 * std::ranges::count_if(list, [&](NodeId node) { return view.peers.reachable(node); }) > std::ssize(list);
}

std::uint64_t count_removed(const Cluster& cluster) {
  return cluster.coordinator.removals().done + cluster.atomic.swept();
}

std::vector<storage::FindExpired::Partition> partitions_to_sweep(const port::View& view, NodeId self, Token from) {
  std::vector<storage::FindExpired::Partition> partitions;
  if (!view.ring.policy().upgrade_finished) return partitions;
  const auto reachable = [&](NodeId node) { return view.peers.reachable(node); };
  for (const PartitionId partition : view.ring.partitions_of(self)) {
    const auto list = view.ring.preference_list(partition);
    const auto place = std::ranges::find(list, self);
    if (place == list.end() || view.ring.last_token(partition) < from) continue;
    const auto rank = static_cast<std::uint64_t>(std::count_if(list.begin(), place, reachable));
    partitions.push_back({partition, view.time.ago(coordinator::expiry_grace_ms + rank * replica_delay_ms)});
  }
  return partitions;
}

}  // namespace

void ExpirySweep::remove(Cluster& cluster, const ring::Key& key, Instant now, port::Outbox& out) {
  if (!reaches_majority_of(key, cluster.view(now))) return;
  if (key.kind == ring::KeyKind::atomic) return cluster.atomic.sweep(key, cluster.view(now), out);
  cluster.coordinator.remove_expired(key, cluster.view(now), out);
}

bool ExpirySweep::busy(const Cluster& cluster) {
  return cluster.coordinator.removals().in_flight > 0 || cluster.atomic.sweeps() > 0;
}

void ExpirySweep::start(Cluster& cluster, Instant now, port::Outbox& out) {
  next_repair_ = now + hastened_repair_period;
  wait_until(cluster, now + sweep_period, out);
}

void ExpirySweep::wait_until(Cluster& cluster, Instant at, port::Outbox& out) {
  awaited_ = cluster.tickets.next();
  out.arm(awaited_, at);
}

void ExpirySweep::on_timer(Cluster& cluster, port::Ticket ticket, Instant now, port::Outbox& out) {
  if (ticket != awaited_ || cluster.membership.self().state == wire::MemberState::left) return;
  if (busy(cluster)) return wait_until(cluster, now + batch_poll, out);
  if (!std::exchange(in_pass_, false)) {
    const std::uint64_t removed = count_removed(cluster) - removed_before_pass_;
    removed_before_pass_ += removed;
    left_ = found_ - std::min(found_, removed);
    found_ = 0;
  }
  auto partitions = partitions_to_sweep(cluster.view(now), cluster.boot.node, position_.token);
  ring::Key after = std::exchange(position_, {});
  if (partitions.empty()) return wait_until(cluster, now + sweep_period, out);
  search_began_ = now;
  awaited_ = cluster.tickets.next();
  out.store(awaited_, storage::FindExpired{std::move(partitions), std::move(after), batch_keys});
}

void ExpirySweep::on_stored(Cluster& cluster, port::Ticket ticket, const Result<storage::Answer>& answer, Instant now,
                            port::Outbox& out) {
  if (ticket != awaited_) return;
  const auto* found = answer ? std::get_if<storage::FindExpiredAnswer>(&*answer) : nullptr;
  if (found == nullptr) return wait_until(cluster, now + sweep_period, out);
  for (const ring::Key& key : found->keys) remove(cluster, key, now, out);
  found_ += found->keys.size();
  in_pass_ = found->resume_after.has_value();
  hasten_repair(cluster, found->trees_missing, now, out);
  if (!found->resume_after) return wait_until(cluster, now + sweep_period, out);
  position_ = *found->resume_after;
  // A full batch means a backlog, which must shrink even under load. Otherwise waiting makes the search cheaper.
  const bool backlog = found->keys.size() == batch_keys && busy(cluster);
  wait_until(cluster, now + (backlog ? batch_poll : port::rest_after(now - search_began_)), out);
}

void ExpirySweep::hasten_repair(Cluster& cluster, bool trees_missing, Instant now, port::Outbox& out) {
  if (now < next_repair_ || !cluster.ring().settled()) return;
  if (const auto removed = count_removed(cluster); removed >= removed_at_repair_ + tombstones_worth_repair) {
    removed_at_repair_ = removed;
    repair_rounds_left_ = hastened_repair_rounds;
  }
  if (repair_rounds_left_ == 0 && !trees_missing) return;
  next_repair_ = now + hastened_repair_period;
  cluster.repair.survey_now(cluster.view(now), out);
  if (repair_rounds_left_ == 0) return;
  --repair_rounds_left_;
  cluster.repair.repair_now({}, cluster.view(now), out);
}

void ExpirySweep::poll(Cluster& cluster, Instant now, port::Outbox& out) {
  if (now >= hurry_until_) return;
  compared_ = !compared_;
  compared_ ? cluster.repair.repair_now({}, cluster.view(now), out) : cluster.repair.survey_now(cluster.view(now), out);
}

}  // namespace starling::node
