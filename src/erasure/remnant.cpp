#include "erasure/remnant.hpp"

#include <algorithm>

#include "atomic/batch.hpp"
#include "causal/visibility.hpp"

namespace starling::erasure {
namespace {

using enum Remnant::Kind;

/// Covers clock differences, and replicas that remove the same value at about the same time.
constexpr std::uint64_t removal_spread_ms = 60'000;

/// What a row has of a remnant.
struct Findings {
  bool has_receipt{};
  bool can_drop_receipt{};
  std::optional<std::uint64_t> hidden_hlc{};
  std::uint64_t deadline{};
  std::optional<std::uint64_t> absent_since_ms{};  ///< 0: unknown

  void add_hidden(const causal::Sibling& sibling, const Remnant& remnant) {
    if (sibling.hlc <= remnant.hidden_hlc_max) hidden_hlc = std::max(hidden_hlc.value_or(0), sibling.hlc);
  }
};

Findings examine_plain(const Remnant& remnant, const ring::Key& key, const causal::Object& row) {
  Findings found{.deadline = causal::next_expiry(row)};
  for (const causal::Sibling& sibling : row.siblings)
    if (causal::is_overwritten(row, sibling)) found.add_hidden(sibling, remnant);
  if (row.live() || !ring::holds_plain_values(key.kind)) return found;  // other keys are numbers or hashes
  found.absent_since_ms = 0;
  for (const causal::Sibling& tombstone : row.siblings)
    found.absent_since_ms = std::max(*found.absent_since_ms, tombstone.hlc >> 16);
  return found;
}

Findings examine_register(const Remnant& remnant, const causal::Object& row, std::uint64_t until_ms,
                          std::uint64_t now_ms) {
  Findings found;
  const causal::Sibling* top = atomic::top_sibling(row);
  for (const causal::Sibling& proposal : row.siblings)
    if (!proposal.tombstone && &proposal != top) found.add_hidden(proposal, remnant);
  const atomic::Register state = atomic::top_of(row).value_or({});
  const auto add_receipts = [&](const atomic::Receipts::List& list, std::uint64_t window_ms) {
    for (const atomic::Receipt& receipt : list.entries) {
      const bool is_count = receipt.reply.find_first_not_of("-0123456789") == Bytes::npos;
      const bool is_present_value = is_count && state.value && receipt.version == state.version;
      if (is_present_value || !atomic::holds_data(receipt.reply)) continue;
      const bool is_misdated = receipt.applied_ms > now_ms + removal_spread_ms;  // a write corrects that
      if (receipt.applied_ms > remnant.found_ms + removal_spread_ms && !is_misdated) continue;
      found.has_receipt = true;
      found.can_drop_receipt |= is_misdated || receipt.applied_ms + window_ms < now_ms;
    }
  };
  add_receipts(state.receipts.sessions, atomic::retry_window_ms);
  add_receipts(state.receipts.others, atomic::request_id_window_ms);
  if (std::ranges::any_of(state.queue, [&](const atomic::Waiter& waiter) { return waiter.expires <= until_ms; }))
    found.has_receipt = found.can_drop_receipt = true;
  if (state.value)
    found.deadline = state.expires;
  else if (const std::uint64_t written_ms = state.receipts.last_write_ms(); written_ms <= now_ms + removal_spread_ms)
    found.absent_since_ms = written_ms;
  else
    found.absent_since_ms = 0;
  return found;
}

}  // namespace

std::optional<Remnant> examine(Remnant remnant, const ring::Key& key, const causal::Object& outline,
                               std::uint64_t until_ms, std::uint64_t now_ms) {
  const Findings found = ring::is_register(key.kind) ? examine_register(remnant, outline, until_ms, now_ms)
                                                     : examine_plain(remnant, key, outline);
  remnant.hidden_hlc_max = found.hidden_hlc.value_or(0);
  remnant.needs_write = found.hidden_hlc || found.can_drop_receipt;
  if (found.has_receipt || found.hidden_hlc || (found.deadline != 0 && found.deadline <= until_ms)) {
    remnant.kind = found.has_receipt ? receipt : found.hidden_hlc ? hidden : expired;
    return remnant;
  }
  if (!found.absent_since_ms) return std::nullopt;
  if (remnant.kind != name) remnant.absent_ms = std::max(now_ms, *found.absent_since_ms);
  remnant.kind = name;
  return *found.absent_since_ms <= remnant.absent_ms + removal_spread_ms ? std::optional(remnant) : std::nullopt;
}

}  // namespace starling::erasure
