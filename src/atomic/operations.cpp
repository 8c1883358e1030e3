#include "atomic/operations.hpp"

#include <algorithm>
#include <charconv>
#include <string>

#include "base/ensure.hpp"
#include "base/hash.hpp"
#include "base/planted.hpp"

namespace starling::atomic {

namespace {

constexpr std::size_t queue_max = 1024;
/// Four times the longest pause between the attempts of a 0.4.0 lock.
constexpr std::uint64_t poller_place_ms = 1000;

/// Returns nothing if the value is not a counter in canonical form, or if the sum overflows.
std::optional<std::int64_t> sum_of(const std::optional<Bytes>& value, std::int64_t addend) {
  if (!value) return addend;
  std::int64_t counter = 0;
  std::from_chars(value->data(), value->data() + value->size(), counter);
  if (std::to_string(counter) != *value || __builtin_add_overflow(counter, addend, &counter)) return std::nullopt;
  return counter;
}

std::uint64_t deadline_of(const Operation& operation, const ClusterTime& time) {
  if (operation.expires != 0 || operation.ttl_ms.value_or(0) == 0) return operation.expires;
  ensure(time.latest.has_value(), "a time to live needs the cluster's time");
  // Deadlines are set by the latest time and pass by the earliest, so no value expires early.
  return time.latest->unix_ms + *operation.ttl_ms;
}

bool applies(const Register& state, const Operation& operation) {
  if (!has_version(state, operation)) return false;
  if (state.type != ValueType::string && (operation.if_value || operation.kind == Operation::Kind::add)) return false;
  switch (operation.kind) {
    case Operation::Kind::get:
    case Operation::Kind::program:
    case Operation::Kind::query:
    case Operation::Kind::prepare: return false;
    case Operation::Kind::put:
    case Operation::Kind::copy: return true;
    case Operation::Kind::remove: return operation.if_value ? state.value == operation.value : state.value.has_value();
    case Operation::Kind::touch: return state.value.has_value();
    case Operation::Kind::add: return sum_of(state.value, operation.addend).has_value();
  }
  return false;
}

/// Returns for how long the put takes a place in the queue, or 0.
///
/// The locks of 0.4.0 poll with a put if absent, and use no session. They would never find a key absent that passes
/// from waiter to waiter, so they get a place beside these. They recognise their value once it is the key's.
std::uint64_t place_ms(const Register& state, const Operation& operation) {
  const bool polls = operation.if_version == 0U && operation.ttl_ms > 0U && operation.session == 0 &&
                     operation.value.size() <= wire::atomic_queued_bytes_max;
  return operation.queue_ms == 0 && polls && !state.queue.empty() ? poller_place_ms : operation.queue_ms;
}

bool waits(const Register& state, const Operation& operation) {
  return operation.kind == Operation::Kind::put && place_ms(state, operation) != 0 && state.value &&
         state.value != operation.value;
}

/// A withdrawal may overtake the put that it is to undo. It therefore ends the earlier writes of its session even if it
/// finds nothing to remove.
bool fences_session(const Register& state, const Operation& operation) {
  return operation.kind == Operation::Kind::remove && operation.if_value && operation.sequence > 1 && !state.retiring &&
         state.receipts.last_sequence(operation.session) < operation.sequence;
}

bool withdraws(const Register& state, const Operation& operation) {
  return operation.kind == Operation::Kind::remove && operation.if_value &&
         std::ranges::count(state.queue, operation.value, &Waiter::value) > 0;
}

/// Adds the value to the queue, or renews its place.
void enqueue(Register& state, const Operation& operation, const ClusterTime& time) {
  ensure(time.latest.has_value(), "a place in the queue needs the cluster's time");
  const std::uint64_t expires = time.latest->unix_ms + place_ms(state, operation);
  auto place = std::ranges::find(state.queue, operation.value, &Waiter::value);
  if (place == state.queue.end()) {
    drop_expired_waiters(state, time);
    place = state.queue.insert(state.queue.end(), {operation.value});
  }
  place->expires = expires;
}

/// The first waiter takes the value's place in the same step, so that no other client finds the key absent.
void remove_value(Register& state, const ClusterTime& time, std::uint64_t version_min) {
  ensure(state.value.has_value(), "only a key that exists passes to a waiter");
  state.value.reset();
  state.type = {};
  drop_expired_waiters(state, time);
  if (planted(Bug::queue_ignored)) state.queue.clear();
  if (state.queue.empty()) return;
  state.value = std::move(state.queue.front().value);
  state.expires = state.queue.front().expires;
  state.version = std::max(state.version + 1, version_min);
  state.queue.erase(state.queue.begin());
}

/// Gives the register its home's state. The receipt dates the copy, also of a key that was absent already.
Receipt store_copy(Register& state, const Operation& copy) {
  ensure(state.queue.empty(), "values wait only at their home");
  // A write that is retried here after a promotion must find its receipt, and a discarded write must not.
  if (auto receipts = format::decode_receipts(copy.receipts); receipts && !planted(Bug::receipts_not_copied)) {
    state.receipts.sessions = state.receipts.others = {};
    state.receipts.merge(*std::move(receipts));
  }
  if (copy.removes()) {
    state.value.reset();
    state.type = {};
    return {};
  }
  state.value = copy.value;
  state.type = copy.type;
  state.expires = copy.expires;
  state.version = copy.version_min;
  return {.version = state.version};
}

}  // namespace

std::uint64_t fingerprint_of(const Operation& operation, Token key) {
  return hash_words(operation.request_id, key.value, static_cast<std::uint64_t>(operation.kind),
                    hash64(operation.value), static_cast<std::uint64_t>(operation.addend),
                    operation.if_version.value_or(UINT64_MAX), operation.ttl_ms.value_or(UINT64_MAX), operation.expires,
                    std::uint64_t{operation.keep_ttl}, operation.version_min);
}

std::uint64_t initial_version(std::uint64_t round, const ClusterTime& time) {
  return planted(Bug::version_restarted) ? 0 : std::max(round, wire::atomic_version_at(time.earliest.unix_ms));
}

bool expire(Register& state, const ClusterTime& time, std::uint64_t version_min) {
  if (!state.value || !time.has_passed(state.expires)) return false;
  remove_value(state, time, version_min);
  return true;
}

void drop_expired_waiters(Register& state, const ClusterTime& time) {
  std::erase_if(state.queue, [&](const Waiter& waiter) { return time.has_passed(waiter.expires); });
}

bool has_version(const Register& state, const Operation& operation) {
  return !operation.if_version || *operation.if_version == (state.value ? state.version : 0);
}

bool changes(const Register& state, const Operation& operation) {
  return applies(state, operation) || waits(state, operation) || withdraws(state, operation) ||
         fences_session(state, operation);
}

bool overflows_queue(const Register& state, const Operation& operation, const ClusterTime& time) {
  const auto is_rival = [&](const Waiter& one) {
    return one.value != operation.value && !time.has_passed(one.expires);
  };
  return waits(state, operation) && state.queue.size() >= queue_max && std::ranges::all_of(state.queue, is_rival);
}

std::optional<Receipt> change(Register& state, const Operation& operation, const ClusterTime& time,
                              std::uint64_t version_min) {
  if (operation.kind == Operation::Kind::copy) return store_copy(state, operation);
  if (withdraws(state, operation)) state.queue.erase(std::ranges::find(state.queue, operation.value, &Waiter::value));
  if (!applies(state, operation)) {
    if (waits(state, operation)) enqueue(state, operation, time);
    // No write has the fingerprint 0, so a retry of the withdrawal is not answered as applied.
    if (fences_session(state, operation))
      state.receipts.add({.session = operation.session, .sequence = operation.sequence});
    return std::nullopt;
  }
  Receipt receipt;
  if (operation.kind == Operation::Kind::remove) {
    remove_value(state, time, version_min);
    return receipt;
  }
  const bool keeps_deadline = state.value && (operation.keep_ttl || operation.kind == Operation::Kind::add);
  if (!keeps_deadline) state.expires = deadline_of(operation, time);
  if (operation.kind == Operation::Kind::put) {
    state.value = operation.value;
    state.type = operation.type;
  }
  if (operation.kind == Operation::Kind::add)
    state.value = receipt.reply = std::to_string(sum_of(state.value, operation.addend).value());
  if (!operation.receipts.empty() && !planted(Bug::receipts_not_restored))
    state.receipts.merge(format::decode_receipts(operation.receipts).value_or(Receipts{}));
  // A version never returns, so `if_version` cannot match a later value.
  receipt.version = state.version = std::max({state.version + 1, version_min, operation.version_min});
  return receipt;
}

wire::AtomicResult result_of(const Register& state, const Operation& operation, const Receipt* receipt,
                             const ClusterTime& time) {
  wire::AtomicResult result{.applied = receipt != nullptr, .now_ms = time.earliest.unix_ms};
  if (receipt != nullptr) {
    result.version = receipt->version;
    if (operation.kind == Operation::Kind::add) result.value = receipt->reply;
    if (operation.kind == Operation::Kind::touch) result.value = state.value.value_or(Bytes());
  } else if (state.value) {
    result.version = state.version;
    if (!operation.has_program() && operation.kind != Operation::Kind::prepare) result.value = *state.value;
  }
  if (result.found() && state.value) {
    result.expires = state.expires;
    result.type = state.type;
  }
  // A key without a row has a made-up version, and no receipts.
  if (operation.kind == Operation::Kind::query && (state.value || !state.receipts.empty()))
    result.stamp = 2 * state.version + (state.value ? 1 : 0);
  result.ttl_ms = time.time_left(result.expires);
  if (operation.wants_receipts) result.receipts = encode(state.receipts);
  return result;
}

}  // namespace starling::atomic
