#include "coordinator/informed_write.hpp"

#include <algorithm>

#include "base/ensure.hpp"
#include "base/planted.hpp"
#include "causal/attempts.hpp"
#include "causal/codec.hpp"
#include "causal/context_token.hpp"
#include "causal/retry.hpp"
#include "causal/retry_record.hpp"
#include "causal/visibility.hpp"
#include "coordinator/contexts.hpp"
#include "coordinator/hybrid_clock.hpp"
#include "coordinator/levels.hpp"
#include "coordinator/retries.hpp"
#include "wire/object_bytes.hpp"

namespace starling::coordinator {
namespace {

/// A client may have retried an attempt that is so old.
constexpr std::uint64_t late_ms = 500;
/// First attempts add no retry record to a key that has this many.
constexpr std::size_t optional_records_max = 64;

Error siblings_too_large() {
  return {ErrorCode::too_many_siblings,
          "the key's siblings are too large together: read it, and write with the context of that read"};
}

/// Returns the request id whose earlier attempts the read must look for, or 0. Any attempt of an overwrite, a
/// touch or a delete without a context may be late, and would then apply to the values written since.
std::uint64_t id_to_look_for(const Intent& intent, const Write& write) {
  const bool acts_on_read = causal::reads_first(write.flags) || std::holds_alternative<Deletion>(intent);
  return acts_on_read || write.retry_age_ms ? single_use_id(write) : 0;
}

}  // namespace

InformedWrite::InformedWrite(Requester requester, Intent intent, port::QuorumLevel r, Write write, std::uint64_t ttl_ms)
    : requester_(requester),
      intent_(std::move(intent)),
      write_id_(id_to_look_for(intent_, write)),
      read_(write.key, r, write_id_, write.retry_age_ms.has_value()),
      write_(std::move(write)),
      ttl_ms_(ttl_ms) {
  if (std::holds_alternative<Overwrite>(intent_) || std::holds_alternative<Deletion>(intent_)) read_.omit_values();
}

Progress InformedWrite::begin(Step& step) {
  ensure(!is_decided(), "a decided write does not read again");
  if (!began_) began_ = step.view.now;
  const auto latest = step.view.time.latest;
  if (!latest && (ttl_ms_ != 0 || std::holds_alternative<Touch>(intent_))) {
    stage_ = Stage::awaiting_time;
    const auto can_tell = [&](const auto& member) { return member.id != step.self && step.reachable(member.id); };
    if (std::ranges::none_of(step.view.ring.members(), can_tell)) return give_up(unknown_time(), step);
    step.wake_after(time_poll);
    return Progress::waiting;
  }
  if (ttl_ms_ != 0) write_.expires = latest->unix_ms - std::min(latest->unix_ms, write_.ttl_used_ms) + ttl_ms_;
  stage_ = Stage::reading;
  if (std::holds_alternative<PlainPut>(intent_) && write_id_ == 0) return on_read(causal::Object(), step);
  if (planted(Bug::overwrite_by_clock) && std::holds_alternative<Overwrite>(intent_)) return write_if(true, step);
  return on_read(read_.begin(step), step);
}

Progress InformedWrite::on_read(Read::Outcome outcome, Step& step) {
  if (!outcome) return read_.outdated() ? Progress::next_stage : Progress::waiting;
  // A refusal says that the write has no effect. Once a read has left that open, a failure is in doubt.
  if (!*outcome && witnesses_needed_ != 0) return doubt(step);
  if (!*outcome) return give_up(std::move(outcome->error()), step);
  // A write takes effect once. Deciding it again could replace values that were written after its first attempt.
  if (read_.found_attempt() && !planted(Bug::late_overwrite_applied)) return repeat(**outcome, step);
  if (write_id_ != 0) {
    if (const auto progress = check_attempt(**outcome, step)) return *progress;
    write_.recorded |= write_.retry_age_ms.has_value();
  }
  return std::visit([&](const auto& intent) { return decide(intent, **outcome, step); }, intent_);
}

Progress InformedWrite::repeat(causal::Object& current, Step& step) {
  // A plain put that is still stored finds its dot in `base`, and is answered with a context as usual.
  const bool is_stored_put = std::holds_alternative<PlainPut>(intent_) && causal::has_attempt(current, write_id_);
  if (is_stored_put || can_record_retry(write_.partition, step.view, step.self)) {
    write_.recorded = true;
    write_.base = causal::encode_compact(current);
    write_.repeat = !is_stored_put;
    write_.tombstone |= causal::has_found_nothing(current, write_id_) || read_.attempt_found_nothing();
    if (write_.repeat) {
      write_.client_request = write_id_;
      write_.value.clear();
    }
    return write_if(true, step);
  }
  // A sloppy retry may need fallback nodes, which only a put enlists. The only replica left knows the attempt itself.
  const auto list = step.view.ring.preference_list(write_.partition);
  const bool needs_put =
      write_.sloppy && std::ranges::count_if(list, [&](NodeId node) { return step.reachable(node); }) == 1;
  if (needs_put) return std::visit([&](const auto& intent) { return decide(intent, current, step); }, intent_);
  return join(current, step);
}

Progress InformedWrite::join(const causal::Object& state, Step& step) {
  write_.value = causal::encode_compact(state);
  if (write_.value.size() > wire::object_bytes_max)
    return read_.found_attempt() ? doubt(step) : give_up(siblings_too_large(), step);
  stage_ = Stage::join;
  return Progress::next_stage;
}

std::optional<Progress> InformedWrite::check_attempt(const causal::Object& current, Step& step) {
  ensure(write_id_ != 0 && began_, "an attempt is judged by its id and its age");
  if (witnesses_needed_ == 0) witnesses_needed_ = read_.needed();
  const auto waited_ms = static_cast<std::uint64_t>((step.view.now - *began_) / 1ms);
  const std::uint64_t age_ms = write_.retry_age_ms.value_or(0) + write_.delay_ms;
  const bool may_miss_earlier = write_.retry_age_ms && !planted(Bug::forgotten_write_repeated) &&
                                !would_remember(read_.witnesses(), witnesses_needed_, current, age_ms + waited_ms);
  const bool may_miss_later = write_.delay_ms + waited_ms >= late_ms && !std::holds_alternative<PlainPut>(intent_) &&
                              !meets_every_attempt(write_, read_.needed(), step.view);
  if (!may_miss_earlier && !may_miss_later) return std::nullopt;

  auto seen = open_context(write_.key.token, write_.context, step);
  if (!seen) return give_up(std::move(seen.error()), step);
  // An attempt that the read has missed matters only if the key was written since.
  if (is_unchanged(current, write_, age_ms, *seen, read_.reaped_ms())) return std::nullopt;
  // One more replica may know the attempt, or remember long enough. `witnesses_needed_` stays as it was.
  if (replicas_up(write_, step.view, step.self) > read_.needed()) {
    step.out.notice(port::NoticeKind::read_widened);
    read_ = Read(write_.key, {port::QuorumLevel::Kind::number, read_.needed() + 1}, write_id_, true);
    return Progress::next_stage;
  }
  return doubt(step);
}

Progress InformedWrite::doubt(Step& step) {
  leave_in_doubt(requester_, unverifiable_attempt_message, {}, step.out);
  return Progress::finished;
}

Progress InformedWrite::decide(Deletion, const causal::Object& current, Step& step) {
  // A retried delete that finds its own tombstone replicates it again, and leaves the values written since.
  const auto is_first_attempt = [this](const causal::Sibling& stored) {
    return stored.tombstone && stored.request != 0 &&
           causal::client_id_hash(stored) == causal::client_id_hash({.request = write_.client_request});
  };
  const bool is_retry =
      write_.client_request != 0 && current.live() && std::ranges::any_of(current.siblings, is_first_attempt);
  if (is_retry)
    cover({}, {}, step);
  else
    cover(current, {}, step);
  // Nothing else would show a later attempt that this one has run: its tombstone is soon reaped, if there is one.
  write_.recorded |= write_id_ != 0 && causal::count_retry_records(current) < optional_records_max;
  write_.repeat = !current.live() && write_.recorded && can_record_retry(write_.partition, step.view, step.self);
  // Without a write, the answer may only rest on as many replicas without a value as the write would have needed.
  const auto needed = resolve(write_.w, {}, step.view.ring.preference_list(write_.partition).size());
  const bool is_absent = !current.live() && read_.unanimous() && needed && read_.needed() >= *needed;
  return write_if(!is_absent || write_.repeat, step);
}

Progress InformedWrite::decide(const SavedValue& saved, const causal::Object& current, Step& step) {
  if (planted(Bug::deadline_not_restored)) write_.expires = 0;
  if (saved.as_sibling) return write_if(current.find(saved.dot) == nullptr, step);
  // Covering the saved dots keeps a later join of the same state from adding each value a second time.
  causal::VersionVector replaced;
  for (const causal::Dot dot : saved.dots) replaced.advance(dot);
  cover(current, std::move(replaced), step);
  return write_if(live_dots(current) != saved.dots, step);
}

Progress InformedWrite::decide(const SavedState& saved, const causal::Object& current, Step& step) {
  const auto is_replaced = [&](const causal::Sibling& sibling) {
    return current.context.covers(sibling.dot) && current.find(sibling.dot) == nullptr;
  };
  if (std::ranges::all_of(saved.state.siblings, is_replaced)) {
    step.out.answer(std::get<port::ClientToken>(requester_), port::PutReply{});
    return Progress::finished;
  }
  // Watches, links and the feed find changes by their dots, so a state that only removes values gets a tombstone.
  const auto is_new = [&](const causal::Sibling& one) { return !current.context.covers(one.dot); };
  const auto goes = [&](causal::Dot dot) { return saved.state.context.covers(dot) && !saved.state.find(dot); };
  if (ring::holds_plain_values(write_.key.kind) && std::ranges::none_of(saved.state.siblings, is_new) &&
      std::ranges::any_of(causal::live_dots(current), goes)) {
    write_.tombstone = true;
    write_.hlc = HybridClock::bounded(0, step.view.time);
    write_.base = causal::encode_compact(causal::join(current, saved.state));
    return write_if(true, step);
  }
  // A replica that lags must get the replacements too, or it would be left with neither.
  return join(std::ranges::any_of(saved.state.siblings, is_replaced) ? causal::join(current, saved.state) : saved.state,
              step);
}

Progress InformedWrite::decide(Overwrite, const causal::Object& current, Step& step) {
  auto replaced = open_context(write_.key.token, write_.context, step);
  if (!replaced) return give_up(std::move(replaced.error()), step);
  cover(current, *std::move(replaced), step);
  return write_if(true, step);
}

Progress InformedWrite::decide(Touch, const causal::Object& current, Step& step) {
  if (!step.view.time.latest) return Progress::next_stage;
  const std::uint64_t now = step.view.time.earliest.unix_ms;
  const auto shown = causal::visible(current, now, defaults_for(write_.key, step.view).replace);
  // A value may be removed once its grace has ended, so a touch counts only if it is confirmed well before.
  for (const causal::Visible& value : shown) {
    const std::uint64_t safe_until = value.deadline + expiry_grace_ms / 2;
    if (value.deadline != 0 && (write_.confirm_by == 0 || safe_until < write_.confirm_by))
      write_.confirm_by = safe_until;
  }
  write_.value = causal::touch_targets(current, now);
  write_.base = causal::encode_compact(current);
  // A retry that finds nothing still leaves its record, and is answered like a delete.
  if (shown.empty() && write_.recorded && can_record_retry(write_.partition, step.view, step.self))
    write_.repeat = write_.tombstone = true;
  return write_if(!shown.empty() || write_.repeat, step);
}

Progress InformedWrite::decide(Expiry expiry, causal::Object& current, Step& step) {
  const auto due = [&](const causal::Sibling& value) {
    return std::min({step.view.time.ago(expiry_grace_ms), expiry.deadline_max,
                     expiry.bound(step.view, write_.key, &current, &value)});
  };
  return keep_only(current, causal::remove_expired(current, due, defaults_for(write_.key, step.view).replace), step);
}

Progress InformedWrite::decide(Erasure, causal::Object& current, Step& step) {
  return keep_only(current, causal::remove_overwritten(current), step);
}

Progress InformedWrite::keep_only(causal::Object& remaining, bool changes, Step& step) {
  std::erase_if(remaining.siblings, [](const causal::Sibling& sibling) { return sibling.tombstone; });
  write_.base = causal::encode_compact(remaining);
  return write_if(changes, step);
}

Progress InformedWrite::decide(RepeatOnly, const causal::Object&, Step& step) {
  ensure(write_id_ != 0, "only a retry with a single-use id can be repeated");
  if (read_.found_attempt()) return doubt(step);  // repeat() could not replicate it
  return give_up({ErrorCode::not_found, "no attempt of the write has been applied"}, step);
}

void InformedWrite::cover(const causal::Object& read, causal::VersionVector further, const Step& step) {
  further.join(read.context);
  const causal::WriteIds ids = names_replaced(step) ? causal::value_ids(read) : causal::WriteIds();
  write_.context = causal::seal_context(step.signing_secret(), write_.key.token, further, ids);
}

Progress InformedWrite::write_if(bool changes, Step& step) {
  if (!changes) {
    answer(requester_, {.siblings = 0, .context = std::move(write_.context)}, step.out);
    return Progress::finished;
  }
  if (write_.base.size() > wire::object_bytes_max) return give_up(siblings_too_large(), step);
  stage_ = Stage::write;
  return Progress::next_stage;
}

Progress InformedWrite::give_up(Error error, Step& step) {
  refuse(requester_, std::move(error), step.out);
  return Progress::finished;
}

void InformedWrite::on_deadline(Step& step) {
  step.out.notice(port::NoticeKind::request_timed_out);
  if (witnesses_needed_ != 0 && reading()) return void(doubt(step));
  give_up(reading() ? Error{ErrorCode::timed_out, "the values to replace could not be read in time"} : unknown_time(),
          step);
}

}  // namespace starling::coordinator
