#include "runtime/disk/storage_location.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <system_error>

#include "runtime/process/descriptors.hpp"

namespace starling::runtime {

namespace {

/// Returns the size of the reserve: `most`, or less on a small disk.
std::uint64_t reserve_on_disk_of(std::filesystem::path directory, std::uint64_t most) {
  constexpr std::uint64_t share = 32;
  std::error_code ignored;
  directory = std::filesystem::absolute(directory, ignored);
  while (directory.has_relative_path() && !std::filesystem::exists(directory, ignored))
    directory = directory.parent_path();
  const auto disk = std::filesystem::space(directory, ignored);
  return std::min<std::uint64_t>(most, disk.capacity / share);
}

}  // namespace

Result<> check_single_engine(const std::filesystem::path& directory) {
  const std::string database = storage::SqliteOptions{}.file;
  std::error_code ignored;
  if (!std::filesystem::exists(directory / database, ignored) ||
      !std::filesystem::is_directory(directory / log_directory, ignored))
    return {};
  return fail(ErrorCode::invalid,
              fmt::format("{0} holds the files of two storage engines, {1} ({2} bytes) and {3}. If `kvnode "
                          "--convert-storage` was interrupted, run it again. Otherwise move the one without this "
                          "node's data out of the directory; `du -sh --time {0}/starling.*` shows their sizes and ages",
                          directory.native(), database, std::filesystem::file_size(directory / database, ignored),
                          log_directory));
}

bool has_engine_files(const std::filesystem::path& directory) {
  std::error_code unreadable;
  return std::filesystem::exists(directory / storage::SqliteOptions{}.file, unreadable) ||
         std::filesystem::exists(directory / log_directory, unreadable) || unreadable;
}

EngineKind engine_of(const Settings& settings) {
  const std::filesystem::path& directory = settings.node.data_dir;
  std::error_code ignored;
  if (settings.storage.engine == EngineKind::memory) return EngineKind::memory;
  if (std::filesystem::exists(directory / storage::SqliteOptions{}.file, ignored)) return EngineKind::sqlite;
  if (std::filesystem::exists(directory / log_directory, ignored)) return EngineKind::log;
  return settings.storage.engine;
}

storage::Sending sending_of(const Settings& settings) {
  const bool can = engine_of(settings) == EngineKind::log && settings.storage.durability == storage::Durability::full;
  return can && settings.storage.send_before_sync ? storage::Sending::before_sync : storage::Sending::after_sync;
}

Cache cache_of(const Settings& settings, std::uint64_t memory) {
  constexpr std::uint64_t mebibyte = 1 << 20;
  // More would save the log a few µs per row, and hold each in memory twice (docs/internals/storage.md).
  const std::uint64_t most = engine_of(settings) == EngineKind::log ? 64 * mebibyte : UINT64_MAX;
  return {settings.storage.cache_bytes.value_or(std::clamp(memory / 8 / mebibyte * mebibyte, mebibyte, most))};
}

Cache cache_of(const Settings& settings) { return cache_of(settings, memory_max(settings.node.per_machine)); }

std::uint64_t log_memory_of(const Settings& settings, std::uint64_t memory) {
  const std::uint64_t rest = memory / 4 + (56ULL << 20) + cache_of(settings, memory).digest_bytes();
  return std::max(memory - std::min(memory, rest), memory / 8);
}

storage::SqliteOptions sqlite_options(const Settings& settings) {
  return {.directory = settings.node.data_dir,
          .durability = settings.storage.durability,
          .cache_bytes = cache_of(settings).engine_bytes(),
          .reserve_bytes = reserve_on_disk_of(settings.node.data_dir, 8ULL << 20)};
}

/// Uses smaller segments on a small disk, because compaction needs space for two of them.
storage::LogEngineOptions log_options(const Settings& settings, std::uint64_t seed) {
  constexpr std::uint64_t segments_in_reserve = 4;
  const std::uint64_t reserve_bytes = reserve_on_disk_of(settings.node.data_dir, 64ULL << 20);
  return {.durability = settings.storage.durability,
          .segment_bytes = reserve_bytes / segments_in_reserve,
          .cache_bytes = cache_of(settings).engine_bytes(),
          // A file has a second descriptor for direct reads.
          .open_files_max = descriptors_for_log(descriptors_max(), client_connections_max) / 2,
          .reserve_bytes = reserve_bytes,
          .seed = seed,
          .memory_bytes = log_memory_of(settings, memory_max(settings.node.per_machine))};
}

}  // namespace starling::runtime
