// The second phase of a round, and the end of a sweep. proposer.cpp states the rules.
#include <algorithm>
#include <utility>

#include "atomic/proposer.hpp"
#include "base/ensure.hpp"
#include "port/step.hpp"

namespace starling::atomic {

std::vector<wire::AtomicReceipt> Proposer::hand_over(const Instance& instance, Register& state, const Step& step) {
  const auto has_cache = [&](NodeId node) {
    return node == step.self || step.view.peers.supports(node, ring::Feature::receipt_cache);
  };
  // Offloaded receipts stay for another ten minutes, which an erasure would have to wait for.
  const bool may_offload = !state.retiring && !retired_.in_use() && state.receipts.size() > receipts_kept &&
                           !std::ranges::contains(instance.batch, Purpose::erasure, &Job::purpose);
  if (may_offload && std::ranges::all_of(instance.round.tally.voters(), has_cache))
    return offloads_.on_proposal(instance.key, state, step.view.time);
  offloads_.cancel(instance.key);
  return retiring_receipts(state);
}

void Proposer::send_accepts(Instance& instance, Slice object, Step& step) {
  wire::AtomicAccept accept = std::move(instance.round.accept);
  accept.object = std::move(object);
  instance.reservations = {};
  instance.timeout = instance.timeout + (step.view.now - instance.since);  // the others' time begins now
  Tally& tally = instance.round.tally;
  NodeId last;  // gets the original, and the others a copy
  for (const NodeId node : tally.voters()) {
    if (node == step.self || !tally.unasked(node)) continue;
    if (step.view.flow != nullptr && step.view.flow->lags(node, step.view.now) && tally.can_miss(node)) {
      tally.vote(node, false);  // anti-entropy brings it the proposal
      continue;
    }
    tally.ask(node);
    if (last) step.send(last, wire::AtomicAccept(accept));
    last = node;
  }
  if (last) step.send(last, std::move(accept));
}

void Proposer::on_storage(wire::RequestId request, Result<storage::Answer>& answer, Step& step) {
  Instance* instance = find(request);
  if (instance == nullptr) return;
  ensure(instance->phase == Phase::accept || instance->phase == Phase::erase, "only these two phases store");
  if (!answer) {
    // No accept has been sent, so a put that storage refused is nowhere. One that failed may be on the disk.
    if (instance->phase == Phase::accept && answer.error().code != ErrorCode::storage_failed)
      for (Job& job : instance->batch) job.proposals -= job.is_in_state ? 1 : 0;
    return give_up(*instance, answer.error(), step);
  }
  auto& put = port::expect<storage::PutAnswer>(*answer);
  if (instance->phase == Phase::erase) return on_erased(*instance, put.object, step);
  // The proposal leaves only after its commit. Each copy thus proves the proposer's vote (vote_flags()), and the own
  // row has the last proposal of the ballot (may_reuse()).
  send_accepts(*instance, std::move(put.object), step);
  instance->round.dot = put.dot;
  instance->round.tally.vote(step.self, true);
  advance(*instance, step);
}

void Proposer::on_message(NodeId from, const wire::AtomicAccepted& accepted, Step& step) {
  reusable_from_ = std::max(reusable_from_, accepted.floor);  // or that replica would miss every write
  Instance* instance = find(accepted.request);
  if (instance == nullptr || instance->phase != Phase::accept || !instance->round.tally.awaits(from)) return;
  if (accepted.error || accepted.outbid != 0) return on_refusal(*instance, from, accepted.error, accepted.outbid, step);
  instance->round.tally.vote(from, true);
  advance(*instance, step);
}

/// Ends phase 2. A majority has accepted the proposal, so by P2b its jobs' results are final.
void Proposer::on_chosen(Instance& instance, Step& step) {
  const Round& round = instance.round;
  ensure(round.tally.agreed(step.self), "a proposal is on its proposer's disk before it is on any other");
  offloads_.on_chosen(instance.key);
  const PartitionId partition = step.partition_of(instance.key);
  // A voter whose disk is rolled back learns from this record that it has forgotten a vote.
  for (const NodeId node : round.tally.voters())
    if (node != step.self && round.tally.agreed(node))
      sync_.witness(node, round.ballot.epoch, {partition, round.dot.actor, round.dot.n});
  if (!round.sweep || !instance.queue.empty()) return finish(instance, step);
  if (!round.erases) return retry(instance, step);  // the next round exceeds the version
  // Deleting the row returns the key to case (a) of P2c, where any old proposal would be the highest. None is left: all
  // replicas that are not excluded have shown their rows, and have accepted an absent state in their place.
  enter(instance, Phase::erase, step);
  storage::Put erase{.partition = partition,
                     .key = instance.key,
                     .context = round.promises.context(),
                     .sibling = tombstone_of({.has_expired = round.has_expired}, round.ballot.round)};
  erase.sibling.request = ceiling_.next_round(step);
  erase.context.advance(round.dot);
  step.store(instance.request, std::move(erase));
}

void Proposer::on_erased(Instance& instance, const Slice& tombstone, Step& step) {
  ensure(instance.round.sweep && instance.round.erases, "only a sweep deletes a row");
  // With or without the tombstone a replica shows an absent key, and anti-entropy makes up for a lost message.
  const PartitionId partition = step.partition_of(instance.key);
  const Epoch version = instance.round.ballot.epoch;
  for (const NodeId node : step.view.ring.owners(partition))
    if (node != step.self)
      step.send(node, wire::MergeRequest{{}, version, partition, instance.key.bytes, tombstone, phase_timeout, true});
  step.out.notice(port::NoticeKind::atomic_swept);
  ++swept_;
  finish(instance, step);
}

}  // namespace starling::atomic
