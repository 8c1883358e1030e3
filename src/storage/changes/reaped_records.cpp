#include "storage/changes/reaped_records.hpp"

#include <charconv>
#include <string>
#include <utility>

#include "base/byte_stream.hpp"
#include "base/ensure.hpp"
#include "storage/records.hpp"
#include "storage/transient_records.hpp"

namespace starling::storage {

Result<ReapedRecords::Gaps> ReapedRecords::load(Engine& engine) {
  const auto newest = load_sealed_record(engine, reaped_record);
  if (!newest) return std::unexpected(newest.error());
  const auto records = engine.load_records();
  if (!records) return std::unexpected(records.error());
  *this = {};
  ByteReader in(*newest);
  newest_ms_ = in.varint();
  Gaps gaps{.reaped_by_older_release = newest_ms_ != 0 && in.finished(), .has_no_record = newest->empty()};
  if (!gaps.reaped_by_older_release && !gaps.has_no_record) saved_newest_ms_ = newest_ms_;
  for (const auto& [name, sealed] : *records) {
    if (!name.starts_with(reaped_dots_prefix)) continue;
    PartitionId partition;
    std::from_chars(name.data() + reaped_dots_prefix.size(), name.data() + name.size(), partition.value);
    if (auto dots = decode_reaped_dots(unseal_record(name, sealed).value_or(BytesView())))
      dots_[partition] = *std::move(dots);
    else
      gaps.damaged.push_back(partition);
  }
  return gaps;
}

Result<> ReapedRecords::save(Engine& engine) {
  while (!unsaved_.empty()) {
    auto entry = unsaved_.extract(unsaved_.begin());
    const PartitionId partition = entry.key();
    ensure(of(partition).covers(entry.mapped()), "no bound falls");
    const std::string name = std::string(reaped_dots_prefix) + std::to_string(partition.value);
    if (auto saved = save_sealed_record(engine, name, encode(of(partition))); !saved) return saved;
  }
  if (std::exchange(saved_newest_ms_, newest_ms_) == newest_ms_) return {};
  return save_sealed_record(engine, reaped_record, encode_reaped_record(newest_ms_));
}

const ReapedDots& ReapedRecords::of(PartitionId partition) const {
  static const ReapedDots none;
  const auto found = dots_.find(partition);
  return found != dots_.end() ? found->second : none;
}

void ReapedRecords::raise(PartitionId partition, const ReapedDots& dots) {
  ReapedDots& bounds = dots_[partition];
  if (bounds.covers(dots)) return;
  unsaved_.try_emplace(partition, bounds);
  bounds.join(dots);
}

}  // namespace starling::storage
