#include "sim/workloads/whole_backups.hpp"

#include "backup/core/history_closing.hpp"
#include "backup/core/partition_backup.hpp"
#include "base/ensure.hpp"
#include "causal/visibility.hpp"
#include "sim/world/connection.hpp"

namespace starling::sim {
namespace {

std::uint32_t partitions_of(World& world) { return world.config().node.partitions.value(); }

BackupClient client_of(World& world) {
  const auto submit = [&world](const gateway::Operation& operation, const auto& then) {
    call(world.host(0), operation, [then](std::optional<Results> results) { then(results.value().outcome); });
  };
  return {submit, [] { return WallTime(); }};
}

/// Runs one asynchronous step to its end.
template <class T>
api::Result<T> await_step(World& world, const auto& start) {
  std::optional<api::Result<T>> result;
  start([&](api::Result<T> got) { result = std::move(got); });
  ensure(world.run_until([&] { return result.has_value(); }, 30s), "a step ends");
  return *std::move(result);
}

api::Result<void> run_closing(World& world, backup::HistoryClosing closing) {
  while (!closing.done())
    if (auto step = await_step<void>(world, [&](auto then) { closing.next(then); }); !step) return step;
  return {};
}

}  // namespace

WholeBackup back_up(World& world, const WholeBackup& base, const std::function<void()>& between) {
  BackupClient cluster = client_of(world);
  WholeBackup saved;
  for (std::uint32_t partition = 0; partition < partitions_of(world); ++partition) {
    const auto older = base.empty() ? nullptr : base[partition];
    saved.push_back(std::make_shared<MemoryBackup>(older));
    backup::PartitionBackup reader(cluster, partition, older ? std::optional(older->index) : std::nullopt, {}, true);
    while (!reader.done()) {
      const auto read_page = [&](auto then) { reader.next(then); };
      saved.back()->add(await_step<backup::PartitionBackup::Block>(world, read_page).value());
      if (between) between();
    }
  }
  return saved;
}

api::Result<void> restore_into(World& world, const WholeBackup& saved, backup::RestoreMode mode,
                               const std::function<bool(BytesView)>& selects) {
  BackupClient cluster = client_of(world);
  backup::RestoredHistory restored(static_cast<std::uint32_t>(saved.size()), partitions_of(world), !selects);
  for (std::uint32_t partition = 0; partition < saved.size(); ++partition) {
    const MemoryBackup& part = *saved[partition];
    if (part.clock) restored.add_clock(partition, *part.clock);
    for (const backup::SavedKey& key : part.keys) {
      if (selects && !selects(key.key)) continue;
      const auto fate = await_step<backup::Fate>(
          world, [&](auto then) { backup::restore_key(cluster, part.source, key, {mode}, then, {.foreign_id = 1}); });
      if (!fate) return fate.error();
      restored.add_key(key.key, causal::live_dots(key.state), *fate);
    }
  }
  for (std::uint32_t partition = 0; partition < partitions_of(world); ++partition)
    if (auto one = restored.take(partition))
      if (auto closed = run_closing(world, {cluster, partition, *std::move(one)}); !closed) return closed;
  return {};
}

api::Result<void> close_for_good(World& world) {
  BackupClient cluster = client_of(world);
  for (std::uint32_t partition = 0; partition < partitions_of(world); ++partition)
    if (auto closed = run_closing(world, {cluster, partition}); !closed) return closed;
  return {};
}

}  // namespace starling::sim
