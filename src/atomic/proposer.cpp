#include "atomic/proposer.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "base/planted.hpp"
#include "port/step.hpp"

namespace starling::atomic {

namespace {

constexpr std::size_t batch_max = 256;
constexpr std::size_t receipts_kept = 16;
/// Receipts pile up in a row while competing proposers keep it from settling.
constexpr std::size_t receipts_max = 4096;
/// A value up to this size is rewritten on a full disk, so that it stays readable.
constexpr std::size_t reserve_bytes_max = 4096;
/// An outbid proposer skips so many rounds. Otherwise a busy rival would always be ahead again.
constexpr std::uint64_t outbid_margin = 1000;
/// With clocks further apart, a lease could outlast its holder by as much.
constexpr std::uint64_t clock_spread_ms_max = 60'000;

constexpr Duration hedge_delay = 10ms;
constexpr Duration phase_timeout = 1s;  ///< grows with each attempt
/// How long a phase still waits after it was outbid, or for a sweep that delays clients.
constexpr Duration short_timeout = 50ms;

}  // namespace

void Proposer::submit(NodeId from, wire::AtomicForward request, Purpose purpose, Step& step) {
  const std::size_t bytes = request.key.size() + request.operation.value.size();
  const auto key = step.owned_key(std::move(request.key), request.epoch);
  if (key && purpose == Purpose::sweep && instances_.contains(*key)) return;
  if (auto taken = key ? budget_.take(bytes, step.out) : std::unexpected(key.error()); !taken)
    return step.send(from, wire::AtomicOutcome{request.request, taken.error()});

  const Instant now = step.view.now;
  Job job{from, request.request, std::move(request.operation), purpose, now, now + request.ttl, bytes};
  if (Operation& operation = job.operation; is_write(operation)) {
    // A write without an id needs a receipt too: a rival may complete the proposal that this node is about to retry.
    job.fingerprint = operation.request_id != 0 ? fingerprint_of(operation, key->token) : random_.nonzero();
    if (operation.kind == Operation::Kind::remove || operation.expires != 0) operation.ttl_ms = 0;
    if (!operation.ttl_ms) operation.ttl_ms = step.view.ring.policy().defaults_of(key->bucket()).ttl_ms;
  }
  sweeps_ += purpose == Purpose::sweep ? 1 : 0;
  const auto [entry, is_new] = instances_.try_emplace(*key);
  Instance& instance = entry->second;
  instance.queue.push_back(std::move(job));
  if (instance.round.sweep) instance.timeout = std::min(instance.timeout, now + short_timeout);
  if (!is_new) return;
  instance.key = *key;
  begin(instance, step);
}

void Proposer::reject(std::list<Job>& jobs, const Error& error, Step& step, const auto& selected) {
  jobs.remove_if([&](Job& job) {
    if (!selected(job)) return false;
    answer(job, Error{job.proposals > 0 ? ErrorCode::in_doubt : error.code, error.message}, step);
    return true;
  });
}

void Proposer::reject_forgotten(Instance& instance, const Register& state, Step& step) {
  static const Error forgotten{ErrorCode::in_doubt, forgotten_retry_message};
  const Promises& promises = instance.round.promises;
  reject(instance.batch, forgotten, step, [&](const Job& job) {
    const Operation& operation = job.operation;
    if ((!operation.retry_age_ms && job.proposals == 0) || planted(Bug::forgotten_retry_applied)) return false;
    if (state.value && operation.if_version == state.version) return false;  // it would have changed the version
    const std::uint64_t age_ms = operation.retry_age_ms.value_or(0) + (step.view.now - job.arrived) / 1ms;
    return age_ms >= promises.remembered_ms() && !find_receipt(state, job.fingerprint, promises.receipts());
  });
}

void Proposer::answer(Job& job, std::optional<Error> error, Step& step) {
  budget_.release(job.bytes);
  if (error) job.result = {};
  if (job.purpose == Purpose::sweep)
    --sweeps_;
  else
    step.send(job.from, wire::AtomicOutcome{job.request, std::move(error), std::move(job.result)});
}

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
  for (const NodeId node : round.tally.voters())
    if (!step.reachable(node)) round.tally.vote(node, false);
}

void Proposer::begin(Instance& instance, Step& step) {
  auto& batch = instance.batch;
  while (!instance.queue.empty() && batch.size() < batch_max)
    batch.splice(batch.end(), instance.queue, instance.queue.begin());
  if (batch.empty()) {
    by_request_.erase(instance.request);
    instances_.erase(instances_.find(instance.key));
    return;
  }
  const auto is_read = [](const Job& job) { return job.purpose == Purpose::client && !is_write(job.operation); };
  const bool reads = instance.attempts == 0 && std::ranges::all_of(batch, is_read);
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
    for (const Job& job : instance.batch)
      if (is_write(job.operation)) prepare.fingerprints.push_back(job.fingerprint);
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
  if (promise.error || promise.outbid != 0) return on_refusal(*instance, from, promise.error, promise.outbid, step);
  if (auto added = instance->round.promises.add(promise); !added)
    return on_refusal(*instance, from, added.error(), 0, step);
  instance->round.tally.vote(from, true);
  advance(*instance, step);
}

void Proposer::advance(Instance& instance, Step& step) {
  const Round& round = instance.round;
  const bool preparing = instance.phase == Phase::prepare;
  if (round.tally.won()) return preparing ? propose(instance, step) : on_chosen(instance, step);
  if (round.outbid && (preparing || round.tally.lost())) return retry(instance, step);
  if (round.tally.lost()) {
    const Error unreachable{ErrorCode::unavailable,
                            "an atomic key needs a majority of its replicas, and too few are reachable"};
    return give_up(instance, round.refusal.value_or(unreachable), step);
  }
  if (preparing) send_prepares(instance, false, step);
}

void Proposer::propose(Instance& instance, Step& step) {
  Round& round = instance.round;
  const ClusterTime& time = step.view.time;
  auto state = round.promises.top();
  if (!state) return give_up(instance, state.error(), step);
  if (!time.latest)
    reject(instance.batch, {ErrorCode::not_ready, unknown_time().message}, step,
           [&](const Job& job) { return job.operation.ttl_ms > 0U || (state->value && state->expires != 0); });
  else if (time.latest->unix_ms > time.earliest.unix_ms + clock_spread_ms_max)
    reject(instance.batch, {ErrorCode::unavailable, clocks_differ_message}, step,
           [](const Job& job) { return job.operation.ttl_ms > 0U; });
  const bool expired = expire(*state, time) && !planted(Bug::expiry_not_written);
  const bool reads = round.ballot.round == 0;
  ceiling_.observe(std::max(state->ballot.round, round.sweep ? state->version : 0), step);
  if (reads ? expired || !round.promises.settled() : !outranks(round.ballot, state->ballot))
    return retry(instance, step);

  if (state->ballot.round == 0) state = initial_register(round.ballot.round, time);
  state->ballot = round.ballot;
  reject_forgotten(instance, *state, step);
  if (round.promises.settled()) retire_receipts(*state, round.sweep && !state->value ? 0 : receipts_kept);
  if (state->receipts.size() >= receipts_max)
    reject(instance.batch, {ErrorCode::overloaded, "several nodes compete for the key; try again"}, step,
           [](const Job& job) { return is_write(job.operation); });
  bool changed = false;
  for (Job& job : instance.batch) {
    const std::uint64_t version_before = state->version;
    job.result = apply(*state, job.operation, job.fingerprint, round.promises.receipts(), time);
    ensure(state->version >= version_before, "a key's version only grows");
    changed |= job.result.applied;
  }
  ensure(!reads || !changed, "a round without a promise applies no write");
  if (reads) return finish(instance, step);
  if (planted(Bug::comparison_not_rewritten) && !changed &&
      std::ranges::any_of(instance.batch, is_write, &Job::operation))
    return finish(instance, step);

  enter(instance, Phase::accept, step);
  if (round.tally.lost()) return advance(instance, step);
  const bool may_use_reserve = !state->value || (!changed && state->value->size() <= reserve_bytes_max);
  storage::Put put{.partition = step.partition_of(instance.key),
                   .key = instance.key,
                   .context = round.promises.context(),
                   .sibling = to_sibling(*state),
                   .may_use_reserve = may_use_reserve};
  if (!acceptor_.accept_own(instance.request, *state, std::move(put), step)) return retry(instance, step);
  step.out.notice(port::NoticeKind::atomic_proposed);
  for (Job& job : instance.batch) job.proposals += job.result.applied ? 1 : 0;
  round.sweep &= !state->value;
  round.erases = round.sweep && state->retiring == state->receipts.size() && state->version <= round.ballot.round;
  state->receipts.resize(state->retiring);
  round.accept = {instance.request,           round.ballot.epoch, instance.key.bytes, round.ballot.round, {},
                  std::move(state->receipts), may_use_reserve};
}

void Proposer::send_accepts(Instance& instance, Bytes object, Step& step) {
  wire::AtomicAccept accept = instance.round.accept;
  accept.object = std::move(object);
  Tally& tally = instance.round.tally;
  for (const NodeId node : tally.voters()) {
    if (node == step.self || !tally.unasked(node)) continue;
    tally.ask(node);
    step.send(node, accept);
  }
}

void Proposer::on_storage(wire::RequestId request, Result<storage::Answer>& answer, Step& step) {
  Instance* instance = find(request);
  if (instance == nullptr) return;
  if (!answer) {
    if (instance->phase == Phase::accept && answer.error().code != ErrorCode::storage_failed)
      for (Job& job : instance->batch) job.proposals -= job.result.applied ? 1 : 0;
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
  Instance* instance = find(accepted.request);
  if (instance == nullptr || instance->phase != Phase::accept || !instance->round.tally.awaits(from)) return;
  if (accepted.error || accepted.outbid != 0) return on_refusal(*instance, from, accepted.error, accepted.outbid, step);
  instance->round.tally.vote(from, true);
  advance(*instance, step);
}

void Proposer::on_chosen(Instance& instance, Step& step) {
  const Round& round = instance.round;
  const PartitionId partition = step.partition_of(instance.key);
  for (const NodeId node : round.tally.voters())
    if (node != step.self && round.tally.agreed(node))
      sync_.witness(node, round.ballot.epoch, {partition, round.dot.actor, round.dot.n});
  if (!round.sweep || !instance.queue.empty() || !acceptor_.has_stored(round.accept.receipts))
    return finish(instance, step);
  if (!round.erases) return retry(instance, step);  // the next round finds the row settled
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

void Proposer::finish(Instance& instance, Step& step) {
  for (Job& job : std::exchange(instance.batch, {})) answer(job, std::nullopt, step);
  instance.attempts = 0;
  begin(instance, step);
}

/// Starts another round: at first at once, then after a random pause that lets a rival finish.
void Proposer::retry(Instance& instance, Step& step) {
  if (++instance.attempts <= 2) return begin(instance, step);
  enter(instance, Phase::backoff, step);
  instance.timeout = step.view.now + 1ms * static_cast<int>(random_.below(5 * std::min(instance.attempts, 20U)));
}

/// Returns the jobs to their routers, which try other replicas. Keeps those that the next round may complete.
void Proposer::give_up(Instance& instance, const Error& error, Step& step) {
  const auto stores = [](const Job& job) { return job.result.applied && job.result.found(); };
  if (error.code == ErrorCode::disk_full && std::ranges::any_of(instance.batch, stores))
    reject(instance.batch, error, step, stores);
  else
    reject(instance.batch, error, step,
           [&](const Job& job) { return job.proposals == 0 || !is_transient(error.code); });
  instance.batch.empty() ? finish(instance, step) : retry(instance, step);
}

void Proposer::on_peer_lost(NodeId peer, Step& step) {
  for (auto next = instances_.begin(); next != instances_.end();) {
    Instance& instance = (next++)->second;
    if (instance.round.tally.awaits(peer)) on_refusal(instance, peer, std::nullopt, 0, step);
  }
}

void Proposer::poll(Step& step) {
  const Instant now = step.view.now;
  const Error late{ErrorCode::timed_out, "too few replicas of the key answered in time"};
  for (auto next = instances_.begin(); next != instances_.end();) {
    Instance& instance = (next++)->second;
    for (auto* jobs : {&instance.batch, &instance.queue})
      reject(*jobs, late, step, [&](const Job& job) { return now >= job.deadline; });
    const Tally& tally = instance.round.tally;
    if (instance.phase == Phase::backoff) {
      if (now >= instance.timeout) begin(instance, step);
    } else if (now >= instance.timeout || instance.round.ballot.epoch != step.version_of(instance.key)) {
      retry(instance, step);
    } else if (instance.phase == Phase::prepare && now >= instance.since + hedge_delay) {
      for (const NodeId node : tally.voters())
        if (node != step.self && tally.awaits(node) && !tally.awaits(slow_peer_)) slow_peer_ = node;
      send_prepares(instance, true, step);
    }
  }
}

Proposer::Instance* Proposer::find(wire::RequestId request) {
  const auto found = by_request_.find(request);
  return found == by_request_.end() ? nullptr : found->second;
}

}  // namespace starling::atomic
