#include "storage/command_order.hpp"

#include <algorithm>

#include "storage/access.hpp"
#include "storage/transient_records.hpp"

namespace starling::storage {

namespace {

bool may_be_overtaken(const Command& command) {
  if (const auto* save = std::get_if<SaveRecord>(&command)) return save->name == witnessed_votes_record;
  if (is_read(command)) return !is_any_of<CheckActors, ListActors, RefuseReads>(command);
  return is_any_of<MergePage, Reap, RemoveExpired, KeepHint, KeepPayload, SettleHints, MergeLinked, DeleteAbsent,
                   StripRows>(command);
}

}  // namespace

CommandOrder::Footprint CommandOrder::footprint_of(const Command& command) {
  if (const auto access = access_of(command)) return {access->partition, access->key.token, access->writes()};
  Footprint footprint{.writes = !is_read(command), .is_barrier = !may_be_overtaken(command)};
  std::visit(
      [&](const auto& any) {
        if constexpr (requires { any.partition; }) footprint.partition = any.partition;
      },
      command);
  return footprint;
}

void CommandOrder::add(std::uint64_t number, const Command& command) {
  const Footprint footprint = footprint_of(command);
  parked_.emplace(number, footprint);
  if (footprint.is_barrier) barriers_.emplace(number, footprint);
  if (footprint.key && footprint.writes) written_keys_.emplace(*footprint.key, number);
}

void CommandOrder::remove(std::uint64_t number) {
  if (const auto key = parked_.at(number).key) written_keys_.erase({*key, number});
  barriers_.erase(number);
  parked_.erase(number);
}

bool CommandOrder::blocks(std::uint64_t number, const Command& command) const {
  if (parked_.empty()) return false;
  const Footprint later = footprint_of(command);
  // A parked write has had no effect and no acknowledgement, so a read may be ordered before it.
  if (later.key && !later.writes) return false;
  if (later.key && written_keys_.lower_bound({*later.key, 0}) != written_keys_.lower_bound({*later.key, number}))
    return true;
  const bool discards = is_any_of<DropPartition, Recover>(command);
  const auto& candidates = later.key ? barriers_ : parked_;
  return std::any_of(candidates.begin(), candidates.lower_bound(number), [&](const auto& entry) {
    const Footprint& earlier = entry.second;
    const bool overlap = !earlier.partition || !later.partition || earlier.partition == later.partition;
    return overlap && (earlier.writes || earlier.is_barrier || discards);
  });
}

}  // namespace starling::storage
