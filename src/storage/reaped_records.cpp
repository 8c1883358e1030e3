#include "storage/reaped_records.hpp"

#include <charconv>
#include <string>

#include "storage/records.hpp"
#include "storage/transient_records.hpp"

namespace starling::storage {

Result<std::vector<PartitionId>> ReapedRecords::load(Engine& engine) {
  const auto records = engine.load_records();
  if (!records) return std::unexpected(records.error());
  *this = {};
  std::vector<PartitionId> damaged;
  for (const auto& [name, sealed] : *records) {
    if (!name.starts_with(reaped_dots_prefix)) continue;
    PartitionId partition;
    std::from_chars(name.data() + reaped_dots_prefix.size(), name.data() + name.size(), partition.value);
    if (auto dots = decode_reaped_dots(unseal_record(name, sealed).value_or(BytesView())))
      dots_[partition] = *std::move(dots);
    else
      damaged.push_back(partition);
  }
  return damaged;
}

Result<> ReapedRecords::save(Engine& engine) {
  while (!unsaved_.empty()) {
    const PartitionId partition = unsaved_.extract(unsaved_.begin()).value();
    const std::string name = std::string(reaped_dots_prefix) + std::to_string(partition.value);
    if (auto saved = save_sealed_record(engine, name, encode(of(partition))); !saved) return saved;
  }
  return {};
}

void ReapedRecords::raise(PartitionId partition, const ReapedDots& dots) {
  if (dots_[partition].join(dots)) unsaved_.insert(partition);
}

}  // namespace starling::storage
