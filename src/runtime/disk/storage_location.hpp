#pragma once

#include <filesystem>

#include "runtime/config/settings.hpp"
#include "runtime/process/memory_limit.hpp"
#include "storage/boot.hpp"
#include "storage/log/log_engine.hpp"
#include "storage/sqlite/sqlite_engine.hpp"

/// The engine of a data directory, and its options.
namespace starling::runtime {

/// The log engine's subdirectory of the data directory.
inline constexpr const char* log_directory = "starling.log";

/// Fails, with advice, if `directory` holds the files of both engines: either may be the node's only data.
Result<> check_single_engine(const std::filesystem::path& directory);
/// Returns whether `directory` holds the files of either engine, or cannot be read.
bool has_engine_files(const std::filesystem::path& directory);
/// Returns the engine whose files the data directory holds, or the configured one for a new directory.
EngineKind engine_of(const Settings& settings);
/// Returns when writes are replicated. Only the log engine with full durability can send before its sync.
storage::Sending sending_of(const Settings& settings);

/// The division of `storage.cache` between digests and the engine.
struct Cache {
  std::uint64_t bytes{};
  std::uint64_t digest_bytes() const { return bytes / 8; }
  std::uint64_t engine_bytes() const { return bytes - digest_bytes(); }
};
/// Returns the cache size for a node that may use `memory` bytes.
Cache cache_of(const Settings& settings, std::uint64_t memory);
/// Returns the cache size for this node's share of the machine.
Cache cache_of(const Settings& settings);
/// Returns the memory for the log's index and cache. The rest is for digests, requests, stacks and the allocator.
std::uint64_t log_memory_of(const Settings& settings, std::uint64_t memory);

storage::SqliteOptions sqlite_options(const Settings& settings);
/// Returns the log engine's options. Clients must not be able to guess `seed`.
storage::LogEngineOptions log_options(const Settings& settings, std::uint64_t seed);

}  // namespace starling::runtime
