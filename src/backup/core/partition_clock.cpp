#include "backup/core/partition_clock.hpp"

#include <algorithm>
#include <utility>

#include "base/planted.hpp"
#include "causal/codec.hpp"
#include "format/key.hpp"

namespace starling::backup {
namespace {

/// An internal key, which older programs skip. Its first letter must not be that of another kind of key.
Bytes clock_key() { return ring::join_names(ring::reserved_bucket, "row clock"); }

}  // namespace

void PartitionClock::on_read(BytesView encoded) {
  of_page_ = causal::decode_version_vector(encoded).value_or(causal::VersionVector());
  if (!std::exchange(has_read_, true) || planted(Bug::highest_clock_saved)) {
    clock_ = of_page_;
    return;
  }
  // A dot may belong to a key of any page, so the replicas of every page must have seen it.
  causal::VersionVector common;
  for (const causal::Dot last : clock_.entries())
    if (const std::uint64_t n = std::min(last.n, of_page_[last.actor]); n > 0) common.advance({last.actor, n});
  clock_ = std::move(common);
}

void PartitionClock::trim_context(Record& record) const {
  if (clock_ == of_page_ || record.states.size() != 1) return;
  auto state = causal::decode_object(record.states.front());
  const auto is_older = [this](const causal::Sibling& sibling) { return clock_.covers(sibling.dot); };
  if (!state || !std::ranges::all_of(state->siblings, is_older)) return;
  // The result is the state that the first page would have had: what the row itself stores, filled with that clock.
  state->context.drop_covered_by(of_page_);
  state->context.join(clock_);
  record.states.front() = causal::encode(*state);
}

std::optional<Record> PartitionClock::record() const {
  if (clock_.empty()) return std::nullopt;
  return Record{clock_key(), {causal::encode(clock_)}};
}

std::optional<causal::VersionVector> clock_in(const Record& record) {
  if (record.states.size() != 1 || record.key != clock_key()) return std::nullopt;
  auto clock = causal::decode_version_vector(record.states.front());
  return clock ? std::optional(*std::move(clock)) : std::nullopt;
}

}  // namespace starling::backup
