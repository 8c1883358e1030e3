#pragma once

#include <map>

#include "../sites_scene.hpp"
#include "sim/workloads/whole_backups.hpp"

namespace starling::sim {

/// Two clusters with default settings but for their partitions. Site 0 is backed up, and restored into site 1.
struct RestoreScene : SitesScene {
  using Backup = WholeBackup;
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

  Backup back_up(const Backup& base = {}, const std::function<void()>& between = {}) {
    return sim::back_up(world(source), base, between);
  }
  api::Result<void> restore(const Backup& saved, backup::RestoreMode mode = {},
                            const std::function<bool(BytesView)>& selects = {}) {
    return restore_into(world(target), saved, mode, selects);
  }
  api::Result<void> close_for_good() { return sim::close_for_good(world(target)); }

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
