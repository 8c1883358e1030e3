#include "expiry/sweep.hpp"

#include <algorithm>

#include "atomic/home_rules.hpp"
#include "causal/visibility.hpp"
#include "expiry/delivery_bound.hpp"
#include "port/rest.hpp"

namespace starling::expiry {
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
/// A search waits this long for the links. After that it finds the atomic keys, and counts the plain ones as garbage.
constexpr std::uint64_t link_wait_ms = 10'000;

bool waits_for_link(const storage::ExpiredRow& row, const port::View& view) {
  if (!ring::is_register(row.key.kind)) {
    const ring::Sites& sites = view.ring.policy().sites;
    if (sites.links.empty() && std::ranges::none_of(sites.consumers, &ring::Consumer::is_site)) return false;
    causal::Object remaining = row.object;
    return !remove_due(view, row.key, remaining);
  }
  if (!atomic::is_copy(row.key, view.ring)) return false;
  const auto state = atomic::top_of(row.object);
  return state && state->value;
}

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
    if ((rank > 0) != of_others) continue;
    const std::uint64_t due = view.time.ago(coordinator::expiry_grace_ms + rank * (replica_delay / 1ms));
    const std::uint64_t overdue = due - std::min(due, link_wait_ms);
    partitions.push_back({partition, std::clamp(delivery_bound(view, partition), overdue, due)});
  }
  return partitions;
}

}  // namespace

void Sweep::remove_singly(const ring::Key& key, const port::View& view, port::Outbox& out) {
  if (!reaches_majority_of(key, view)) return;
  if (ring::is_register(key.kind)) return atomic_.sweep(key, view, out);
  coordinator_.remove_expired(key, delivery_bound, view, out);
}

bool Sweep::removes_singly() const { return coordinator_.removals().in_flight > 0 || atomic_.sweeps() > 0; }

std::uint64_t Sweep::count_removed() const { return batch_.done() + coordinator_.removals().done + atomic_.swept(); }

void Sweep::start(const port::View& view, port::Outbox& out) {
  early_repair_.start(view.now);
  last_pass_began_ = helped_ = view.now;
  wait_until(view.now + sweep_period_max, out);
}

void Sweep::wait_until(Instant at, port::Outbox& out) {
  awaited_ = tickets_.next();
  out.arm(awaited_, at);
}

void Sweep::run(const port::View& view, port::Outbox& out, const auto& reaction) {
  port::Step step{view, self_, tickets_, last_request_, out};
  reaction(step);
  if (!next_search_ || !batch_.idle()) return;
  for (const ring::Key& key : batch_.take_rejected()) remove_singly(key, view, out);
  const Instant next = *std::exchange(next_search_, std::nullopt);
  if (next > view.now && !removes_singly()) return wait_until(next, out);
  search(view, out);
}

void Sweep::on_timer(port::Ticket ticket, const port::View& view, port::Outbox& out) {
  if (ticket == awaited_) return search(view, out);
  run(view, out, [&](port::Step& step) { batch_.on_timer(ticket, step); });
}

void Sweep::search(const port::View& view, port::Outbox& out) {
  if (stopped_) return;
  // A removal is a write, and no dot may be issued before the peers have confirmed this node's counters.
  if (!ready_) return wait_until(view.now + sweep_period_max, out);
  if (removes_singly()) return wait_until(view.now + removal_poll, out);
  if (!pass_) pass_ = Pass{view.now, count_removed()};
  if (!pass_->position) {
    if (pass_->helps || view.now < std::min(peers_busy_until_, helped_ + help_period_max)) return end_pass(view, out);
    pass_->helps = true;
    pass_->position.emplace();
    helped_ = view.now;
  }
  ring::Key after = *std::exchange(pass_->position, std::nullopt);
  auto partitions = partitions_to_sweep(view, self_, after.token, pass_->helps);
  if (partitions.empty()) return search(view, out);
  search_began_ = view.now;
  awaited_ = tickets_.next();
  out.store(awaited_, storage::FindExpired{std::move(partitions), std::move(after), batch_keys});
}

void Sweep::end_pass(const port::View& view, port::Outbox& out) {
  ensure(pass_ && batch_.idle(), "a pass ends after its last batch");
  const Pass pass = *std::exchange(pass_, std::nullopt);
  const std::uint64_t removed = std::min(pass.found, count_removed() - pass.removed_before);
  left_ = pass.found - removed;
  const Duration since_last = pass.began - std::exchange(last_pass_began_, pass.began);
  // Keys that cannot be removed are read in every pass.
  const Duration period =
      removed > left_ ? since_last / static_cast<std::int64_t>(removed) * pass_keys : sweep_period_max;
  wait_until(view.now + std::clamp(period, sweep_period_min, sweep_period_max), out);
}

void Sweep::on_stored(port::Ticket ticket, Result<storage::Answer>& answer, const port::View& view, port::Outbox& out) {
  if (ticket != awaited_) return run(view, out, [&](port::Step& step) { batch_.on_stored(ticket, answer, step); });
  if (!answer) return end_pass(view, out);
  auto& found = port::expect<storage::FindExpiredAnswer>(*answer);
  ensure(pass_.has_value(), "every search belongs to a pass");
  pass_->found += found.rows.size();
  pass_->position = std::move(found.resume_after);
  early_repair_.on_searched(found, view, out);
  run(view, out, [&](port::Step& step) {
    std::erase_if(found.rows,
                  [&](const auto& row) { return !reaches_majority_of(row.key, view) || waits_for_link(row, view); });
    batch_.begin(std::move(found.rows), step);
    // A backlog must shrink even under load, so only a search that leads to nothing is followed by a pause.
    next_search_ = batch_.idle() && pass_->position ? view.now + port::rest_after(view.now - search_began_) : view.now;
  });
}

void Sweep::on_message(NodeId from, wire::ExpiryCheck check, const port::View& view, port::Outbox& out) {
  run(view, out, [&](port::Step& step) { batch_.on_message(from, std::move(check), step); });
}

void Sweep::on_message(NodeId from, wire::ExpiryMerge merge, const port::View& view, port::Outbox& out) {
  if (merge.rows.size() >= busy_batch_keys) peers_busy_until_ = view.now + replica_delay;
  run(view, out, [&](port::Step& step) { batch_.on_message(from, std::move(merge), step); });
}

void Sweep::on_message(NodeId from, const wire::ExpiryReply& reply, const port::View& view, port::Outbox& out) {
  run(view, out, [&](port::Step& step) { batch_.on_message(from, reply, step); });
}

}  // namespace starling::expiry
