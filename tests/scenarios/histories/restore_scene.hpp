#pragma once

#include <map>

#include "../sites_scene.hpp"
#include "backup/core/history_closing.hpp"
#include "backup/core/partition_backup.hpp"
#include "causal/visibility.hpp"
#include "sim/workloads/backup_client.hpp"
#include "sim/world/connection.hpp"

namespace starling::sim {

/// Two clusters with default settings but for their partitions. Site 0 is backed up, and restored into site 1.
struct RestoreScene : SitesScene {
  using Backup = std::vector<std::shared_ptr<MemoryBackup>>;  ///< by partition
  using Contents = std::map<Bytes, std::vector<Bytes>>;
  static constexpr SiteIndex source = 0, target = 1;

  explicit RestoreScene(std::uint32_t source_partitions = 1, std::uint32_t target_partitions = 1)
      : SitesScene(1, with_partitions(source_partitions)) {
    add_site(with_partitions(target_partitions));
  }
  static WorldConfig with_partitions(std::uint32_t partitions) {
    WorldConfig config;
    config.node.partitions = partitions;
    return config;
  }
  std::uint32_t partitions(SiteIndex at) { return world(at).config().node.partitions.value(); }

  static ring::Key numbered(std::size_t number) { return ring::Key::make("", std::to_string(number)).value(); }
  void set(SiteIndex at, std::size_t key, const Bytes& value) {
    const port::PutRequest put{.key = numbered(key), .value = value, .replace = true};
    ensure(std::holds_alternative<port::PutReply>(world(at).ask(++writes % 2, put).value()), "a put succeeds");
  }
  void erase(SiteIndex at, std::size_t key) {
    const Bytes context = request<port::GetReply>(at, port::GetRequest{numbered(key)}).value().context;
    request<port::PutReply>(at, port::PutRequest{.key = numbered(key), .tombstone = true, .context = context}).value();
  }
  /// Writes each key twice, so that a backup lacks half of the dots.
  void fill(std::size_t keys) {
    for (const char* value : {"first", "second"})
      for (std::size_t key = 0; key < keys; ++key) set(source, key, value);
  }

  BackupClient client(SiteIndex at) {
    const auto submit = [this, at](const gateway::Operation& operation, const auto& then) {
      call(world(at).host(0), operation, [then](std::optional<Results> results) { then(results.value().outcome); });
    };
    return {submit, [] { return WallTime(); }};
  }
  /// Runs one asynchronous step to its end.
  template <class T>
  api::Result<T> await(const auto& start) {
    std::optional<api::Result<T>> result;
    start([&](api::Result<T> got) { result = std::move(got); });
    ensure(run_until([&] { return result.has_value(); }, 30s), "a step ends");
    return *std::move(result);
  }

  /// Calls `between` after each page.
  Backup back_up(
      const Backup& base = {}, const std::function<void()>& between = [] {}) {
    BackupClient cluster = client(source);
    Backup saved;
    for (std::uint32_t partition = 0; partition < partitions(source); ++partition) {
      const auto older = base.empty() ? nullptr : base[partition];
      saved.push_back(std::make_shared<MemoryBackup>(older));
      backup::PartitionBackup reader(cluster, partition, older ? std::optional(older->index) : std::nullopt, {}, true);
      for (; !reader.done(); between())
        saved.back()->add(await<backup::PartitionBackup::Block>([&](auto then) { reader.next(then); }).value());
    }
    return saved;
  }

  api::Result<void> run_closing(backup::HistoryClosing closing) {
    while (!closing.done())
      if (auto step = await<void>([&](auto then) { closing.next(then); }); !step) return step;
    return {};
  }
  /// Restores the keys that `selects`, or else all. Returns the first error, also of the closing.
  api::Result<void> restore(const Backup& saved, backup::RestoreMode mode = {},
                            const std::function<bool(BytesView)>& selects = {}) {
    BackupClient cluster = client(target);
    backup::RestoredHistory restored(partitions(source), partitions(target), !selects);
    for (std::uint32_t partition = 0; partition < saved.size(); ++partition) {
      if (saved[partition]->clock) restored.add_clock(partition, *saved[partition]->clock);
      for (const backup::SavedKey& key : saved[partition]->keys) {
        if (selects && !selects(key.key)) continue;
        const auto fate = await<backup::Fate>([&](auto then) {
          backup::restore_key(cluster, saved[partition]->source, key, {mode}, then, {.foreign_id = 1});
        });
        if (!fate) return fate.error();
        restored.add_key(key.key, causal::live_dots(key.state), *fate);
      }
    }
    for (std::uint32_t partition = 0; partition < partitions(target); ++partition)
      if (auto one = restored.take(partition))
        if (auto closed = run_closing({cluster, partition, *std::move(one)}); !closed) return closed;
    return {};
  }
  /// Acts as `kvcli restore --close`.
  api::Result<void> close_for_good() {
    BackupClient cluster = client(target);
    for (std::uint32_t partition = 0; partition < partitions(target); ++partition)
      if (auto closed = run_closing({cluster, partition}); !closed) return closed;
    return {};
  }

  Contents contents(SiteIndex at, std::size_t keys) {
    Contents found;
    for (std::size_t key = 0; key < keys; ++key)
      if (auto values = request<port::GetReply>(at, port::GetRequest{numbered(key)}).value().values; !values.empty())
        found[numbered(key).bytes] = std::move(values);
    return found;
  }
  std::vector<Violation> demand_equal_sites(std::size_t keys) {
    if (contents(source, keys) == contents(target, keys)) return {};
    return {{"durability", "the restored cluster differs from its source"}};
  }
  /// Deletes the restored keys, and returns the most rows that a replica still has of them after a while.
  std::size_t rows_left_after_deleting(std::size_t keys) {
    for (std::size_t key = 0; key < keys; ++key) erase(target, key);
    run_for(10min);
    std::size_t most = 0;
    for (HostIndex host = 0; host < world(target).hosts(); ++host) {
      const storage::Scan scan{
          .partition = {}, .first = {}, .last = {UINT64_MAX}, .rows_max = 10'000, .bytes_max = 1U << 24};
      const auto page = std::get<storage::ScanAnswer>(world(target).host(host).disk().look(scan).value());
      most = std::max<std::size_t>(
          most, std::ranges::count(page.rows, ring::KeyKind::client, [](const auto& row) { return row.key.kind; }));
    }
    return most;
  }

  std::size_t writes{};
};

}  // namespace starling::sim
