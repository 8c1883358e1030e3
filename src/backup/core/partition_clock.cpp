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
  const auto of_page = causal::decode_version_vector(encoded).value_or(causal::VersionVector());
  if (!std::exchange(has_read_, true) || planted(Bug::highest_clock_saved)) {
    clock_ = of_page;
    return;
  }
  // A dot may belong to a key of any page, so the replicas of every page must have seen it.
  causal::VersionVector common;
  for (const causal::Dot last : clock_.entries())
    if (const std::uint64_t n = std::min(last.n, of_page[last.actor]); n > 0) common.advance({last.actor, n});
  clock_ = std::move(common);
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
