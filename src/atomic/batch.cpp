#include "atomic/batch.hpp"

#include <algorithm>
#include <functional>
#include <span>

#include "atomic/home_rules.hpp"
#include "atomic/offload.hpp"
#include "atomic/retired_receipts.hpp"
#include "base/ensure.hpp"
#include "base/hash.hpp"
#include "base/planted.hpp"
#include "redis/effect.hpp"

namespace starling::atomic {

namespace {

/// With clocks further apart, a lease could outlast its holder by as much.
constexpr std::uint64_t clock_spread_ms_max = 60'000;
/// Receipts pile up in a register of format 1 while competing proposers keep it from settling.
constexpr std::size_t retiring_receipts_max = 4096;
/// A batch starts no further program after so many steps, about 20 ms: the node does nothing else meanwhile.
constexpr std::uint64_t batch_steps_max = 2'000'000;

// The replies of programs in their receipts. Every write of a key stores all its receipts again, so only short replies
// and the newest long ones are kept whole. Of the others there is a hash.
constexpr std::size_t short_reply_bytes_max = 64;
constexpr std::size_t long_replies_bytes_max = std::size_t{16} * 1024;  ///< of one key together
constexpr const char* reply_not_kept_message = "its reply was too long to be kept for a retry";
constexpr char whole_mark = 'r';
constexpr char hash_mark = 'h';

Bytes hashed(BytesView replies) { return hash_mark + encode_varint(hash64(replies)); }

/// Returns the content of Receipt::reply for these replies, and reduces older ones to their hash as needed.
Bytes store_replies(Receipts& receipts, BytesView replies) {
  if (replies.size() > long_replies_bytes_max) return hashed(replies);
  Bytes stored = whole_mark + Bytes(replies);
  if (stored.size() <= short_reply_bytes_max) return stored;
  std::vector<Receipt*> earlier;
  for (Receipt& receipt : receipts.sessions.entries)
    if (receipt.reply.size() > short_reply_bytes_max) earlier.push_back(&receipt);
  std::ranges::sort(earlier, std::greater(), [](const Receipt* one) { return std::pair(one->applied_ms, one); });
  std::size_t bytes = replies.size();
  for (Receipt* receipt : earlier) {
    bytes += receipt->reply.size();
    if (bytes > long_replies_bytes_max) receipt->reply = hashed(BytesView(receipt->reply).substr(1));
  }
  return stored;
}

/// Returns the replies of a receipt, or nothing if it has only a hash that matches none of `known`.
std::optional<Bytes> recall_replies(const Receipt& receipt, std::span<const Bytes> known) {
  if (receipt.reply.starts_with(whole_mark)) return receipt.reply.substr(1);
  const auto found = std::ranges::find(known, receipt.reply, hashed);
  return found == known.end() ? std::nullopt : std::optional(*found);
}

const Receipt* find_receipt(const Register& state, std::uint64_t fingerprint, const Promises& promises) {
  if (planted(Bug::receipt_ignored)) return nullptr;
  const Receipt* in_row = state.receipts.find(fingerprint);
  return in_row != nullptr || planted(Bug::receipt_not_cached) ? in_row : promises.retired().find(fingerprint);
}

const Receipt* find_receipt(const Register& state, const Job& job, const BatchContext& context) {
  if (!is_write(job.operation)) return nullptr;
  const Receipt* own = find_receipt(state, job.fingerprint, context.promises);
  if (own != nullptr || job.operation.adjacent_ids_ms == 0) return own;
  for (const std::uint64_t fingerprint : job.adjacent_fingerprints) {
    const Receipt* found = state.receipts.find(fingerprint);
    if (found != nullptr && !context.view.time.has_passed(found->applied_ms + job.operation.adjacent_ids_ms))
      return found;
  }
  return nullptr;
}

/// Returns the state of a key without a row. The row of any write within the retry window would still be there.
Register absent_register(std::uint64_t round, const port::View& view) {
  Register state{.version = initial_version(round, view.time)};
  state.receipts.sessions.forgotten_ms = state.receipts.others.forgotten_ms =
      view.time.latest ? view.time.ago(retry_window_ms) : undated;
  if (!view.ring.policy().allows(ring::Feature::receipts)) state.retiring = 0;
  return state;
}

/// Returns the lowest version for a new value. If all replicas may have lost the key's last writes, their versions are
/// unknown, but lie below that of the present.
std::uint64_t version_min(const BatchContext& context) {
  const port::View& view = context.view;
  const std::uint64_t after_move = version_above_former_homes(context.key, view.ring, view.time);
  if (!view.reincarnated && view.ring.lineages().empty()) return after_move;
  return initial_version(after_move, view.time);
}

bool clocks_differ(const ClusterTime& time) {
  return time.latest->unix_ms > time.earliest.unix_ms + clock_spread_ms_max;
}

Result<> check_time(const Register& state, bool sets_deadline, const ClusterTime& time) {
  if (!time.latest && (sets_deadline || (state.value && state.expires != 0)))
    return fail(ErrorCode::not_ready, unknown_time().message);
  if (sets_deadline && clocks_differ(time))
    return fail(ErrorCode::unavailable, std::string("no time to live can be set while ") + clocks_differ_message);
  return {};
}

/// Fails unless the lack of a receipt proves that the write has not been applied.
Result<> check_unapplied(const Register& state, const Job& job, const BatchContext& context) {
  const Promises& promises = context.promises;
  const port::View& view = context.view;
  const Operation& operation = job.operation;
  std::uint64_t last_sequence = state.receipts.last_sequence(operation.session);
  if (!promises.retired().empty())
    last_sequence =
        std::max(last_sequence, promises.retired_sequence(session_fingerprint(context.key, operation.session)));
  // A session keeps only its last receipt, so that of an earlier write may have been replaced.
  if (operation.sequence < last_sequence && !planted(Bug::late_sequence_applied))
    return fail(ErrorCode::in_doubt, "its session has sent a later write since");
  if (!job.is_retry() || planted(Bug::forgotten_retry_applied)) return {};
  if (state.value && operation.if_version == state.version) return {};  // it would have changed the version
  if (!view.time.latest) return fail(ErrorCode::not_ready, unknown_time().message);
  // The forgotten times are then those of the home. The receipt of the last copy stays for the whole window.
  if (operation.kind == Operation::Kind::copy && !operation.receipts.empty() &&
      job.age_ms(view.now) < retry_window_ms / 2)
    return {};
  const Receipts::List& list = operation.session != 0 ? state.receipts.sessions : state.receipts.others;
  const auto age_of = [&](std::uint64_t date_ms) {
    return view.time.ago(corrected(date_ms, view.time, context.set_back_ms));
  };
  const std::uint64_t cached_ms =
      std::min(promises.cached_ms(), age_of(forgotten_everywhere_ms(list, state.ballot.epoch)));
  const std::uint64_t remembered_ms = std::min(std::max(age_of(list.forgotten_ms), cached_ms),
                                               std::max(age_of(state.receipts.since_ms), promises.remembered_ms()));
  // Every write of the last `remembered_ms` has its receipt in the register or at this majority.
  if (job.age_ms(view.now) < remembered_ms) return {};
  if (clocks_differ(view.time))
    return fail(ErrorCode::in_doubt, std::string("its first attempt cannot be dated while ") + clocks_differ_message);
  return fail(ErrorCode::in_doubt, forgotten_retry_message);
}

Result<> check_capacity(const Register& state, const Operation& operation, const ClusterTime& time) {
  if (overflows_queue(state, operation, time))
    return fail(ErrorCode::overloaded, "too many values wait for the key; try again");
  if (!state.retiring) return {};
  const bool exceeds_format_1 = operation.queue_ms != 0 || !operation.receipts.empty() || operation.has_program() ||
                                operation.type != ValueType::string;
  if (exceeds_format_1)
    return fail(ErrorCode::stale_ring, "a replica of the key has not learned that the upgrade is finished");
  if (state.receipts.others.entries.size() >= retiring_receipts_max)
    return fail(ErrorCode::overloaded, "several nodes compete for the key; try again");
  return {};
}

/// Applies the job's operation, or the effect of its program.
wire::AtomicResult apply(Register& state, Job& job, const Operation& effect, const BatchContext& context) {
  const port::View& view = context.view;
  const Operation& operation = job.operation;
  job.is_in_state = changes(state, effect);
  job.needs_space = job.is_in_state && !effect.removes();
  auto receipt = change(state, effect, view.time, version_min(context));
  if (!receipt) return result_of(state, operation, nullptr, view.time);
  receipt->fingerprint = job.fingerprint;
  receipt->session = state.retiring ? 0 : operation.session;
  receipt->sequence = operation.sequence;
  if (operation.has_program()) receipt->reply = store_replies(state.receipts, job.replies.back());
  // The receipt is in the same proposal as the change, so no state is chosen with only one of them.
  state.receipts.add(*receipt);
  return result_of(state, operation, &*receipt, view.time);
}

Result<redis::ProgramOutput> execute(const Register& state, const Job& job, BatchContext& context) {
  if (context.tried == &job) {
    context.tried = nullptr;
    return *std::move(context.trial);
  }
  context.scripts.refill(context.view.now);
  return redis::run_program(job.operation.value,
                            {.key = context.key.key(),
                             .value = state.value,
                             .type = state.type,
                             .expires = state.value ? state.expires : 0,
                             .time = context.view.time,
                             .default_ttl_ms = job.operation.ttl_ms.value_or(0),
                             .seed = job.fingerprint,
                             .may_write = is_write(job.operation),
                             .script_time_us = state.receipts.script_time_us(),
                             .decoded = context.decoded},
                            context.scripts);
}

/// Changes nothing. A program that demands another version has no replies.
Result<redis::ProgramOutput> evaluate(const Register& state, Job& job, BatchContext& context) {
  const Operation& operation = job.operation;
  job.changed = false;
  if (!has_version(state, operation)) return {};
  auto output = execute(state, job, context);
  job.steps = output ? output->steps : batch_steps_max;
  if (!output) return output;
  if (auto timed = check_time(state, output->needs_time, context.view.time); !timed)
    return std::unexpected(timed.error());
  ensure(is_write(operation) || !output->changed, "a query changes nothing");
  job.changed = output->changed && (output->value || state.value);
  return output;
}

Result<wire::AtomicResult> run_program(Register& state, Job& job, BatchContext& context) {
  auto output = evaluate(state, job, context);
  if (!output) return std::unexpected(std::move(output.error()));
  if (job.proposals == 0) job.replies.clear();
  if (job.changed == true && (job.replies.empty() || job.replies.back() != output->replies))
    job.replies.push_back(output->replies);
  if (job.changed == true && output->script_time_us != 0) state.receipts.set_script_time(output->script_time_us);
  wire::AtomicResult result = apply(state, job, redis::take_effect(*output), context);
  result.value = std::move(output->replies);
  return result;
}

/// A copy that may be older than the state is not applied. Its puller then reads the key again.
Result<wire::AtomicResult> run_copy(Register& state, Job& job, const BatchContext& context) {
  const port::View& view = context.view;
  if (!view.time.latest) return fail(ErrorCode::not_ready, unknown_time().message);
  if (may_be_overtaken(state, job.operation, job.age_ms(view.now), view.time)) return wire::AtomicResult{};
  return apply(state, job, job.operation, context);
}

Result<wire::AtomicResult> repeat(const Register& state, const Job& job, const Receipt& receipt,
                                  const ClusterTime& time) {
  wire::AtomicResult result = result_of(state, job.operation, &receipt, time);
  if (!job.operation.has_program()) return result;
  auto replies = recall_replies(receipt, job.replies);
  if (!replies) return fail(ErrorCode::in_doubt, reply_not_kept_message);
  result.value = *std::move(replies);
  return result;
}

/// Returns what the answer to a write that was not applied says about the key, apart from its version.
Bytes encode_found(const Operation& operation, const wire::AtomicResult& result) {
  if (operation.has_program()) return result.value;
  ByteWriter out(varint_bytes_max + 1 + result.value.size());
  out.varint(result.expires);
  out.byte(static_cast<std::uint8_t>(result.type));
  if (operation.kind != Operation::Kind::add) out.bytes(result.value);  // its refusal does not show the value
  return std::move(out).take();
}

/// An answer must end its write. If a retry is not applied, an earlier attempt may still be on its way, and find the
/// key changed. So the retry leaves a receipt all the same, which holds the answer like that of a program.
void record_unapplied(Register& state, Job& job, const wire::AtomicResult& result) {
  state.receipts.add({.fingerprint = unapplied_fingerprint(job.fingerprint),
                      .version = result.version,
                      .reply = store_replies(state.receipts, encode_found(job.operation, result)),
                      .session = job.operation.session,
                      .sequence = job.operation.sequence});
  job.is_in_state = true;  // the receipt decides later attempts, so this one can no longer be refused
}

Result<wire::AtomicResult> repeat_unapplied(const Register& state, const Job& job, const Receipt& receipt,
                                            const ClusterTime& time) {
  wire::AtomicResult result = result_of(state, job.operation, nullptr, time);
  const bool is_program = job.operation.has_program();
  if (!is_program && (result.version == receipt.version || !changes(state, job.operation))) return result;
  const auto found = recall_replies(receipt, {});
  if (!found) return fail(ErrorCode::in_doubt, reply_not_kept_message);
  ByteReader in(*found);
  if (!is_program) {
    result = {.version = receipt.version, .expires = in.varint(), .now_ms = result.now_ms};
    result.type = static_cast<ValueType>(in.byte());
    result.ttl_ms = time.time_left(result.expires);
  }
  result.value = in.rest();
  return result;
}

Result<wire::AtomicResult> run_job(Register& state, Job& job, BatchContext& context) {
  const Operation& operation = job.operation;
  const port::View& view = context.view;
  if (state.value && view.time.has_passed(state.expires) && !is_write(operation)) {  // see is_copy()
    Register shown = state;
    expire(shown, view.time, 0);
    return run_job(shown, job, context);
  }
  // At most once: a write with a receipt repeats its reply, and one without runs only after check_unapplied().
  const Receipt* earlier = find_receipt(state, job, context);
  job.is_in_state = earlier != nullptr;
  job.needs_space = job.is_in_state && !operation.removes();
  job.changed.reset();
  // Not even a receipt counts at a former home. Its proposal may be chosen only now, and never reach the new one.
  if (!home_allows(context.key, operation, view.ring)) return std::unexpected(not_home(context.key, view.ring));
  const bool sets_deadline =
      is_write(operation) && !operation.has_program() && (operation.ttl_ms > 0U || operation.queue_ms != 0);
  auto possible = check_time(state, sets_deadline, view.time);
  if (possible && earlier != nullptr) return repeat(state, job, *earlier, view.time);
  if (possible && is_write(operation))
    if (const Receipt* ended = find_receipt(state, unapplied_fingerprint(job.fingerprint), context.promises))
      return repeat_unapplied(state, job, *ended, view.time);
  if (possible && is_write(operation)) possible = check_unapplied(state, job, context);
  if (possible && is_write(operation)) possible = check_capacity(state, operation, view.time);
  if (!possible) return std::unexpected(std::move(possible.error()));
  if (operation.kind == Operation::Kind::copy) return run_copy(state, job, context);
  auto result = operation.has_program() ? run_program(state, job, context) : apply(state, job, operation, context);
  if (result && !result->applied && is_write(operation) && operation.retry_age_ms && !state.retiring &&
      !planted(Bug::unapplied_retry_not_recorded))
    record_unapplied(state, job, *result);
  return result;
}

void expire_at_home(Register& state, const BatchContext& context) {
  if (!state.value) return;
  state.has_expired = context.view.time.has_passed(state.expires) && !is_copy(context.key, context.view.ring) &&
                      expire(state, context.view.time, version_min(context)) && !state.value;
}

/// Brings the top of a row to the present, before any job runs.
void update(Register& state, Ballot ballot, const BatchContext& context) {
  const port::View& view = context.view;
  if (state.ballot.round == 0) state = absent_register(ballot.round, view);
  state.ballot = ballot;
  if (view.ring.policy().allows(ring::Feature::receipts)) state.retiring.reset();
  // A former home must not pass a lock on.
  if (!state.queue.empty() && !is_at_home(context.key, view.ring)) state.queue.clear();
  expire_at_home(state, context);
}

}  // namespace

bool is_outdated(const Register& state, const ClusterTime& time) {
  // An expiry is chosen before it is shown. Otherwise a node with a slower clock could show the value again.
  if (state.value && time.has_passed(state.expires) && !planted(Bug::expiry_not_written)) return true;
  if (!state.value && time.latest) {         // if a clock was ahead at the removal, the row would stay
    constexpr std::uint64_t skew_ms = 5000;  // a smaller error is not worth a write
    const std::uint64_t limit_ms = time.latest->unix_ms + skew_ms;
    if (state.expires > limit_ms + retry_window_ms) return true;
    if (!state.retiring && state.receipts.last_write_ms() > limit_ms) return true;
  }
  return false;
}

bool may_change(const Register& state, Batch& batch, BatchContext& context) {
  if (is_outdated(state, context.view.time) && !(state.value && is_copy(context.key, context.view.ring))) return true;
  std::uint64_t steps = 0;
  return std::ranges::any_of(batch, [&](Job& job) {
    if (!is_write(job.operation) || find_receipt(state, job, context) != nullptr) return false;
    if (job.operation.has_program() && !job.changed && steps < batch_steps_max) {
      if (auto output = evaluate(state, job, context); output && &job == &batch.front()) {
        context.tried = &job;
        context.trial = *std::move(output);
      }
    }
    steps += job.steps;
    return job.changed.value_or(changes(state, job.operation));
  });
}

void run_batch(Register& state, Ballot ballot, Batch& batch, BatchContext& context, bool is_steady) {
  const port::View& view = context.view;
  update(state, ballot, context);
  const bool sweeps = !state.value && !batch.empty() && batch.back().purpose == Purpose::sweep;
  if (state.retiring && context.promises.settled()) retire_receipts(state, sweeps ? 0 : receipts_kept);

  std::uint64_t steps = 0;
  for (Job& job : batch) {
    job.deferred = job.operation.has_program() && steps >= batch_steps_max;
    if (job.deferred) continue;
    const std::uint64_t version_before = state.version;
    job.result = run_job(state, job, context);
    steps += job.steps;
    expire_at_home(state, context);
    ensure(state.version >= version_before || job.operation.kind == Operation::Kind::copy,
           "a key's version only grows at its home");
  }
  const std::uint64_t now_ms = view.time.earliest.unix_ms;
  date_receipts(state.receipts, view.time, context.set_back_ms);
  // After a jump of the clock, a receipt's date does not prove that its window has ended.
  const bool erases = std::ranges::contains(batch, Purpose::erasure, &Job::purpose);
  if (!state.retiring) trim_receipts(state.receipts, is_steady ? now_ms : 0, erases ? 0 : receipts_kept);
  if (erases) drop_expired_waiters(state, view.time);
  // The row of an absent key outlasts the retry window of its last write, as absent_register() assumes.
  if (!state.value) state.expires = std::min(state.receipts.last_write_ms(), now_ms) + retry_window_ms;
}

bool read_batch(Register state, Batch& batch, BatchContext& context) {
  run_batch(state, state.ballot, batch, context, false);
  return std::ranges::none_of(batch, [](const Job& job) { return !job.deferred && job.changed == true; });
}

Result<wire::AtomicResult> read_one(Register& state, Job& job, BatchContext& context) {
  ensure(!is_write(job.operation), "a write needs the receipts of a majority");
  update(state, state.ballot, context);
  return run_job(state, job, context);
}

bool holds_data(BytesView reply) {
  constexpr std::size_t status_bytes_max = 5;  // "+OK\r\n", a null, or a count below 100
  if (!reply.starts_with(whole_mark)) return !reply.empty() && !reply.starts_with(hash_mark);
  ByteReader in(reply.substr(1));
  while (!in.finished() && !in.failed()) {
    const BytesView one = in.sized_bytes();
    in.require(one.size() <= status_bytes_max && one.ends_with("\r\n"));
  }
  return in.failed();
}

bool may_be_swept(const Register& state, const ClusterTime& time) {
  return !state.value && (state.retiring || time.has_passed(state.expires) || planted(Bug::swept_within_window));
}

}  // namespace starling::atomic
