#pragma once

#include <map>
#include <optional>
#include <vector>

#include "backup/core/records.hpp"

namespace starling::backup {

/// The position of a record in a backup.
struct Location {
  std::uint32_t partition{};
  std::uint64_t offset{};
  std::uint64_t bytes{};
  std::size_t depth{};   ///< so many backups back in the chain
  Bytes cipher_state{};  ///< if the bytes are an encrypted block with only this record
};

/// The unit of a restore: a key with every chunk of its large values.
struct SavedKey {
  struct LargeValue {
    large::Manifest manifest;
    std::vector<Location> chunks;
  };
  Bytes key;
  causal::Object state;
  std::vector<LargeValue> large_values;
  bool latest{};      ///< in its bucket the last write won
  bool latest_now{};  ///< and whether it does in the cluster; only an exact restore needs to know
};

/// Finds the chunks of large values in a backup.
class Catalog {
 public:
  /// Remembers the record if it holds a chunk.
  void add(const Record& record, Location location);
  /// Returns a client key with its chunks, or nothing if one of its values is unreadable.
  std::optional<SavedKey> resolve(const Record& record) const;

 private:
  struct Chunk {
    Location location;
    std::size_t bytes{};
  };
  std::map<Bytes, Chunk> chunks_;
};

}  // namespace starling::backup
