#pragma once

#include <optional>
#include <vector>

#include "storage/engine.hpp"
#include "storage/log/files.hpp"
#include "storage/log/place.hpp"

namespace starling::storage::log {

inline constexpr const char* manifest_file = "manifest";

/// Redundant metadata beside the log. It exposes a truncated log, and restores the node's identity and ring, which no
/// peer can. It may lag behind the log or be missing.
struct Manifest {
  Position end;                         ///< the log was durable up to here
  std::vector<Engine::Record> records;  ///< as of `end`
};

/// Returns nothing if the manifest is missing, damaged or unreadable.
std::optional<Manifest> read_manifest(Files& files);
/// Returns whether there is a manifest that read_manifest() cannot read.
bool is_manifest_damaged(Files& files);
/// Replaces the manifest atomically.
Result<> write_manifest(Files& files, const Manifest& manifest);

}  // namespace starling::storage::log
