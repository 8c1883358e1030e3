#include "atomic/operations.hpp"

#include <algorithm>
#include <charconv>
#include <string>

#include "base/byte_stream.hpp"
#include "base/hash.hpp"
#include "base/planted.hpp"

namespace starling::atomic {

namespace {

/// A deleted key is not swept at once, because locks are soon taken again.
constexpr std::uint64_t sweep_delay_ms = 5'000;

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
  return time.latest->unix_ms + *operation.ttl_ms;
}

/// Returns the receipt, or nothing if the operation leaves the register unchanged.
std::optional<Receipt> change(Register& state, const Operation& operation, const ClusterTime& time) {
  if (operation.if_version && *operation.if_version != (state.value ? state.version : 0)) return std::nullopt;
  Receipt receipt;
  switch (operation.kind) {
    case Operation::Kind::get: return std::nullopt;
    case Operation::Kind::remove:
      if (!state.value) return std::nullopt;
      state.value.reset();
      state.expires = time.earliest.unix_ms + sweep_delay_ms;
      return receipt;
    case Operation::Kind::put:
      if (!state.value || !operation.keep_ttl) state.expires = deadline_of(operation, time);
      state.value = operation.value;
      break;
    case Operation::Kind::touch:
      if (!state.value) return std::nullopt;
      state.expires = deadline_of(operation, time);
      break;
    case Operation::Kind::add: {
      const auto sum = sum_of(state.value, operation.addend);
      if (!sum) return std::nullopt;
      if (!state.value) state.expires = deadline_of(operation, time);
      state.value = std::to_string(*sum);
      receipt.counter = *sum;
    }
  }
  receipt.version = state.version = std::max(state.version + 1, operation.version_min);
  return receipt;
}

std::optional<Receipt> find_in(std::span<const Receipt> receipts, std::uint64_t fingerprint) {
  const auto found = std::ranges::find(receipts, fingerprint, &Receipt::fingerprint);
  if (found == receipts.end() || planted(Bug::receipt_ignored)) return std::nullopt;
  return *found;
}

}  // namespace

std::uint64_t fingerprint_of(const Operation& operation, Token key) {
  ByteWriter out(10 * sizeof(std::uint64_t));
  for (const std::uint64_t word : {operation.request_id, key.value, static_cast<std::uint64_t>(operation.kind),
                                   hash64(operation.value), static_cast<std::uint64_t>(operation.addend),
                                   operation.if_version.value_or(UINT64_MAX), operation.ttl_ms.value_or(UINT64_MAX),
                                   operation.expires, std::uint64_t{operation.keep_ttl}, operation.version_min})
    out.fixed64(word);
  return hash64(std::move(out).take());
}

Register initial_register(std::uint64_t round, const ClusterTime& time) {
  constexpr std::uint64_t versions_per_ms = 256;
  const std::uint64_t by_time = std::min(time.earliest.unix_ms * versions_per_ms, wire::atomic_version_min_max / 2);
  return {.version = planted(Bug::version_restarted) ? 0 : std::max(round, by_time),
          .expires = time.earliest.unix_ms + sweep_delay_ms};
}

bool expire(Register& state, const ClusterTime& time) {
  if (!state.value && time.latest)  // the clock may have been ahead at the removal
    state.expires = std::min(state.expires, time.latest->unix_ms + sweep_delay_ms);
  if (!state.value || !time.has_passed(state.expires)) return false;
  state.value.reset();
  return true;
}

std::optional<Receipt> find_receipt(const Register& state, std::uint64_t fingerprint, std::span<const Receipt> cached) {
  const auto in_row = find_in(state.receipts, fingerprint);
  return in_row || planted(Bug::receipt_not_cached) ? in_row : find_in(cached, fingerprint);
}

wire::AtomicResult apply(Register& state, const Operation& operation, std::uint64_t fingerprint,
                         std::span<const Receipt> cached, const ClusterTime& time) {
  expire(state, time);
  auto receipt = find_receipt(state, fingerprint, cached);
  if (!receipt) {
    receipt = change(state, operation, time);
    if (receipt) state.receipts.push_back({fingerprint, receipt->version, receipt->counter});
  }
  wire::AtomicResult result{.applied = receipt.has_value(), .now_ms = time.earliest.unix_ms};
  if (receipt) {
    result.version = receipt->version;
    if (operation.kind == Operation::Kind::add) result.value = std::to_string(receipt->counter);
    if (operation.kind == Operation::Kind::touch) result.value = state.value.value_or(Bytes());
  } else if (state.value) {
    result.version = state.version;
    result.value = *state.value;
  }
  if (result.found() && state.value) result.expires = state.expires;
  result.ttl_ms = time.time_left(result.expires);
  return result;
}

void retire_receipts(Register& state, std::size_t kept) {
  state.receipts.erase(state.receipts.begin(), state.receipts.begin() + static_cast<std::ptrdiff_t>(state.retiring));
  state.retiring =
      state.receipts.size() >= 2 * kept ? state.receipts.size() - kept : 0;  // in groups: each costs a record
}

}  // namespace starling::atomic
