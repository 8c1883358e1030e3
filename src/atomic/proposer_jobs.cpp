// The functions of Proposer that queue, retry and answer jobs. The rounds begin in proposer.cpp.
#include <algorithm>
#include <utility>

#include "atomic/home_rules.hpp"
#include "atomic/proposer.hpp"
#include "base/backoff.hpp"
#include "base/ensure.hpp"
#include "base/planted.hpp"

namespace starling::atomic {

namespace {

/// So many jobs may wait for a key at any pace. They keep it busy, and measure its pace anew.
constexpr std::size_t kept_jobs = 32;
/// Behind so many others, a job that has used half of its time would end in doubt.
constexpr std::size_t hot_queue_min = 256;
/// The time that a congested replica gets after its backlog was last seen.
constexpr Duration backlog_timeout = 300ms;

bool is_of_sweep(Purpose purpose) {
  return purpose == Purpose::sweep || purpose == Purpose::expiry || purpose == Purpose::erasure;
}

std::array<std::uint64_t, 2> adjacent_fingerprints(Operation operation, Token key) {
  --operation.request_id;
  const std::uint64_t earlier = fingerprint_of(operation, key);
  operation.request_id += 2;
  return {earlier, fingerprint_of(operation, key)};
}

}  // namespace

Duration hedge_delay(Duration expected) { return 10ms + std::min<Duration>(4 * expected, 500ms); }

Error overload_or_hang(const Error& overload, const port::View& view) {
  return view.flow != nullptr && view.flow->disk().window.is_stalled(view.now) ? disk_hangs() : overload;
}

void send_result(const Job& job, wire::AtomicResult&& result, Step& step) {
  wire::AtomicOutcome outcome{job.request, std::nullopt, std::move(result)};
  if (job.from == step.self || is_write(job.operation)) return step.reply(job.from, std::move(outcome));
  flow::send_reply(job.from, std::move(outcome), job.deadline, step.out);
}

void Proposer::submit(const ring::Key& key, Job&& job, Step& step) {
  Instance* running = find(key);
  if (running != nullptr && is_of_sweep(job.purpose) && job.purpose != Purpose::erasure) return;
  if (!home_allows(key, job.operation, step.view.ring))  // saves a round; run_batch() checks again
    return step.reply(job.from, wire::AtomicOutcome{job.request, not_home(key, step.view.ring)});
  job.bytes = bytes_of(key, job.operation);
  if (auto taken = budget_.take(job.bytes, step.out); !taken)
    return step.reply(job.from, wire::AtomicOutcome{job.request, taken.error()});

  if (Operation& operation = job.operation; is_write(operation)) {
    // 0.4.0 forwards writes without an id. They need a receipt too, since a rival may complete their proposal.
    job.fingerprint = operation.request_id != 0 ? fingerprint_of(operation, key.token) : random_.nonzero();
    if (operation.adjacent_ids_ms != 0) job.adjacent_fingerprints = adjacent_fingerprints(operation, key.token);
    if (operation.kind == Operation::Kind::remove || operation.expires != 0) operation.ttl_ms = 0;
    if (!operation.ttl_ms) operation.ttl_ms = step.view.ring.policy().defaults_of(key.bucket()).ttl_ms;
  } else if (operation.has_program()) {
    job.fingerprint = random_.nonzero();  // the seed of its choices
  }
  sweeps_ += is_of_sweep(job.purpose) ? 1 : 0;
  Instance& instance = running != nullptr ? *running : instances_.emplace(key.token, key);
  if (instance.phase == Phase::held && job.operation.kind == Operation::Kind::remove && job.operation.if_version) {
    instance.queue.push_front(std::move(job));
    return begin(instance, step);
  }
  instance.queue.push_back(std::move(job));
  if (instance.round.sweep) instance.timeout = std::min(instance.timeout, step.view.now + short_timeout);
  if (instance.phase == Phase::prepared) return use_promises(instance, step);
  if (running == nullptr) begin(instance, step);
}

bool Proposer::waits_at_gate(Instance& instance, std::uint64_t value_bytes, Step& step) {
  flow::Control* flow = step.view.flow;
  if (flow == nullptr || instance.admitted || instance.batch.empty()) return false;
  std::uint64_t work = flow::write_overhead + value_bytes;
  for (const Job& job : instance.batch) work += job.bytes;
  const Tally tally(step.view.ring, step.partition_of(instance.key), step.self, Tally::Quorum::majority);
  const auto suffice = [&](std::uint32_t votes) { return tally.suffice(votes); };
  const Job& first = instance.batch.front();
  const flow::Control::Write write{work, first.arrived, first.deadline, first.operation.renews_lease(),
                                   first.from != step.self};
  const auto callback = [&] { return wait_for_turn(instance, value_bytes, step); };
  if (!flow->admit_write(write, tally.voters(), suffice, callback, step.view)) return true;
  instance.admitted = true;
  instance.admitted_at = step.view.now;
  instance.reservations = {flow->reserve(tally.voters(), work), flow->reserve_disk(tally.voters(), work)};
  return false;
}

flow::Waiter::Then Proposer::wait_for_turn(Instance& instance, std::uint64_t value_bytes, Step& step) {
  enter(instance, Phase::waiting, step);
  return
      [this, request = instance.request, value_bytes](const Result<>& turn, const port::View& view, port::Outbox& out) {
        run_later(view, out, [&](Step& later) {
          Instance* waiting = find(request);
          if (waiting == nullptr) return;
          if (!turn)
            reject(waiting->batch, overload_or_hang(turn.error(), view), later, [](const Job&) { return true; });
          if (!waits_at_gate(*waiting, value_bytes, later)) begin(*waiting, later);
        });
      };
}

Duration Proposer::longest_round_trip(const Instance& instance, const Step& step) {
  Duration longest{};
  for (const NodeId node : step.view.ring.preference_list(step.partition_of(instance.key)))
    if (step.view.flow != nullptr) longest = std::max(longest, step.view.flow->round_trip(node));
  return longest;
}

bool Proposer::has_waited_for_all(const Instance& instance, const Step& step) {
  return step.view.now >= instance.since + short_timeout + longest_round_trip(instance, step);
}

void Proposer::shed_late(Instance& instance, Step& step) {
  if (instance.queue.size() <= kept_jobs || planted(Bug::hot_key_not_limited)) return;
  // Each write adds a receipt to the row, so a long queue makes the next rounds slower still. Round trips do not grow.
  const Duration round_trip = longest_round_trip(instance, step);
  // After a single stall, the next round is quick again.
  const Duration pace = step.view.now >= instance.admitted_at + short_timeout ? instance.last_write : Duration();
  const Duration needed = pace + 4 * std::max(pace - 2 * round_trip, Duration());
  const bool is_long = instance.queue.size() > hot_queue_min;
  const Error hot_key{ErrorCode::overloaded, "too many operations wait for this key; try again later",
                      static_cast<std::uint32_t>(std::clamp<Duration>(instance.last_write, 20ms, 1s) / 1ms)};
  const std::size_t surplus = instance.queue.size() - kept_jobs;
  std::size_t refused = 0;
  reject(instance.queue, hot_key, step, [&](const Job& job) {
    const Duration waited = step.view.now - job.arrived, left = job.deadline - step.view.now;
    if (refused == surplus || left >= std::max(needed, is_long ? waited : Duration())) return false;
    ++refused;
    return true;
  });
  if (refused > 0 && step.view.flow != nullptr)
    step.view.flow->refuse(refused, {flow::Resource::key, {}, step.view.now}, {}, step.out);
}

void Proposer::reject(Batch& jobs, const Error& error, Step& step, const Selection& selected) {
  jobs.remove_if([&](Job& job) {
    if (!selected(job)) return false;
    if (job.result) job.result = std::unexpected(error);
    answer(job, step);
    return true;
  });
}

void Proposer::answer(Job& job, Step& step) {
  budget_.release(job.bytes);
  if (is_of_sweep(job.purpose)) {
    ensure(sweeps_ > 0, "a sweep ends once");
    --sweeps_;
    return;
  }
  if (job.result) return send_result(job, *std::move(job.result), step);
  Error& error = job.result.error();
  // A refusal promises that the write has no effect. But any later round may build on a stored proposal (P2c).
  if (job.proposals > 0 && error.code == ErrorCode::overloaded) error.message = "its replicas are overloaded";
  if (job.proposals > 0) error.code = ErrorCode::in_doubt;
  step.reply(job.from, wire::AtomicOutcome{job.request, std::move(error)});
}

/// Answers the batch, and turns to the queue. Any results must come from a chosen state.
void Proposer::finish(Instance& instance, Step& step) {
  std::uint64_t hold_ms = 0;
  for (Job& job : std::exchange(instance.batch, {})) {
    if (holds_key(job) && job.result && job.result->found()) hold_ms = job.operation.queue_ms;
    answer(job, step);
  }
  if (instance.admitted) instance.last_write = step.view.now - instance.admitted_at;
  instance.attempts = 0;
  instance.needs_ballot = instance.admitted = false;
  instance.reservations = {};
  if (hold_ms == 0) return begin(instance, step);
  enter(instance, Phase::held, step);
  instance.timeout = step.view.now + std::chrono::milliseconds(hold_ms);
}

/// Starts another round: at first at once, then after a random pause that lets a rival finish.
void Proposer::retry(Instance& instance, Step& step) {
  instance.reservations = {};
  if (++instance.attempts <= 2) return begin(instance, step);
  enter(instance, Phase::backoff, step);
  instance.timeout = step.view.now + with_jitter(backoff(10ms, 100ms, instance.attempts - 3), random_);
}

/// Returns the jobs to their routers, which try other replicas. Keeps those that the next round may complete.
void Proposer::give_up(Instance& instance, const Error& error, Step& step) {
  const auto stores = [](const Job& job) { return job.needs_space; };
  instance.needs_ballot = false;
  if (error.code == ErrorCode::disk_full && std::ranges::any_of(instance.batch, stores))
    reject(instance.batch, error, step, stores);
  else
    reject(instance.batch, error, step,
           [&](const Job& job) { return job.proposals == 0 || !is_transient(error.code); });
  if (instance.batch.empty()) return finish(instance, step);
  retry(instance, step);
}

void Proposer::on_peer_lost(NodeId peer, Step& step) {
  instances_.for_each([&](Instance& instance) {
    if (instance.phase != Phase::prepared && instance.round.tally.awaits(peer))
      on_refusal(instance, peer, std::nullopt, 0, step);
  });
}

bool Proposer::waits_for_backlog(const Round& round, const Step& step) {
  const Tally& tally = round.tally;
  const bool is_undecided = !round.outbid && !tally.won();
  if (step.view.flow == nullptr || round.sweep || !is_undecided) return false;
  if (planted(Bug::round_sent_twice)) return false;
  if (!tally.agreed(step.self))
    return !step.view.flow->disk().window.is_stalled(step.view.now) && tally.unasked(step.self);
  return std::ranges::all_of(tally.voters(), [&](NodeId node) {
    return tally.agreed(node) || !step.reachable(node) || step.view.flow->is_congested(node, step.view.now);
  });
}

/// No timeout takes the place of a majority's votes. Only the end of the wait for all replicas after a crash trades
/// safety for progress (advance()).
void Proposer::poll(Step& step) {
  const Instant now = step.view.now;
  const Error late{ErrorCode::timed_out, "too few replicas of the key answered in time"};
  instances_.for_each([&](Instance& instance) {
    for (auto* jobs : {&instance.batch, &instance.queue})
      reject(*jobs, late, step, [&](const Job& job) { return now >= job.deadline; });
    shed_late(instance, step);
    const Tally& tally = instance.round.tally;
    if (instance.phase == Phase::waiting) return;
    if (instance.phase == Phase::backoff || instance.phase == Phase::held) {
      if (now >= instance.timeout) begin(instance, step);
    } else if (instance.phase == Phase::prepared) {
      if (now >= instance.timeout) finish(instance, step);
    } else if (now >= instance.timeout && !instance.batch.empty() && waits_for_backlog(instance.round, step)) {
      instance.timeout = now + backlog_timeout;
    } else if (now >= instance.timeout || instance.round.ballot.epoch != step.version_of(instance.key)) {
      retry(instance, step);
    } else if (instance.phase == Phase::prepare && instance.round.awaits_all && has_waited_for_all(instance, step)) {
      instance.round.awaits_all = false;
      advance(instance, step);
    } else if (instance.phase == Phase::prepare &&
               now >= instance.since + hedge_delay(instance.round.own_read) + flow::hedge_backoff(step.view)) {
      // The others' disks are probably as busy as this node's, so an earlier hedge would add half to their load.
      for (const NodeId node : tally.voters())
        if (node != step.self && tally.awaits(node) && !tally.awaits(slow_peer_)) slow_peer_ = node;
      send_prepares(instance, true, step);
    }
  });
}

}  // namespace starling::atomic
