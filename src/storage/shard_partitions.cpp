#include <algorithm>
#include <utility>

#include "storage/bucket_index.hpp"
#include "storage/shard.hpp"

/// Whole partitions: which there are, how much they hold, and how one goes.
namespace starling::storage {

namespace {

/// Others wait for the answer, and large rows take long: their pages are followed one by one.
constexpr std::size_t erased_bytes_max = 1U << 20;

}  // namespace

bool Shard::is_going(PartitionId partition) const {
  return partition.value < slots_.size() && slots_[partition.value].going;
}

Result<> Shard::may_be_used(PartitionId partition) const {
  if (!is_going(partition)) return {};
  return fail(ErrorCode::not_ready, "this replica is still deleting its former copy of the partition");
}

Shard::Outcome<Answer> Shard::execute(const ListPartitions&) {
  ListPartitionsAnswer answer;
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    const PartitionId partition{static_cast<std::uint16_t>(i)};
    if (slots_[i].is_kept()) answer.partitions.push_back(partition);
    if (slots_[i].going) answer.going.push_back(partition);
  }
  return answer;
}

Shard::Outcome<Answer> Shard::execute(const Measure&) {
  return MeasureAnswer{.partitions = static_cast<std::uint64_t>(std::ranges::count_if(slots_, &Slot::is_kept)),
                       .bytes = engine_->stats().stored_bytes};
}

Shard::Outcome<Answer> Shard::execute(const MeasureBuckets& measure) {
  const auto buckets = engine_->buckets();
  if (!buckets) return std::unexpected(buckets.error());
  return MeasureBucketsAnswer{(*buckets)->sizes(measure.excluded)};
}

std::vector<CollectionSize> Shard::largest_collections() const {
  const auto buckets = engine_->buckets();
  return buckets ? (*buckets)->collections().largest() : std::vector<CollectionSize>();
}

/// Rows that are gone while `seen` still covers them would count as deleted, so `seen` goes with the first of them.
Shard::Outcome<Answer> Shard::execute(const DropPartition& drop) {
  if (drop.rows_max == 0) return Result<Answer>(fail(ErrorCode::invalid, "at least one row is erased at a time"));
  std::uint32_t rows = 0;
  std::size_t bytes = 0;
  bool more = false;
  Token last = drop.first;
  const auto take = [&](Token token, BytesView, BytesView row) {
    more = rows == drop.rows_max || bytes >= erased_bytes_max;
    if (more) return Engine::Visit::stop;
    ++rows;
    bytes += row.size();
    last = token;
    digests_.keep(token, 0);
    return Engine::Visit::go_on;
  };
  Result<> erased;
  if (engine_->has_summaries())
    engine_->scan_summaries(drop.first, drop.last, [&](Token token, const auto&...) { return take(token, {}, {}); });
  else
    erased = engine_->scan({.bytes = {}, .token = drop.first}, drop.last, take);
  if (erased && rows > 0) erased = engine_->erase_range(drop.first, last);  // which reads before it erases
  stop_deferring();
  if (!erased) return std::unexpected(std::move(erased.error()));
  touch(drop.partition);
  Slot& slot = this->slot(drop.partition);
  ++slot.life;
  slot.gained_ms = replaced_.now_ms();
  slot.state = {};
  slot.index.reset();
  slot.recent = {};
  slot.unstripped = {};
  slot.offers = {};
  changes_.on_partition_reset(drop.partition);
  slot.damaged = false;
  verification_.confirm(drop.partition, verification_.stamp(drop.partition));
  slot.going = more;
  return DropPartitionAnswer{more};
}

}  // namespace starling::storage
