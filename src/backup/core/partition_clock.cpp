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

causal::VersionVector vector_in(BytesView encoded) {
  return causal::decode_version_vector(encoded).value_or(causal::VersionVector());
}

}  // namespace

void PartitionClock::on_probe(const api::StoredSummaries& probe) {
  common_ = vector_in(probe.common);
  issued_ = vector_in(probe.issued);
}

bool PartitionClock::is_too_early(BytesView encoded) {
  constexpr int repeats_max = 3;
  return !has_read_ && !vector_in(encoded).covers(issued_) && repeats_++ < repeats_max;
}

void PartitionClock::on_read(BytesView encoded) {
  const causal::VersionVector of_page = vector_in(encoded);
  is_known_ &= !encoded.empty();
  const bool is_first = !std::exchange(has_read_, true) || planted(Bug::highest_clock_saved);
  // A dot may belong to a key of any page, so the replicas of every page must have seen it.
  clock_ = is_first ? of_page : causal::meet(clock_, of_page);
  is_exceeded_ = clock_ != of_page;
}

void PartitionClock::trim_context(Record& record) const {
  if (!is_exceeded_ || record.states.size() != 1) return;
  auto state = causal::decode_object(record.states.front());
  const auto is_older = [this](const causal::Sibling& sibling) { return common_.covers(sibling.dot); };
  if (!state || !std::ranges::all_of(state->siblings, is_older)) return;
  std::vector<causal::Dot> entries = state->context.entries();
  for (causal::Dot& last : entries)
    if (issued_[last.actor] != 0) last.n = std::min(last.n, issued_[last.actor]);
  state->context = causal::VersionVector(std::move(entries));
  record.states.front() = causal::encode(*state);
}

std::optional<Record> PartitionClock::record() const {
  if (!has_read_ || !is_known_) return std::nullopt;
  return Record{clock_key(), {causal::encode(clock_)}};
}

std::optional<causal::VersionVector> clock_in(const Record& record) {
  if (record.states.size() != 1 || record.key != clock_key()) return std::nullopt;
  auto clock = causal::decode_version_vector(record.states.front());
  return clock ? std::optional(*std::move(clock)) : std::nullopt;
}

}  // namespace starling::backup
