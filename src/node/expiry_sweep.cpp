#include "node/expiry_sweep.hpp"

#include <algorithm>

#include "node/cluster.hpp"
#include "port/rest.hpp"

namespace starling::node {
namespace {

/// Longer than the disk thread waits before its idle work.
constexpr Duration sweep_period_max = 5s;
constexpr Duration sweep_period_min = 1s;
constexpr std::uint32_t batch_keys = 512;
/// The period is chosen so that a pass finds about so many keys.
constexpr std::int64_t pass_keys = 4 * batch_keys;
constexpr Duration removal_poll = 5ms;

/// Each replica sweeps this much later than the one before it.
constexpr Duration replica_delay = 10s;
/// A node whose batches are so large may have a backlog. Other replicas would only compete for it, and so help rarely.
constexpr std::size_t busy_batch_keys = batch_keys / 8;
constexpr Duration help_period_max = 1min;

constexpr Duration hastened_repair_period = 15s;
constexpr std::uint64_t tombstones_worth_repair = 500;
/// The later rounds are for the last tombstones, and for slower replicas.
constexpr int hastened_repair_rounds = 3;
constexpr Duration repair_round_time = 500ms;

bool reaches_majority_of(const ring::Key& key, const port::View& view) {
  const auto list = view.ring.preference_list(view.ring.partition_of(key.token));
  return 2 * std::ranges::count_if(list, [&](NodeId node) { return view.peers.reachable(node); }) > std::ssize(list);
}

std::vector<storage::FindExpired::Partition> partitions_to_sweep(const port::View& view, NodeId self, Token from,
                                                                 bool of_others) {
  std::vector<storage::FindExpired::Partition> partitions;
  if (!view.ring.policy().allows(ring::Feature::expiry)) return partitions;
  const auto reachable = [&](NodeId node) { return view.peers.reachable(node); };
  for (const PartitionId partition : view.ring.partitions_of(self)) {
    const auto list = view.ring.preference_list(partition);
    const auto place = std::ranges::find(list, self);
    if (place == list.end() || view.ring.last_token(partition) < from) continue;
    const auto rank = static_cast<std::uint64_t>(std::count_if(list.begin(), place, reachable));
    if ((rank > 0) == of_others)
      partitions.push_back({partition, view.time.ago(coordinator::expiry_grace_ms + rank * (replica_delay / 1ms))});
  }
  return partitions;
}

void remove_singly(Cluster& cluster, const ring::Key& key, const port::View& view, port::Outbox& out) {
  if (!reaches_majority_of(key, view)) return;
  if (ring::is_register(key.kind)) return cluster.atomic.sweep(key, view, out);
  cluster.coordinator.remove_expired(key, view, out);
}

bool removes_singly(const Cluster& cluster) {
  return cluster.coordinator.removals().in_flight > 0 || cluster.atomic.sweeps() > 0;
}

}  // namespace

std::uint64_t ExpirySweep::count_removed(const Cluster& cluster) const {
  return batch_.done() + cluster.coordinator.removals().done + cluster.atomic.swept();
}

void ExpirySweep::start(Cluster& cluster, Instant now, port::Outbox& out) {
  next_repair_ = now + hastened_repair_period;
  last_pass_began_ = helped_ = now;
  wait_until(cluster, now + sweep_period_max, out);
}

void ExpirySweep::wait_until(Cluster& cluster, Instant at, port::Outbox& out) {
  awaited_ = cluster.tickets.next();
  out.arm(awaited_, at);
}

void ExpirySweep::run(Cluster& cluster, Instant now, port::Outbox& out, const auto& reaction) {
  const port::View view = cluster.view(now);
  port::Step step{view, cluster.boot.node, cluster.tickets, last_request_, out};
  reaction(step);
  if (!next_search_ || !batch_.idle()) return;
  for (const ring::Key& key : batch_.take_rejected()) remove_singly(cluster, key, view, out);
  const Instant next = *std::exchange(next_search_, std::nullopt);
  next <= now || removes_singly(cluster) ? search(cluster, now, out) : wait_until(cluster, next, out);
}

void ExpirySweep::on_timer(Cluster& cluster, port::Ticket ticket, Instant now, port::Outbox& out) {
  if (ticket == awaited_) return search(cluster, now, out);
  run(cluster, now, out, [&](port::Step& step) { batch_.on_timer(ticket, step); });
}

void ExpirySweep::search(Cluster& cluster, Instant now, port::Outbox& out) {
  if (cluster.membership.self().state == wire::MemberState::left) return;
  if (!ready_) return wait_until(cluster, now + sweep_period_max, out);
  if (removes_singly(cluster)) return wait_until(cluster, now + removal_poll, out);
  if (!pass_) pass_ = Pass{now, count_removed(cluster)};
  if (!pass_->position) {
    if (pass_->helps || now < std::min(peers_busy_until_, helped_ + help_period_max))
      return end_pass(cluster, now, out);
    pass_->helps = true;
    pass_->position.emplace();
    helped_ = now;
  }
  ring::Key after = *std::exchange(pass_->position, std::nullopt);
  auto partitions = partitions_to_sweep(cluster.view(now), cluster.boot.node, after.token, pass_->helps);
  if (partitions.empty()) return search(cluster, now, out);
  search_began_ = now;
  awaited_ = cluster.tickets.next();
  out.store(awaited_, storage::FindExpired{std::move(partitions), std::move(after), batch_keys});
}

void ExpirySweep::end_pass(Cluster& cluster, Instant now, port::Outbox& out) {
  const Pass pass = *std::exchange(pass_, std::nullopt);
  const std::uint64_t removed = std::min(pass.found, count_removed(cluster) - pass.removed_before);
  left_ = pass.found - removed;
  const Duration since_last = pass.began - std::exchange(last_pass_began_, pass.began);
  // Keys that cannot be removed are read in every pass.
  const Duration period =
      removed > left_ ? since_last / static_cast<std::int64_t>(removed) * pass_keys : sweep_period_max;
  wait_until(cluster, now + std::clamp(period, sweep_period_min, sweep_period_max), out);
}

void ExpirySweep::on_stored(Cluster& cluster, port::Ticket ticket, Result<storage::Answer>& answer, Instant now,
                            port::Outbox& out) {
  if (const auto* removed = answer ? std::get_if<storage::RemoveExpiredAnswer>(&*answer) : nullptr)
    for (const auto& merged : removed->merges)
      if (merged && merged->to_show) cluster.replica.show_to_others(*merged, cluster.ring(), out);
  if (ticket != awaited_)
    return run(cluster, now, out, [&](port::Step& step) { batch_.on_stored(ticket, answer, step); });
  if (!answer) return end_pass(cluster, now, out);
  auto& found = port::expect<storage::FindExpiredAnswer>(*answer);
  pass_->found += found.rows.size();
  pass_->position = std::move(found.resume_after);
  hasten_repair(cluster, found, now, out);
  run(cluster, now, out, [&](port::Step& step) {
    std::erase_if(found.rows, [&](const auto& row) { return !reaches_majority_of(row.key, step.view); });
    batch_.begin(std::move(found.rows), step);
    // A backlog must shrink even under load, so only a search that leads to nothing is followed by a pause.
    next_search_ = batch_.idle() && pass_->position ? now + port::rest_after(now - search_began_) : now;
  });
}

void ExpirySweep::on_message(Cluster& cluster, NodeId from, wire::ExpiryCheck check, Instant now, port::Outbox& out) {
  cluster.book.on_epoch_seen(from, check.epoch, now, out);
  run(cluster, now, out, [&](port::Step& step) { batch_.on_message(from, std::move(check), step); });
}

void ExpirySweep::on_message(Cluster& cluster, NodeId from, wire::ExpiryMerge merge, Instant now, port::Outbox& out) {
  if (merge.rows.size() >= busy_batch_keys) peers_busy_until_ = now + replica_delay;
  run(cluster, now, out, [&](port::Step& step) { batch_.on_message(from, std::move(merge), step); });
}

void ExpirySweep::on_message(Cluster& cluster, NodeId from, const wire::ExpiryReply& reply, Instant now,
                             port::Outbox& out) {
  run(cluster, now, out, [&](port::Step& step) { batch_.on_message(from, reply, step); });
}

void ExpirySweep::hasten_repair(Cluster& cluster, const storage::FindExpiredAnswer& found, Instant now,
                                port::Outbox& out) {
  tombstones_before_ = std::min(tombstones_before_, found.tombstones);
  if (now < next_repair_ || !cluster.ring().settled()) return;
  if (found.tombstones >= tombstones_before_ + tombstones_worth_repair) {
    tombstones_before_ = found.tombstones;
    repair_rounds_left_ = hastened_repair_rounds;
  }
  if (repair_rounds_left_ == 0 && !found.trees_missing) return;
  next_repair_ = now + hastened_repair_period;
  if (repair_rounds_left_ == 0) return cluster.repair.survey_now(cluster.view(now), out);
  --repair_rounds_left_;
  compared_ = now;
  cluster.repair.repair_now({}, cluster.view(now), out);
}

/// A round of anti-entropy learns what the other replicas have seen, and the survey after it starts the reaper.
void ExpirySweep::poll(Cluster& cluster, Instant now, port::Outbox& out) {
  if (compared_ && now >= *compared_ + repair_round_time) {
    compared_.reset();
    cluster.repair.survey_now(cluster.view(now), out);
  } else if (!compared_ && now < hurry_until_) {
    compared_ = now;
    cluster.repair.repair_now({}, cluster.view(now), out);
  }
}

}  // namespace starling::node
