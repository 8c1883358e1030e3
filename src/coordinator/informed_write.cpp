#include "coordinator/informed_write.hpp"

#include <algorithm>

#include "base/planted.hpp"
#include "causal/codec.hpp"
#include "causal/context_token.hpp"
#include "causal/retry.hpp"
#include "causal/visibility.hpp"
#include "wire/object_bytes.hpp"

namespace starling::coordinator {
namespace {

constexpr Duration time_poll = 5ms;

/// Returns the request id whose earlier attempts the read must look for, or 0. A late attempt of an overwrite or a
/// touch would otherwise apply to the values written since.
std::uint64_t id_to_look_for(const Write& write) {
  return causal::reads_first(write.flags) && names_single_write(write.client_request) ? write.client_request : 0;
}

}  // namespace

InformedWrite::InformedWrite(Requester requester, Intent intent, port::QuorumLevel r, Write write, std::uint64_t ttl_ms)
    : requester_(requester),
      intent_(std::move(intent)),
      read_(write.key, r, id_to_look_for(write)),
      write_(std::move(write)),
      ttl_ms_(ttl_ms) {}

Progress InformedWrite::begin(Step& step) {
  const auto latest = step.view.time.latest;
  if (!latest && (ttl_ms_ != 0 || std::holds_alternative<Touch>(intent_))) {
    stage_ = Stage::awaiting_time;
    const auto can_tell = [&](const auto& member) { return member.id != step.self && step.reachable(member.id); };
    if (std::ranges::none_of(step.view.ring.members(), can_tell)) return give_up(unknown_time(), step);
    step.wake_after(time_poll);
    return Progress::waiting;
  }
  if (ttl_ms_ != 0) write_.expires = latest->unix_ms + ttl_ms_;
  stage_ = Stage::reading;
  if (std::holds_alternative<PlainPut>(intent_)) return on_read(causal::Object(), step);
  if (planted(Bug::overwrite_by_clock) && std::holds_alternative<Overwrite>(intent_)) return write_if(true, step);
  return on_read(read_.begin(step), step);
}

Progress InformedWrite::on_read(Read::Outcome outcome, Step& step) {
  if (!outcome) return read_.outdated() ? Progress::next_stage : Progress::waiting;
  if (!*outcome) return give_up(std::move(outcome->error()), step);
  // A sloppy retry may need fallback nodes, which only a put enlists. The only replica left knows the attempt itself.
  const auto list = step.view.ring.preference_list(write_.partition);
  const bool needs_put =
      write_.sloppy && std::ranges::count_if(list, [&](NodeId node) { return step.reachable(node); }) == 1;
  if (read_.found_attempt() && !needs_put && !planted(Bug::late_overwrite_applied)) {
    write_.value = causal::encode(**outcome);
    stage_ = Stage::repeat;
    return Progress::next_stage;
  }
  return std::visit([&](const auto& intent) { return decide(intent, **outcome, step); }, intent_);
}

Progress InformedWrite::decide(Deletion, const causal::Object& current, Step& step) {
  // A retried delete that finds its own tombstone replicates it again, and leaves the values written since.
  const auto is_first_attempt = [this](const causal::Sibling& stored) {
    return stored.tombstone && stored.request != 0 &&
           causal::client_id_hash(stored) == causal::client_id_hash({.request = write_.client_request});
  };
  const bool is_retry =
      write_.client_request != 0 && current.live() && std::ranges::any_of(current.siblings, is_first_attempt);
  cover(is_retry ? causal::VersionVector() : current.context, step);
  return write_if(current.live(), step);
}

Progress InformedWrite::decide(const SavedValue& saved, const causal::Object& current, Step& step) {
  if (planted(Bug::deadline_not_restored)) write_.expires = 0;
  if (saved.as_sibling) return write_if(current.find(saved.dot) == nullptr, step);
  // Covering the saved dots keeps a later join of the same state from adding each value a second time.
  causal::VersionVector replaced = current.context;
  for (const causal::Dot dot : saved.dots) replaced.advance(dot);
  cover(replaced, step);
  return write_if(live_dots(current) != saved.dots, step);
}

Progress InformedWrite::decide(Overwrite, const causal::Object& current, Step& step) {
  auto replaced = open_context(step.founders_secret, step.view.ring.policy(), write_.key.token, write_.context);
  if (!replaced) return give_up(std::move(replaced.error()), step);
  replaced->join(current.context);
  cover(*replaced, step);
  return write_if(true, step);
}

Progress InformedWrite::decide(Touch, const causal::Object& current, Step& step) {
  if (!step.view.time.latest) return Progress::next_stage;
  const std::uint64_t now = step.view.time.earliest.unix_ms;
  const auto shown = causal::visible(current, now, defaults_for(write_.key, step.view).replace);
  for (const causal::Visible& value : shown) {
    const std::uint64_t safe_until = value.deadline + expiry_grace_ms / 2;
    if (value.deadline != 0 && (write_.confirm_by == 0 || safe_until < write_.confirm_by))
      write_.confirm_by = safe_until;
  }
  write_.value = causal::touch_targets(current, now);
  write_.base = causal::encode(current);
  return write_if(!shown.empty(), step);
}

Progress InformedWrite::decide(Expiry, causal::Object& current, Step& step) {
  const bool changes =
      causal::remove_expired(current, step.view.time.ago(expiry_grace_ms), defaults_for(write_.key, step.view).replace);
  std::erase_if(current.siblings, [](const causal::Sibling& sibling) { return sibling.tombstone; });
  write_.base = causal::encode(current);
  return write_if(changes, step);
}

void InformedWrite::cover(const causal::VersionVector& replaced, const Step& step) {
  write_.context = causal::seal_context(step.signing_secret(), write_.key.token, replaced);
}

Progress InformedWrite::write_if(bool changes, Step& step) {
  if (!changes) {
    answer(requester_, {.siblings = 0, .context = std::move(write_.context)}, step.out);
    return Progress::finished;
  }
  if (write_.base.size() > wire::object_bytes_max)
    return give_up({ErrorCode::too_many_siblings,
                    "the key's siblings are too large together: read it, and write with the context of that read"},
                   step);
  stage_ = Stage::write;
  return Progress::next_stage;
}

Progress InformedWrite::give_up(Error error, Step& step) {
  refuse(requester_, std::move(error), step.out);
  return Progress::finished;
}

void InformedWrite::on_deadline(Step& step) {
  step.out.notice(port::NoticeKind::request_timed_out);
  give_up(reading() ? Error{ErrorCode::timed_out, "the values to replace could not be read in time"} : unknown_time(),
          step);
}

}  // namespace starling::coordinator
