#pragma once

#include <filesystem>

#include "runtime/config/settings.hpp"
#include "runtime/memory_limit.hpp"
#include "storage/boot.hpp"
#include "storage/log/log_engine.hpp"
#include "storage/sqlite/sqlite_engine.hpp"

/// Where a data directory has its rows, and how the settings want them to be kept.
namespace starling::runtime {

/// The directory of a log, in that of the node.
inline constexpr const char* log_directory = "starling.log";

/// A data directory goes on with the engine that it has.
EngineKind engine_of(const Settings& settings);
/// Only the log engine with full durability has a sync to send before.
storage::Sending sending_of(const Settings& settings);

/// The memory of `storage.cache`, and what shares it.
struct Cache {
  std::uint64_t bytes{};
  std::uint64_t digest_bytes() const { return bytes / 8; }
  std::uint64_t engine_bytes() const { return bytes - digest_bytes(); }
};
/// Of a node that may use so much `memory`.
Cache cache_of(const Settings& settings, std::uint64_t memory = memory_max());

storage::SqliteOptions sqlite_options(const Settings& settings);
/// `seed`: what no client can guess.
storage::LogEngineOptions log_options(const Settings& settings, std::uint64_t seed);

}  // namespace starling::runtime
