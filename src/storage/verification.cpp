#include "storage/verification.hpp"

#include <utility>

#include "base/byte_stream.hpp"
#include "storage/records.hpp"

namespace starling::storage {

Result<> Verification::load(Engine& engine) {
  const auto stored = load_sealed_record(engine, record_name);
  if (!stored) return std::unexpected(stored.error());
  // `last_stamp_` keeps counting, so a comparison from before a rolled-back batch confirms nothing.
  stamps_.clear();
  for (ByteReader in(*stored); !in.failed() && !in.finished();) invalidate({static_cast<std::uint16_t>(in.varint())});
  changed_ = false;
  return {};
}

Result<> Verification::save(Engine& engine) {
  if (!std::exchange(changed_, false)) return {};
  ByteWriter out(varint_bytes_max * stamps_.size());
  for (const auto& entry : stamps_) out.varint(entry.first.value);
  return save_sealed_record(engine, record_name, std::move(out).take());
}

std::uint64_t Verification::stamp(PartitionId partition) const {
  const auto found = stamps_.find(partition);
  return found == stamps_.end() ? 0 : found->second;
}

void Verification::invalidate(PartitionId partition) {
  changed_ |= stamps_.insert_or_assign(partition, ++last_stamp_).second;
}

void Verification::confirm(PartitionId partition, std::uint64_t compared_at) {
  if (stamp(partition) == compared_at) changed_ |= stamps_.erase(partition) != 0;
}

}  // namespace starling::storage
