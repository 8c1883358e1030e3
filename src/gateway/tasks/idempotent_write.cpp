#include "gateway/tasks/idempotent_write.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/ensure.hpp"
#include "base/error_table.hpp"
#include "base/planted.hpp"
#include "base/request_name.hpp"
#include "gateway/guard/guard.hpp"
#include "gateway/tasks/atomic_items.hpp"
#include "gateway/tasks/requests.hpp"

namespace starling::gateway {
namespace {

/// Times are rounded to milliseconds at several steps, and none of them may make a write seem younger.
constexpr std::uint64_t age_margin_ms = 5;

/// Returns a refusal as in doubt, unless it is about the request itself and so holds for every attempt.
Error doubted(Error error) {
  using enum ErrorCode;
  if (error.code == in_doubt || error.code == invalid || error.code == unsupported || error.code == bad_context)
    return error;
  auto message = fmt::format("this attempt failed, but another may have been applied: send it again. {} {}",
                             name_of(error.code), error.message);
  return {in_doubt, std::move(message), retry_after_ms(error)};
}

}  // namespace

Error error_before_lookup(const IdempotencyKey& key, Error error) {
  // A request id keeps its usual errors, and a client has to recognise an overload to wait for its end.
  const bool stays = key.is_request_id || error.code == ErrorCode::overloaded || error.code == ErrorCode::disk_full;
  return stays ? error : doubted(error);
}

std::uint64_t hash_for_new_writes(Task& task, const IdempotencyKey& key) {
  const bool is_one_key = task.gateway().access.policy().allows(ring::Feature::idempotency_spellings);
  return key.literal_hash == 0 || is_one_key ? key.hash : key.literal_hash;
}

IdempotentWrite::IdempotentWrite(Task& task, const IdempotencyKey& key, WriteTerms terms, const Options& options,
                                 Then<Outcome&&> done)
    : task_(task),
      key_(key),
      terms_(std::move(terms)),
      options_(options),
      done_(std::move(done)),
      began_(task.gateway().now()),
      partitions_(task.gateway().partitions()),
      record_key_(record_key_for(key.hash)),
      own_{.fingerprint = terms_.fingerprint, .attempt = task.gateway().random() | 1, .upload = terms_.upload} {}

// --- The record ---

ring::Key IdempotentWrite::record_key_for(std::uint64_t hash) const {
  const Bytes name = fmt::format("{:x}/{:x}/{:x}/{}/{}", hash, key_.is_request_id ? terms_.fingerprint : 0, terms_.part,
                                 task_.guard().user(), terms_.key.bytes);
  return idempotency_record_key(name, terms_.deletes, terms_.key.token, partitions_);
}

template <class Request>
void IdempotentWrite::send(Request request, QuorumLevel Request::*level, const Then<port::ClientReply&&>& then) {
  const auto fallback = key_.is_request_id ? small_level(task_.gateway(), terms_.key, options_) : std::nullopt;
  request.*level = level_;
  request.timeout = options_.timeout;
  if (!fallback || level_ == *fallback) return task_.send(Purpose::idempotency_record, std::move(request), then);
  const Duration timeout_max = std::chrono::milliseconds(protocol::timeout_ms.max);
  request.timeout = std::clamp<Duration>(options_.timeout.value_or(task_.gateway().timeout()) / 2, 1ms, timeout_max);
  task_.send(Purpose::idempotency_record, Request(request), [=, this](port::ClientReply&& reply) {
    const auto* failure = std::get_if<port::Failure>(&reply);
    if (failure == nullptr ||
        (failure->error.code != ErrorCode::unavailable && failure->error.code != ErrorCode::timed_out))
      return then(std::move(reply));
    level_ = *fallback;
    send(request, level, then);
  });
}

port::PutRequest IdempotentWrite::record_write(Bytes value) const {
  const auto window_ms = static_cast<std::uint64_t>(key_.window / 1ms);
  port::PutRequest put{.key = record_key_, .value = std::move(value), .context = context_, .ttl_ms = window_ms};
  // A node that has started alone does not know the cluster's time, and still takes writes with w=one.
  if (!time_.latest && level_.kind != QuorumLevel::Kind::quorum)
    put.expires = task_.gateway().wall_time().unix_ms + window_ms;
  return put;
}

void IdempotentWrite::read_records(const Then<const Records&>& then) {
  read_at_ = task_.gateway().now();
  const port::GetRequest get{.key = record_key_, .hidden = true};
  send(get, &port::GetRequest::r, [this, then](port::ClientReply&& reply) {
    if (auto* failure = std::get_if<port::Failure>(&reply)) return give_up(std::move(failure->error));
    if (partitions_ == 0) return give_up({ErrorCode::not_ready, "this node has only just joined its cluster"});
    auto& read = std::get<port::GetReply>(reply);
    context_ = std::move(read.context);
    time_ = read.time;
    Records records;
    for (const Bytes& value : read.values) {
      auto record = decode_idempotency_record(value);
      if (!record) return give_up({ErrorCode::in_doubt, "a newer release has had this write: send it to that node"});
      if (record->is_of_unapplied()) {
        if (was_overtaken_by(*record))
          return give_up({ErrorCode::in_doubt, "a later attempt of this write has been answered: send it again"});
        if (own_.first_seen_ms == 0) own_.period = record->period;  // an atomic key may have a receipt for that id
        continue;
      }
      is_retry_ |= record->attempt != own_.attempt && !planted(Bug::repeat_taken_for_first);
      records.push_back(*std::move(record));
    }
    if (answer_from(records)) return;
    // One of two such attempts may have run alone, and nothing tells which.
    const auto differs = [&](const IdempotencyRecord& one) { return one.period != records.front().period; };
    if (std::ranges::any_of(records, differs) && !planted(Bug::periods_not_compared))
      return give_up({ErrorCode::in_doubt, "two attempts of this write have raced: send it again, or read the key"});
    then(records);
  });
}

/// A repeat that is sent after the answer runs again. An attempt that was waiting in this node by then must not.
bool IdempotentWrite::was_overtaken_by(const IdempotencyRecord& unapplied) const {
  constexpr std::uint64_t retry_ms_min = 100;  // no client retries sooner, but two clocks may differ by as much
  const Gateway::Pause& pause = task_.gateway().last_pause;
  const bool has_waited =
      began_ >= pause.since && began_ <= pause.until + 1ms * retry_ms_min && pause.until != Instant();
  const auto age_ms = elapsed_ms() + static_cast<std::uint64_t>(has_waited ? (began_ - pause.since) / 1ms : 0);
  return unapplied.fingerprint == own_.fingerprint && age_ms >= retry_ms_min &&
         time_.ago(age_ms) < unapplied.first_seen_ms && !planted(Bug::overtaken_attempt_runs);
}

bool IdempotentWrite::answer_from(const Records& records) {
  const auto is_this_write = [this](const IdempotencyRecord& one) { return one.fingerprint == own_.fingerprint; };
  for (const IdempotencyRecord& record : records) {
    if (auto answer = is_this_write(record) ? decode_answer(record.answer, time_) : std::nullopt) {
      done_(*std::move(answer));
      return true;
    }
  }
  if (std::ranges::all_of(records, is_this_write)) return false;
  if (std::ranges::any_of(records, is_this_write))
    give_up({ErrorCode::in_doubt, "different writes have used this Idempotency-Key at the same time: read the key"});
  else
    done_(Conflict{.error = {ErrorCode::invalid,
                             "this Idempotency-Key was used for a write with another value, context or option, so "
                             "nothing was written: repeat that request unchanged, or give this one a new key"},
                   .key_reused = true});
  return true;
}

// --- The steps ---

void IdempotentWrite::begin(Then<> write) {
  write_ = std::move(write);
  const auto start = [this](const Records& earlier) { announce(earlier); };
  if (key_.literal_hash == 0) return read_records(start);
  // Earlier attempts may have used either hash.
  const std::uint64_t preferred = hash_for_new_writes(task_, key_);
  record_key_ = record_key_for(preferred == key_.hash ? key_.literal_hash : key_.hash);
  read_records([=, this](const Records& earlier) {
    if (!earlier.empty() || own_.period != 0) return start(earlier);
    record_key_ = record_key_for(preferred);
    read_records(start);
  });
}

void IdempotentWrite::announce(const Records& earlier) {
  if (!task_.gateway().access.policy().allows(ring::Feature::idempotency_keys)) {
    has_record_ = false;
    return key_.is_request_id ? write_() : give_up(ring::refusal_of(ring::Feature::idempotency_keys));
  }
  own_.first_seen_ms = time_.ago(elapsed_ms());
  if (!earlier.empty() || own_.period == 0) own_.period = earlier.empty() ? new_period() : earlier.front().period;
  if (!earlier.empty() && !planted(Bug::first_seen_renewed)) {
    const auto& first = *std::ranges::min_element(earlier, {}, &IdempotencyRecord::first_seen_ms);
    own_.first_seen_ms = first.first_seen_ms;
    own_.upload = first.upload;
  }
  // A retry writes too, because the record that it has read may be on a single replica.
  send(record_write(encode(own_)), &port::PutRequest::w, [this](port::ClientReply&& reply) {
    auto* failure = std::get_if<port::Failure>(&reply);
    if (failure == nullptr) return read_records([this](const Records& present) { confirm(present); });
    is_retry_ |= failure->error.code == ErrorCode::too_many_siblings;
    give_up(std::move(failure->error));
  });
}

void IdempotentWrite::confirm(const Records& present) {
  // Replicas would keep two manifests as two values.
  if (std::ranges::any_of(present, [this](const IdempotencyRecord& one) { return one.upload != own_.upload; }))
    return give_up({ErrorCode::in_doubt, "another attempt is storing this value at the same time: send it again"});
  const bool reads_plain_key = terms_.reads_first && !is_atomic_item(task_.gateway(), terms_.key);
  if (is_retry_ && (reads_plain_key || !own_.upload.empty()) && names_single_write(options().request_id))
    return repeat_or_write();
  write_();
}

void IdempotentWrite::repeat_or_write() {
  if (planted(Bug::repeat_reads_again)) return write_();
  port::PutRequest repeat = put_request(task_.gateway(), {.key = terms_.key, .tombstone = terms_.deletes}, options());
  repeat.only_repeats = true;
  task_.send(Purpose::client, std::move(repeat), [this](port::ClientReply&& reply) {
    auto* failure = std::get_if<port::Failure>(&reply);
    if (failure == nullptr) return end(std::get<port::PutReply>(std::move(reply)));
    failure->error.code == ErrorCode::not_found ? write_() : end(std::move(*failure));
  });
}

void IdempotentWrite::end(Outcome&& outcome) {
  if (!has_record_) return done_(std::move(outcome));
  ensure(!context_.empty(), "a write runs only after its record was read");
  auto* failure = std::get_if<port::Failure>(&outcome);
  if (failure != nullptr && is_retry_) failure->error = doubted(std::move(failure->error));
  const Bytes answer = encode_answer(outcome, terms_.deletes);
  const bool is_open = is_retry_ || (failure != nullptr && meaning_of(failure->error.code).may_have_happened);
  if (answer.empty() && is_open) return done_(std::move(outcome));
  // The context of a lone attempt covers only its own record, so this write leaves that of any later attempt.
  port::PutRequest put{.key = record_key_, .tombstone = true, .context = context_};
  const bool depends_on_key = failure == nullptr || failure->error.code == ErrorCode::invalid;
  if (!answer.empty())
    put = record_write(encode(IdempotencyRecord{.fingerprint = own_.fingerprint, .answer = answer}));
  else if (depends_on_key && task_.gateway().access.policy().allows(ring::Feature::unapplied_receipts))
    put = record_write(encode(IdempotencyRecord::of_unapplied(own_.fingerprint, time_.earliest.unix_ms, own_.period)));
  // If this fails, the next attempt is an ordinary retry.
  send(put, &port::PutRequest::w, [this, outcome](port::ClientReply&&) { done_(Outcome(outcome)); });
}

void IdempotentWrite::give_up(Error error) {
  if (!key_.is_request_id && error.code == ErrorCode::unavailable && small_level(task_.gateway(), terms_.key, options_))
    error.message += "; an Idempotency-Key needs a majority, whatever w is";
  done_(port::Failure{is_retry_ ? doubted(std::move(error)) : error_before_lookup(key_, std::move(error))});
}

// --- The id and the age ---

Options IdempotentWrite::options() const {
  Options options = options_;
  if (!has_record_) return options;
  // Older members know the write only by the client's own id. A register takes any id for a single write.
  const bool keeps_id = (key_.is_request_id && ring::is_register(terms_.key.kind)) ||
                        !task_.gateway().older_member(ring::Feature::derived_request_ids).empty();
  if (options.request_id == 0 || !keeps_id) {
    const std::uint64_t first_id = hash_words(record_key_.token.value, terms_.fingerprint) >> 12;
    options.request_id = single_write | (first_id + own_.period) % (std::uint64_t{1} << 52);
    // Records do not cross links, so a former home may have seen this write in another period.
    if (own_.period != 0 && task_.gateway().access.policy().sites.homes.is_shared())
      options.adjacent_ids_ms = key_.window / 1ms;
  }
  options.delay_ms += elapsed_ms();
  // Attempts without a majority can miss each other. Each runs as a retry, whose retry record makes them one in a join.
  if (key_.is_request_id && names_single_write(options.request_id) && small_level(task_.gateway(), terms_.key, options))
    options.retry_age_ms = options.retry_age_ms.value_or(0);
  // The first attempt's record may be gone, and its period is then only an estimate. So the write may have any age.
  if (own_.period != 0 && options_.retry_age_ms && 1ms * stated_age_ms() >= key_.window)
    options.delay_ms = ring::ttl_ms_max - std::min(*options_.retry_age_ms, ring::ttl_ms_max);
  if (!is_retry_) return options;
  // The core adds the two. Only the first shortens a TTL, which an estimate must not do.
  const std::uint64_t stated_ms = options.retry_age_ms.emplace(options_.retry_age_ms.value_or(0));
  options.delay_ms = std::max(stated_ms + options.delay_ms, age_ms()) - stated_ms;
  return options;
}

std::uint64_t IdempotentWrite::new_period() const {
  // A UUID as request id is never meant for another write, and its attempts may have no majority to meet at.
  if (key_.is_request_id || !task_.gateway().access.policy().allows(ring::Feature::idempotency_periods)) return 0;
  if (planted(Bug::id_outlives_window)) return 0;
  const auto window_ms = static_cast<std::uint64_t>(key_.window / 1ms);
  const std::uint64_t offset_ms = record_key_.token.value % window_ms;  // no period ends on the hour for all keys
  return 1 + (time_.ago(elapsed_ms() + stated_age_ms()) + offset_ms) / window_ms;
}

std::uint64_t IdempotentWrite::elapsed_ms() const {
  return static_cast<std::uint64_t>((task_.gateway().now() - began_) / 1ms);
}

std::uint64_t IdempotentWrite::age_ms() const {
  const auto since_read_ms = static_cast<std::uint64_t>((task_.gateway().now() - read_at_) / 1ms);
  const std::uint64_t now_ms = time_.latest.value_or(WallTime()).unix_ms + since_read_ms + age_margin_ms;
  // Without the time, or after the clocks were set back, the write may have any age.
  return time_.latest && now_ms >= own_.first_seen_ms ? now_ms - own_.first_seen_ms : ring::ttl_ms_max;
}

}  // namespace starling::gateway
