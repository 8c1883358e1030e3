#include "atomic/sweeper.hpp"

#include <algorithm>

#include "atomic/batch.hpp"
#include "base/ensure.hpp"
#include "base/planted.hpp"
#include "causal/codec.hpp"

namespace starling::atomic {

bool Sweeper::can_sweep(PartitionId partition) const {
  const ring::Ring& ring = step_.view.ring;
  const bool is_planted = planted(Bug::batch_by_majority) || planted(Bug::swept_by_majority);
  const auto quorum = is_planted ? Tally::Quorum::majority : Tally::Quorum::all;
  Tally tally(ring, partition, step_.self, quorum);
  for (const NodeId node : tally.voters())
    if (!step_.reachable(node)) tally.vote(node, false);
  return clock_.is_steady() && !ring.moving(partition) && !tally.lost();
}

bool Sweeper::expires_by_majority(const ring::Key& key) const {
  // After a jump of the clocks, keys that nobody reads get a minute for its correction.
  return !can_sweep(step_.partition_of(key)) && (key.kind == ring::KeyKind::atomic_item || !clock_.has_jumped());
}

std::uint64_t Sweeper::round_to_exceed(const Register& state) {
  return std::max(state.ballot.round, planted(Bug::batch_below_version) ? 0 : state.version);
}

std::uint64_t Sweeper::next_round(std::uint64_t to_exceed) {
  ceiling_.observe(to_exceed, step_);
  return ceiling_.next_round(step_);
}

std::optional<causal::Sibling> Sweeper::successor(const ring::Key& key, Register state, std::uint64_t round) const {
  ensure(round > round_to_exceed(state), "a sweep outranks the state that it replaces");
  const port::View& view = step_.view;
  const Ballot ballot{step_.version_of(key), round};
  if (state.retiring || !outranks(ballot, state.ballot)) return std::nullopt;
  // A rival with a slower clock could still extend a value, so its absence must be on all replicas first.
  const bool was_absent = !state.value || planted(Bug::batch_erases_value);
  // An excluded member keeps its failed proposals for the keys that some replica holds from before the fence.
  const bool is_current = state.ballot.epoch == ballot.epoch || planted(Bug::batch_erases_old_proposal);

  Batch no_jobs;
  redis::ScriptBudget scripts;
  const Promises no_promises;
  BatchContext context{key, no_promises, view, scripts};
  run_batch(state, ballot, no_jobs, context, clock_.is_steady());
  if (state.value) return std::nullopt;
  if (was_absent && is_current && may_be_swept(state, view.time)) return tombstone_of(state, round);
  state.expires = std::max(state.expires, view.time.earliest.unix_ms);  // or all replicas would find it overdue at once
  causal::Sibling proposal = to_sibling(state);
  proposal.flags |= vote_flags(view.ring, step_.partition_of(key), step_.self, step_.self);
  return proposal;
}

bool Sweeper::promise(const ring::Key& key, std::uint64_t round) {
  ceiling_.observe(round, step_);
  return sync_.may_vote(step_.partition_of(key), step_.view) &&
         (planted(Bug::batch_without_promise) || acceptor_.promise_if_unused(key.token, round));
}

bool Sweeper::is_durable(std::uint64_t round) const {
  return round <= ceiling_.durable() || planted(Bug::batch_above_ceiling);
}

bool Sweeper::may_write(const ring::Key& key, std::uint64_t round) const {
  return sync_.may_vote(step_.partition_of(key), step_.view) && acceptor_.may_accept(key.token, round, false);
}

void Sweeper::witness(NodeId proposer, const storage::Merge& copy) {
  const auto row = causal::decode_filled_object(copy.object, step_.view.baselines);
  if (!row || row->siblings.empty()) return;
  const causal::Dot dot = std::ranges::max_element(row->siblings, {}, &causal::Sibling::hlc)->dot;
  sync_.witness(proposer, step_.version_of(copy.key), {copy.partition, dot.actor, dot.n});
}

}  // namespace starling::atomic
