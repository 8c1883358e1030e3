#include "repair/marks.hpp"

#include "base/byte_order.hpp"
#include "base/hash.hpp"
#include "causal/codec.hpp"

namespace starling::repair {

std::vector<PartitionId> shared_partitions(const ring::Ring& ring, NodeId a, NodeId b) {
  std::vector<PartitionId> shared = ring.partitions_of(a);
  std::erase_if(shared, [&](PartitionId partition) { return !ring.owns(b, partition); });
  return shared;
}

Bytes mark_of(const storage::PartitionSurvey& survey, wire::RequestId salt) {
  Bytes content = causal::encode(survey.seen);
  append_little_endian(content, salt.value, 8);
  append_little_endian(content, survey.tree_built ? survey.root : 0, 8);
  content += survey.tree_built ? '\1' : '\0';
  Bytes mark;
  append_little_endian(mark, hash64(content), mark_bytes);
  return mark;
}

Bytes marks_of(const std::vector<storage::PartitionSurvey>& surveys, wire::RequestId salt) {
  Bytes marks;
  marks.reserve(surveys.size() * mark_bytes);
  for (const auto& survey : surveys) marks += mark_of(survey, salt);
  return marks;
}

}  // namespace starling::repair
