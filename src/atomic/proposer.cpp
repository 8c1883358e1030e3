#include "atomic/proposer.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "base/planted.hpp"
#include "port/step.hpp"

namespace starling::atomic {

namespace {

constexpr std::size_t batch_max = 256;
/// A value up to this size is rewritten on a full disk, so that it stays readable.
constexpr std::size_t reserve_bytes_max = 4096;
/// An outbid proposer skips so many rounds. Otherwise a busy rival would always be ahead again.
constexpr std::uint64_t outbid_margin = 1000;

constexpr Duration phase_timeout = 1s;  ///< grows with each attempt

/// An earlier attempt of a retry may be in a proposal that a read misses. Only a higher ballot rules that out.
bool needs_both_phases(const Job& job) {
  return job.purpose >= Purpose::rewrite || (job.is_retry() && !planted(Bug::retry_only_read));
}

bool only_prepares(const Batch& batch) {
  return !batch.empty() &&
         std::ranges::all_of(batch, [](const Job& job) { return job.operation.kind == Operation::Kind::prepare; });
}

void requeue_deferred(Batch& batch, Batch& queue) {
  const auto behind = queue.begin();
  for (auto next = batch.begin(); next != batch.end();)
    if (const auto job = next++; job->deferred) queue.splice(behind, batch, job);
}

}  // namespace

void Proposer::enter(Instance& instance, Phase phase, Step& step) {
  by_request_.erase(std::exchange(instance.request, step.next_request()));
  by_request_.emplace_hint(by_request_.end(), instance.request, &instance);
  instance.phase = phase;
  instance.since = step.view.now;
  instance.timeout = step.view.now + phase_timeout * std::min(instance.attempts + 1, 10U);
  Round& round = instance.round;
  round.tally = {};
  if (phase != Phase::prepare && phase != Phase::accept) return;
  auto quorum = round.sweep && !planted(Bug::swept_by_majority) ? Tally::Quorum::all : Tally::Quorum::majority;
  if (planted(Bug::accepted_by_one_list) || (planted(Bug::prepared_by_one_list) && phase == Phase::prepare))
    quorum = Tally::Quorum::read_list;
  round.tally = Tally(step.view.ring, step.partition_of(instance.key), step.self, quorum);
  for (const NodeId node : round.tally.voters()) {
    if (step.reachable(node)) continue;
    round.tally.vote(node, false);
    if (!step.view.peers.known(node)) round.refusal = {ErrorCode::not_ready, "a replica of the key is just joining"};
  }
}

void Proposer::begin(Instance& instance, Step& step) {
  auto& batch = instance.batch;
  while (!instance.queue.empty() && batch.size() < batch_max && (batch.empty() || !holds_key(batch.back())))
    batch.splice(batch.end(), instance.queue, instance.queue.begin());
  if (batch.empty()) {
    by_request_.erase(instance.request);
    instances_.erase(instances_.find(instance.key));
    return;
  }
  const bool reads = !instance.needs_ballot && std::ranges::none_of(batch, needs_both_phases);
  if (!reads && std::ranges::any_of(batch, is_write, &Job::operation) && waits_at_gate(instance, 0, step)) return;
  if (auto admitted = reads ? admit_read(instance, step) : Result<>(); !admitted) {
    shed(instance, admitted.error(), step);
    return finish(instance, step);
  }
  const bool moving = step.view.ring.moving(step.partition_of(instance.key));
  instance.round = {.ballot = {step.version_of(instance.key), reads ? 0 : ceiling_.next_round(step)},
                    .sweep = batch.back().purpose == Purpose::sweep && !moving};
  enter(instance, Phase::prepare, step);
  if (instance.round.tally.unasked(step.self)) return advance(instance, step);
  reject(batch, {ErrorCode::stale_ring, "the key has moved to other replicas"}, step, [](const Job&) { return true; });
  begin(instance, step);
}

/// Asks this node first, so that the others can omit the values that it has. Then asks just enough others.
void Proposer::send_prepares(Instance& instance, bool to_all, Step& step) {
  Round& round = instance.round;
  const auto ask = [&](NodeId node) {
    wire::AtomicPrepare prepare{instance.request, round.ballot.epoch, instance.key.bytes, round.ballot.round,
                                round.promises.own_digest()};
    for (const Job& job : instance.batch) {
      if (is_write(job.operation)) prepare.fingerprints.push_back(job.fingerprint);
      if (job.operation.session != 0)
        prepare.fingerprints.push_back(session_fingerprint(instance.key, job.operation.session));
      if (job.subscribes && (node == step.self || !planted(Bug::subscribed_at_one)))
        prepare.subscribers.push_back(job.from);
    }
    round.tally.ask(node);
    step.send(node, std::move(prepare));
  };
  if (round.tally.unasked(step.self)) ask(step.self);
  if (round.tally.awaits(step.self)) return;
  for (const NodeId node : round.tally.voters())
    if (node != slow_peer_ && round.tally.unasked(node) && (to_all || !round.tally.enough_asked())) ask(node);
  if (round.tally.unasked(slow_peer_) && (to_all || !round.tally.enough_asked())) ask(slow_peer_);
}

void Proposer::on_message(NodeId from, const wire::AtomicPromise& promise, Step& step) {
  Instance* instance = find(promise.request);
  if (instance == nullptr || instance->phase != Phase::prepare || !instance->round.tally.awaits(from)) return;
  Round& round = instance->round;
  if (promise.error) round.promises.add_refused(promise.object);
  if (promise.error || promise.outbid != 0) return on_refusal(*instance, from, promise.error, promise.outbid, step);
  if (auto added = round.promises.add(promise, round.tally.bit(from)); !added)
    return on_refusal(*instance, from, added.error(), 0, step);
  round.tally.vote(from, true);
  if (from == step.self) round.own_read = step.view.now - instance->since;
  round.awaits_all |= promise.after_crash;
  const bool may_write =
      std::ranges::any_of(instance->batch, is_write, &Job::operation) || only_prepares(instance->batch);
  if (from == step.self && round.ballot.round == 0 && may_write) return on_own_row(*instance, step);
  advance(*instance, step);
}

void Proposer::on_own_row(Instance& instance, Step& step) {
  Round& round = instance.round;
  auto state = round.promises.top();
  const bool is_ahead = only_prepares(instance.batch);
  if (!state || (!is_ahead && !may_change(*state, instance.batch, context_of(instance, step))))
    return advance(instance, step);
  const bool reuses = may_reuse(instance, *state, step);
  instance.needs_ballot = !reuses;  // a round that has waited begins anew
  if (!is_ahead && waits_at_gate(instance, state->value ? state->value->size() : 0, step)) return;
  instance.needs_ballot = true;
  if (!reuses) return begin(instance, step);
  if (is_ahead) return finish(instance, step);
  round.ballot = state->ballot;
  round.reused = true;
  propose(instance, *state, step);
}

bool Proposer::may_reuse(const Instance& instance, const Register& state, const Step& step) const {
  const Round& round = instance.round;
  // Only a prepare finds the other replicas' retired receipts.
  const auto may_be_retired = [&](const Job& job) { return retired_.in_use() && job.operation.session == 0; };
  return state.ballot.epoch == round.ballot.epoch && round.promises.is_proposed_by(round.tally.bit(step.self)) &&
         state.ballot.round >= reusable_from_ && acceptor_.may_accept(instance.key.token, state.ballot.round, true) &&
         !state.retiring && std::ranges::none_of(instance.batch, may_be_retired) &&
         !has_offloaded(state.receipts, step.view.time);
}

void Proposer::on_rows_lost() {
  if (!planted(Bug::ballot_reused_after_loss)) reusable_from_ = ceiling_.highest_round() + 1;
}

void Proposer::advance(Instance& instance, Step& step) {
  const Round& round = instance.round;
  const bool preparing = instance.phase == Phase::prepare;
  if (preparing && round.tally.won()) {
    if (round.promises.miss_proposal())
      return give_up(instance, {ErrorCode::not_ready, "a replica with a later write of the key is starting; try again"},
                     step);
    if (round.awaits_all && !round.tally.all_answered() && !has_waited_for_all(instance, step))
      return send_prepares(instance, true, step);
  }
  if (round.tally.won()) return preparing ? on_promised(instance, step) : on_chosen(instance, step);
  if (round.outbid && (preparing || round.tally.lost())) return retry(instance, step);
  if (round.tally.lost()) {
    const Error unreachable{ErrorCode::unavailable,
                            "an atomic key needs a majority of its replicas, and too few are reachable"};
    return give_up(instance, round.refusal.value_or(unreachable), step);
  }
  if (preparing) send_prepares(instance, round.awaits_all, step);
}

void Proposer::on_promised(Instance& instance, Step& step) {
  const Round& round = instance.round;
  auto state = round.promises.top();
  if (!state) return give_up(instance, state.error(), step);
  ceiling_.observe(std::max(state->ballot.round, round.sweep ? state->version : 0), step);
  if (only_prepares(instance.batch)) {
    if (round.ballot.round == 0 || !outranks(round.ballot, state->ballot)) return finish(instance, step);
    for (Job& job : std::exchange(instance.batch, {})) answer(job, step);
    instance.phase = Phase::prepared;
    instance.timeout = step.view.now + short_timeout;
    return use_promises(instance, step);
  }
  const bool skips_proof =
      planted(Bug::comparison_not_rewritten) && std::ranges::any_of(instance.batch, is_write, &Job::operation);
  const bool writes = (std::ranges::any_of(instance.batch, needs_both_phases) && !skips_proof) ||
                      may_change(*state, instance.batch, context_of(instance, step));
  // Only a chosen state may be shown without a write. A later read could miss any other.
  if (!writes && (round.promises.prove_chosen(round.tally, round.ballot.epoch) || skips_proof)) {
    const bool is_read = read_batch(*std::move(state), instance.batch, context_of(instance, step));
    requeue_deferred(instance.batch, instance.queue);
    return is_read ? finish(instance, step) : on_promised(instance, step);
  }
  reject(instance.batch, {ErrorCode::unavailable, "the key is being written"}, step,
         [](const Job& job) { return job.purpose == Purpose::peek; });
  if (instance.batch.empty()) return finish(instance, step);
  instance.needs_ballot = true;
  if (!writes && !round.tally.all_answered() && (round.ballot.round == 0 || instance.attempts == 0)) {
    instance.timeout = std::min(instance.timeout, step.view.now + short_timeout);
    return send_prepares(instance, true, step);  // another replica may have the missing vote
  }
  if (round.ballot.round == 0) return begin(instance, step);
  // Repair can bring a proposal whose round none of these has promised.
  outranks(round.ballot, state->ballot) ? propose(instance, *state, step) : retry(instance, step);
}

/// The promises are older than the queued jobs. A majority's accept shows that they still hold; a read would not.
void Proposer::use_promises(Instance& instance, Step& step) {
  if (instance.queue.empty()) return;
  const auto is_new_write = [](const Job& job) { return job.operation.session != 0 && !needs_both_phases(job); };
  Register state = instance.round.promises.top().value();
  if (instance.round.ballot.epoch != step.version_of(instance.key) || instance.queue.size() > batch_max ||
      !std::ranges::all_of(instance.queue, is_new_write) || has_offloaded(state.receipts, step.view.time) ||
      !may_change(state, instance.queue, context_of(instance, step)))
    return finish(instance, step);
  instance.batch.swap(instance.queue);
  propose(instance, state, step);
}

/// Paxos Made Simple, P2c: `state` is the highest proposal below this one that a majority can have accepted.
void Proposer::propose(Instance& instance, Register& state, Step& step) {
  Round& round = instance.round;
  ensure(round.reused ? round.ballot == state.ballot : round.tally.won() && outranks(round.ballot, state.ballot),
         "a proposal follows the promises of a majority, or its own predecessor");
  run_batch(state, round.ballot, instance.batch, context_of(instance, step), clock_.is_steady());
  requeue_deferred(instance.batch, instance.queue);
  reject(instance.batch, {}, step, [](const Job& job) { return !job.result; });

  enter(instance, Phase::accept, step);
  if (round.tally.lost()) return advance(instance, step);
  const bool may_use_reserve = !state.value || (state.value->size() <= reserve_bytes_max &&
                                                std::ranges::none_of(instance.batch, &Job::needs_space));
  round.accept = {instance.request,
                  round.ballot.epoch,
                  instance.key.bytes,
                  round.ballot.round,
                  {},
                  hand_over(instance, state, step),
                  may_use_reserve,
                  round.reused};
  storage::Put put{.partition = step.partition_of(instance.key),
                   .key = instance.key,
                   .context = round.promises.context(),
                   .sibling = to_sibling(state, step.view.ring.policy().compresses(instance.key.bucket()), &written_),
                   .may_use_reserve = may_use_reserve};
  if (!acceptor_.accept_own(round.accept, std::move(put), step)) return retry(instance, step);
  step.out.notice(port::NoticeKind::atomic_proposed);
  for (Job& job : instance.batch) job.proposals += job.is_in_state ? 1 : 0;
  round.sweep &= may_be_swept(state, step.view.time) && clock_.is_steady();
  round.erases = round.sweep && state.version <= round.ballot.round &&
                 (!state.retiring || state.retiring == state.receipts.others.entries.size());
}

std::vector<wire::AtomicReceipt> Proposer::hand_over(const Instance& instance, Register& state, const Step& step) {
  const auto has_cache = [&](NodeId node) {
    return node == step.self || step.view.peers.supports(node, ring::Feature::receipt_cache);
  };
  if (!state.retiring && !retired_.in_use() && state.receipts.size() > receipts_kept &&
      std::ranges::all_of(instance.round.tally.voters(), has_cache))
    return offloads_.on_proposal(instance.key, state, step.view.time);
  offloads_.cancel(instance.key);
  return retiring_receipts(state);
}

void Proposer::send_accepts(Instance& instance, Bytes object, Step& step) {
  wire::AtomicAccept accept = instance.round.accept;
  accept.object = std::move(object);
  instance.reservations = {};
  instance.timeout = instance.timeout + (step.view.now - instance.since);  // the others' time begins now
  Tally& tally = instance.round.tally;
  for (const NodeId node : tally.voters()) {
    if (node == step.self || !tally.unasked(node)) continue;
    if (step.view.flow != nullptr && step.view.flow->lags(node, step.view.now) && tally.can_miss(node)) {
      tally.vote(node, false);  // anti-entropy brings it the proposal
      continue;
    }
    tally.ask(node);
    step.send(node, accept);
  }
}

void Proposer::on_storage(wire::RequestId request, Result<storage::Answer>& answer, Step& step) {
  Instance* instance = find(request);
  if (instance == nullptr) return;
  if (!answer) {
    if (instance->phase == Phase::accept && answer.error().code != ErrorCode::storage_failed)
      for (Job& job : instance->batch) job.proposals -= job.is_in_state ? 1 : 0;
    return give_up(*instance, answer.error(), step);
  }
  auto& put = port::expect<storage::PutAnswer>(*answer);
  if (instance->phase == Phase::erase) {  // anti-entropy makes up for a lost message
    const PartitionId partition = step.partition_of(instance->key);
    for (const NodeId node : step.view.ring.owners(partition))
      if (node != step.self)
        step.send(
            node,
            wire::MergeRequest{
                {}, instance->round.ballot.epoch, partition, instance->key.bytes, put.object, phase_timeout, true});
    step.out.notice(port::NoticeKind::atomic_swept);
    ++swept_;
    return finish(*instance, step);
  }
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

void Proposer::on_chosen(Instance& instance, Step& step) {
  const Round& round = instance.round;
  ensure(round.tally.agreed(step.self), "a proposal is on its proposer's disk before it is on any other");
  offloads_.on_chosen(instance.key);
  const PartitionId partition = step.partition_of(instance.key);
  for (const NodeId node : round.tally.voters())
    if (node != step.self && round.tally.agreed(node))
      sync_.witness(node, round.ballot.epoch, {partition, round.dot.actor, round.dot.n});
  if (!round.sweep || !instance.queue.empty()) return finish(instance, step);
  if (!round.erases) return retry(instance, step);  // the next round exceeds the version
  enter(instance, Phase::erase, step);
  storage::Put erase{.partition = partition,
                     .key = instance.key,
                     .context = round.promises.context(),
                     .sibling = {.tombstone = true, .hlc = round.ballot.round, .request = ceiling_.next_round(step)}};
  erase.context.advance(round.dot);
  step.store(instance.request, std::move(erase));
}

void Proposer::on_refusal(Instance& instance, NodeId from, std::optional<Error> error, std::uint64_t outbid,
                          Step& step) {
  Round& round = instance.round;
  if (error && error->code == ErrorCode::stale_ring)  // that replica may soon stand in for a silent one
    instance.timeout = std::min(instance.timeout, step.view.now + phase_timeout / 4 * (instance.attempts + 1));
  if (error) round.refusal = std::move(error);
  if (outbid != 0) {
    step.out.notice(port::NoticeKind::atomic_outbid);
    ceiling_.observe(outbid + outbid_margin, step);
    round.outbid = true;
    instance.timeout = std::min(instance.timeout, step.view.now + short_timeout * (instance.attempts + 1));
  }
  round.tally.vote(from, false);
  advance(instance, step);
}

Proposer::Instance* Proposer::find(wire::RequestId request) {
  const auto found = by_request_.find(request);
  return found == by_request_.end() ? nullptr : found->second;
}

}  // namespace starling::atomic
