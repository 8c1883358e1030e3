#include "storage/reaped_items.hpp"

#include <charconv>
#include <string>

#include "causal/codec.hpp"
#include "storage/records.hpp"
#include "storage/transient_records.hpp"

namespace starling::storage {

Result<std::vector<PartitionId>> ReapedItems::load(Engine& engine) {
  const auto records = engine.load_records();
  if (!records) return std::unexpected(records.error());
  *this = {};
  std::vector<PartitionId> damaged;
  for (const auto& [name, sealed] : *records) {
    if (!name.starts_with(reaped_items_prefix)) continue;
    PartitionId partition;
    std::from_chars(name.data() + reaped_items_prefix.size(), name.data() + name.size(), partition.value);
    if (auto dots = causal::decode_version_vector(unseal_record(name, sealed).value_or(BytesView())))
      dots_[partition] = *std::move(dots);
    else
      damaged.push_back(partition);
  }
  return damaged;
}

Result<> ReapedItems::save(Engine& engine) {
  while (!unsaved_.empty()) {
    const PartitionId partition = unsaved_.extract(unsaved_.begin()).value();
    const std::string name = std::string(reaped_items_prefix) + std::to_string(partition.value);
    if (auto saved = save_sealed_record(engine, name, causal::encode(of(partition))); !saved) return saved;
  }
  return {};
}

void ReapedItems::raise(PartitionId partition, const causal::VersionVector& dots) {
  // The bound never falls. One that is too high makes a watch start again; one that is too low hides a delete.
  if (of(partition).covers(dots)) return;
  dots_[partition].join(dots);
  unsaved_.insert(partition);
}

}  // namespace starling::storage
