// The first phase of a round, up to the proposal. proposer_accept.cpp has the second, and proposer_jobs.cpp the queue.
//
// The rules have their names from "Paxos Made Simple" (Lamport 2001). That paper chooses one value. A register chooses
// a series of states, each computed from an earlier one, so where the paper says "has value v", read "descends from v".
//
//   P1a  An acceptor accepts a proposal unless it has promised a higher ballot. Acceptor keeps this rule.
//   P2b  If a state is chosen, every proposal that is issued with a higher ballot descends from it.
//   P2c  For each proposal there is a majority such that (a) none of it has accepted a lower ballot, or (b) the
//        proposal descends from the highest proposal that it has accepted with a lower ballot.
//
// P2c implies P2b by induction on the ballot, because that majority meets the one that chose the state. The chosen
// states thus form one chain, which is the order of the key's writes.
//
// Each departure from the paper is justified where it is made:
//
//   Two proposers may prepare the same ballot.                     begin()
//   The set of acceptors changes.                                  enter()
//   One ballot carries several proposals.                          may_reuse()
//   A promise may report a proposal that was copied, not accepted. on_promised()
//   A read takes no ballot.                                        on_promised(), Learner
//   Promises are in memory, and disks may forget votes.            Ceiling, Sync, advance()
//   The acceptors delete the state of an absent key.               on_chosen()
#include "atomic/proposer.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "base/planted.hpp"

namespace starling::atomic {

namespace {

constexpr std::size_t batch_max = 256;
/// A value up to this size is rewritten on a full disk, so that it stays readable.
constexpr std::size_t reserve_bytes_max = 4096;
/// An outbid proposer skips so many rounds. Otherwise a busy rival would always be ahead again.
constexpr std::uint64_t outbid_margin = 1000;

/// An earlier attempt of a retry may be in a proposal that a read misses. Only a higher ballot rules that out.
bool needs_both_phases(const Job& job) {
  return job.purpose >= Purpose::rewrite || (job.is_retry() && !planted(Bug::retry_only_read));
}

bool only_prepares(const Batch& batch) {
  return !batch.empty() &&
         std::ranges::all_of(batch, [](const Job& job) { return job.operation.kind == Operation::Kind::prepare; });
}

Duration disk_time(std::size_t bytes, const port::View& view) {
  return view.flow != nullptr ? 2 * view.flow->disk().window.time_for(bytes) : Duration();
}

void requeue_deferred(Batch& batch, Batch& queue) {
  const auto behind = queue.begin();
  for (auto next = batch.begin(); next != batch.end();)
    if (const auto job = next++; job->deferred) queue.splice(behind, batch, job);
}

}  // namespace

void Proposer::enter(Instance& instance, Phase phase, Step& step) {
  // Each phase has its own request id, so a late answer never counts for another ballot or phase.
  if (!instance.is_new()) by_request_.erase(instance.request);
  instance.request = step.next_request();
  by_request_.emplace(instance.request, &instance);
  instance.phase = phase;
  instance.since = step.view.now;
  instance.timeout = step.view.now + phase_timeout * std::min(instance.attempts + 1, 10U);
  Round& round = instance.round;
  if (phase != Phase::prepare && phase != Phase::accept) {
    round.tally = {};
    return;
  }
  // P2b needs any two quorums to meet. While the partition moves, a quorum is a majority of both lists, and so meets
  // those from before and after the move. A ballot begins with the partition's version, and acceptors refuse any
  // version but their own, so all votes of a round refer to the same lists.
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

/// Begins phase 1. Jobs join the batch before any row is read for them, and those that arrive later wait.
void Proposer::begin(Instance& instance, Step& step) {
  auto& batch = instance.batch;
  const auto takes_more = [&] { return batch.size() < batch_max && (batch.empty() || !holds_key(batch.back())); };
  while (!instance.queue.empty() && takes_more()) batch.splice(batch.end(), instance.queue, instance.queue.begin());
  if (batch.empty()) {
    if (!instance.is_new()) by_request_.erase(instance.request);
    return instances_.erase(instance.key.token, instance);
  }
  const bool reads = !instance.needs_ballot && std::ranges::none_of(batch, needs_both_phases);
  if (!reads && std::ranges::any_of(batch, is_write, &Job::operation) && waits_at_gate(instance, 0, step)) return;
  if (!instance.is_new()) instance.round = {};
  // The paper gives each proposer its own numbers. Here a rival may pick the same round, but an acceptor promises a
  // round once, so at most one of the two wins a majority and proposes.
  instance.round.ballot = {step.version_of(instance.key), reads ? 0 : ceiling_.next_round(step)};
  instance.round.sweep =
      batch.back().purpose == Purpose::sweep && !step.view.ring.moving(step.partition_of(instance.key));
  enter(instance, Phase::prepare, step);
  if (instance.round.tally.unasked(step.self)) return advance(instance, step);
  reject(batch, {ErrorCode::stale_ring, "the key has moved to other replicas"}, step, [](const Job&) { return true; });
  begin(instance, step);
}

/// Asks this node first, so that the others can omit the values that it has. Then asks just enough others.
void Proposer::send_prepares(Instance& instance, bool to_all, Step& step) {
  Round& round = instance.round;
  const auto ask = [&](NodeId node) {
    wire::AtomicPrepare prepare{
        instance.request, round.ballot.epoch, {}, round.ballot.round, round.promises.own_digest()};
    prepare.fingerprints.reserve(3 * instance.batch.size());
    for (const Job& job : instance.batch) {
      if (is_write(job.operation))
        prepare.fingerprints.insert(prepare.fingerprints.end(),
                                    {job.fingerprint, unapplied_fingerprint(job.fingerprint)});
      if (job.operation.session != 0)
        prepare.fingerprints.push_back(session_fingerprint(instance.key, job.operation.session));
      if (job.subscribes && (node == step.self || !planted(Bug::subscribed_at_one)))
        prepare.subscribers.push_back(job.from);
    }
    round.tally.ask(node);
    if (node == step.self) return acceptor_.prepare_own(instance.key, std::move(prepare), step);
    prepare.key = instance.key.bytes;
    step.send(node, std::move(prepare));
  };
  if (round.tally.unasked(step.self)) ask(step.self);
  if (round.tally.awaits(step.self)) return;
  for (const NodeId node : round.tally.voters())
    if (node != slow_peer_ && round.tally.unasked(node) && (to_all || !round.tally.enough_asked())) ask(node);
  if (round.tally.unasked(slow_peer_) && (to_all || !round.tally.enough_asked())) ask(slow_peer_);
}

void Proposer::on_promise(NodeId from, const wire::AtomicPromise& promise, Result<causal::Object>&& row, Step& step) {
  // Only the first answer of an acceptor that was asked in this phase counts.
  Instance* instance = find(promise.request);
  if (instance == nullptr || instance->phase != Phase::prepare || !instance->round.tally.awaits(from)) return;
  Round& round = instance->round;
  if (promise.error && row) round.promises.add_refused(*row);
  if (promise.error || promise.outbid != 0) return on_refusal(*instance, from, promise.error, promise.outbid, step);
  if (!row) return on_refusal(*instance, from, row.error(), 0, step);
  round.promises.add(promise, *std::move(row), round.tally.bit(from));
  round.tally.vote(from, true);
  if (from == step.self) round.own_read = step.view.now - instance->since;
  round.awaits_all |= promise.after_crash;
  const bool may_write =
      std::ranges::any_of(instance->batch, is_write, &Job::operation) || only_prepares(instance->batch);
  if (from == step.self && round.is_read() && may_write) return on_own_row(*instance, step);
  advance(*instance, step);
}

/// Chooses between a read, a reused ballot and a new one. The own row may be stale, so no job that reads or writes
/// succeeds on it alone: each of the three still needs a majority.
void Proposer::on_own_row(Instance& instance, Step& step) {
  ensure(instance.round.is_read(), "a round that has a ballot keeps it");
  Round& round = instance.round;
  auto state = round.promises.top();
  const bool is_ahead = only_prepares(instance.batch);
  BatchContext context = context_of(instance, step);
  if (!state || (!is_ahead && !may_change(*state, instance.batch, context))) return advance(instance, step);
  const bool reuses = may_reuse(instance, *state, step);
  instance.needs_ballot = !reuses;  // a round that has waited begins anew
  if (!is_ahead && waits_at_gate(instance, state->value ? state->value->size() : 0, step)) return;
  instance.needs_ballot = true;
  if (!reuses) return begin(instance, step);
  if (is_ahead) return finish(instance, step);
  round.ballot = state->ballot;
  round.reused = true;
  propose(instance, *state, context, step);
}

/// Returns whether the successor of `state`, the top of this node's row, may have the same ballot.
///
/// P2c holds for the successor as it did for `state`: the same majority has promised the ballot, and only this node
/// proposes under it. If a rival has since won a higher ballot, P1a denies the successor its majority.
bool Proposer::may_reuse(const Instance& instance, const Register& state, const Step& step) const {
  const Round& round = instance.round;
  // This node won the ballot, from the present acceptors.
  if (state.ballot.epoch != round.ballot.epoch || !round.promises.is_proposed_by(round.tally.bit(step.self)))
    return false;
  // `state` is the ballot's last proposal, or the chain would fork. Each proposal is stored here first, so that holds
  // unless rows were lost or the node has restarted. Both put `reusable_from_` above the ballot.
  if (state.ballot.round < reusable_from_ || !acceptor_.may_accept(instance.key.token, state.ballot.round, true))
    return false;
  // Only a prepare finds the other replicas' retired receipts.
  const auto may_be_retired = [&](const Job& job) { return retired_.in_use() && job.operation.session == 0; };
  return !state.retiring && std::ranges::none_of(instance.batch, may_be_retired) &&
         !has_offloaded(state.receipts, step.view.time);
}

void Proposer::on_rows_lost() {
  if (!planted(Bug::ballot_reused_after_loss)) reusable_from_ = ceiling_.highest_round() + 1;
}

void Proposer::advance(Instance& instance, Step& step) {
  const Round& round = instance.round;
  const bool preparing = instance.phase == Phase::prepare;
  ensure(preparing || instance.phase == Phase::accept, "only the two phases count votes");
  if (round.tally.won()) {
    if (!preparing) return on_chosen(instance, step);
    // P2c trusts each promise to report its sender's votes. A crash may have cost the last ones, and then only a
    // replica outside this majority has the chosen state (Sync::may_lack_votes()).
    if (round.promises.miss_proposal())
      return give_up(instance, {ErrorCode::not_ready, "a replica with a later write of the key is starting; try again"},
                     step);
    if (round.awaits_all && !round.tally.all_answered() && !has_waited_for_all(instance, step))
      return send_prepares(instance, true, step);
    return on_promised(instance, step);
  }
  // A proposer may abandon a round at any time (§2.2). A proposal that it has stored may still be chosen, so the jobs
  // remember it in Job::proposals.
  if (round.outbid && (preparing || round.tally.lost())) return retry(instance, step);
  if (round.tally.lost()) {
    const Error unreachable{ErrorCode::unavailable,
                            "an atomic key needs a majority of its replicas, and too few are reachable"};
    return give_up(instance, round.refusal.value_or(unreachable), step);
  }
  if (preparing) send_prepares(instance, round.awaits_all, step);
}

/// Ends phase 1: answers the batch from a chosen state, proposes, or starts another round.
void Proposer::on_promised(Instance& instance, Step& step) {
  const Round& round = instance.round;
  ensure(instance.phase == Phase::prepare && round.tally.won(), "a majority has answered the prepare");

  // The senders are the majority of P2c, and `state` is the highest proposal in their rows; in case (a), an empty
  // register. If the round has a ballot, P1a bars them from voting for a lower one, so what they reported stays true.
  //
  // Unlike in the paper, `state` may be a copy from repair that none of them has accepted. It was issued all the same,
  // and none of their votes is higher, so by P2b it descends from every chosen state that those votes could show.
  auto state = round.promises.top();
  if (!state) return give_up(instance, state.error(), step);
  // Any next round exceeds that of `state`. That of a sweep also exceeds the key's version, see propose().
  ceiling_.observe(std::max(state->ballot.round, round.sweep ? state->version : 0), step);
  if (only_prepares(instance.batch)) return keep_promises(instance, state->ballot, step);

  BatchContext context = context_of(instance, step);
  const bool skips_proof =
      planted(Bug::comparison_not_rewritten) && std::ranges::any_of(instance.batch, is_write, &Job::operation);
  const bool writes = (std::ranges::any_of(instance.batch, needs_both_phases) && !skips_proof) ||
                      may_change(*state, instance.batch, context);

  // A batch that changes nothing is a learner (§2.3), and needs no ballot. `state` is not stale: the jobs arrived
  // before the rows were read, and each state chosen by then had a voter in this majority. But only a chosen state may
  // be shown without a write. A later read could miss any other.
  if (!writes && (round.promises.prove_chosen(round.tally, round.ballot.epoch) || skips_proof)) {
    const bool is_unchanged = read_batch(*std::move(state), instance.batch, context);
    requeue_deferred(instance.batch, instance.queue);
    if (is_unchanged) return finish(instance, step);
    return on_promised(instance, step);  // a program writes after all, and may_change() now knows it
  }

  // The batch writes, or `state` is not known to be chosen. A peek leaves both cases to the key's usual proposer.
  reject(instance.batch, {ErrorCode::unavailable, "the key is being written"}, step,
         [](const Job& job) { return job.purpose == Purpose::peek; });
  if (instance.batch.empty()) return finish(instance, step);
  instance.needs_ballot = true;
  const bool may_find_proof = !writes && !round.tally.all_answered();
  if (may_find_proof && (round.is_read() || instance.attempts == 0)) {
    instance.timeout = std::min(instance.timeout, step.view.now + short_timeout);
    return send_prepares(instance, true, step);  // another replica may have the missing vote
  }

  // P2c needs promises, and a read has none.
  if (round.is_read()) return begin(instance, step);
  // P2c builds on a lower ballot. Repair can bring a proposal whose round none of these has promised.
  if (!outranks(round.ballot, state->ballot)) return retry(instance, step);
  propose(instance, *state, context, step);
}

/// Ends a prepare that ran ahead of its write. Phase 1 does not depend on the value, so any write may use it (§3).
void Proposer::keep_promises(Instance& instance, Ballot top, Step& step) {
  // P2c, as at the end of on_promised().
  if (instance.round.is_read() || !outranks(instance.round.ballot, top)) return finish(instance, step);
  for (Job& job : std::exchange(instance.batch, {})) answer(job, step);
  instance.phase = Phase::prepared;
  instance.timeout = step.view.now + short_timeout;
  use_promises(instance, step);
}

/// The promises are older than the queued jobs. A majority's accept shows that they still hold; a read would not.
void Proposer::use_promises(Instance& instance, Step& step) {
  ensure(instance.phase == Phase::prepared && instance.batch.empty(), "kept promises serve one proposal");
  if (instance.queue.empty()) return;
  const auto is_new_write = [](const Job& job) { return job.operation.session != 0 && !needs_both_phases(job); };
  Register state = instance.round.promises.top().value();
  if (instance.round.ballot.epoch != step.version_of(instance.key) || instance.queue.size() > batch_max)
    return finish(instance, step);
  // The prepare did not ask for these jobs' receipts, so none of them may be outside the register.
  const bool has_all_receipts =
      std::ranges::all_of(instance.queue, is_new_write) && !has_offloaded(state.receipts, step.view.time);
  BatchContext context = context_of(instance, step);
  if (!has_all_receipts || !may_change(state, instance.queue, context)) return finish(instance, step);
  instance.batch.swap(instance.queue);
  propose(instance, state, context, step);
}

/// Begins phase 2. P2c: `state` is the highest proposal below this one that a majority can have accepted.
void Proposer::propose(Instance& instance, Register& state, BatchContext& context, Step& step) {
  Round& round = instance.round;
  ensure(round.reused ? round.ballot == state.ballot : round.tally.won() && outranks(round.ballot, state.ballot),
         "a proposal follows the promises of a majority, or its own predecessor");
  // Where the paper proposes `state` itself, CASPaxos proposes a function of it. Successes wait for on_chosen().
  run_batch(state, round.ballot, instance.batch, context, clock_.is_steady());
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
  // The put replaces only the proposals that this round has seen. A rival's later one stays beside it as a sibling.
  storage::Put put{.partition = step.partition_of(instance.key),
                   .key = instance.key,
                   .context = round.promises.context(),
                   .sibling = to_sibling(state, step.view.ring.policy().compresses(instance.key.bucket()), &written_),
                   .may_use_reserve = may_use_reserve};
  // Another round would only queue behind this one's write, and write the value again.
  if (const std::size_t bytes = put.sibling.value.size(); !planted(Bug::large_round_restarted))
    instance.timeout = instance.timeout + std::max(slowest_transfer(bytes), disk_time(bytes, step.view));
  // P1a binds this node's acceptor too, which may have promised a rival's ballot meanwhile.
  if (!acceptor_.accept_own(round.accept, std::move(put), step)) return retry(instance, step);
  step.out.notice(port::NoticeKind::atomic_proposed);
  for (Job& job : instance.batch) job.proposals += job.is_in_state ? 1 : 0;
  round.sweep &= may_be_swept(state, step.view.time) && clock_.is_steady();
  // Without the row, only the round keeps the key's next version above this one (initial_version()), and only the
  // acceptors keep the receipts of format 1.
  const auto has_retired_all = [&] {
    return !state.retiring || state.retiring == state.receipts.others.entries.size();
  };
  round.has_expired = state.has_expired;
  round.erases = round.sweep && state.version <= round.ballot.round && has_retired_all();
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

Proposer::Instance* Proposer::find(wire::RequestId request) const {
  Instance** found = by_request_.find(request);
  return found == nullptr ? nullptr : *found;
}

Proposer::Instance* Proposer::find(const ring::Key& key) const {
  return instances_.find(key.token, [&](const Instance& instance) { return instance.key == key; });
}

}  // namespace starling::atomic
