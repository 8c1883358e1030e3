#include "storage/reaped_records.hpp"

#include <charconv>
#include <string>

#include "base/byte_stream.hpp"
#include "storage/records.hpp"
#include "storage/transient_records.hpp"

namespace starling::storage {

Result<> load_reaped(Engine& engine, std::span<const ChangeTracker::Partition> partitions, ChangeTracker& tracker) {
  const auto newest = load_sealed_record(engine, reaped_record);
  if (!newest) return std::unexpected(newest.error());
  const auto records = engine.load_records();
  if (!records) return std::unexpected(records.error());
  ByteReader in(*newest);
  ChangeTracker::Saved saved{.reaped_ms = in.varint(), .is_missing = newest->empty()};
  saved.lacks_bounds = saved.reaped_ms != 0 && in.finished();
  for (const auto& [name, sealed] : *records) {
    if (!name.starts_with(reaped_dots_prefix)) continue;
    PartitionId partition;
    std::from_chars(name.data() + reaped_dots_prefix.size(), name.data() + name.size(), partition.value);
    saved.bounds.emplace(partition, decode_reaped_dots(unseal_record(name, sealed).value_or(BytesView())));
  }
  tracker.on_loaded(saved, partitions);
  return {};
}

Result<> save_reaped(Engine& engine, ChangeTracker& tracker) {
  while (const auto partition = tracker.take_unsaved_partition()) {
    const std::string name = std::string(reaped_dots_prefix) + std::to_string(partition->value);
    if (auto saved = save_sealed_record(engine, name, encode(tracker.reaped(*partition))); !saved) return saved;
  }
  if (!tracker.take_unsaved_time()) return {};
  return save_sealed_record(engine, reaped_record, encode_reaped_record(tracker.reaped_ms()));
}

}  // namespace starling::storage
