#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <unordered_set>
#include <vector>

#include "causal/object.hpp"
#include "format/key.hpp"
#include "storage/engine.hpp"

namespace starling::storage {

/// A durable set of the replaced writes whose retry records (causal/retry_record.hpp) have left their rows early.
///
/// Records are not reaped while a replica is down, and every write of a key copies them. So a row with many keeps only
/// the newest, and each replica remembers the others for itself: it still refuses and drops their attempts. The set
/// holds the last 131,072 writes, in pages that are records of the engine.
class SpilledRetries {
 public:
  Result<> load(Engine& engine);
  /// Writes the changed pages in the current transaction.
  Result<> save(Engine& engine);

  /// Moves the row's older marked records here, if it has many. Returns their request ids.
  std::vector<std::uint64_t> spill(const ring::Key& key, causal::Object& row);
  bool contains(const ring::Key& key, std::uint64_t request) const;
  /// Returns whether the write is in the set, and is a touch that found no value.
  bool has_found_nothing(const ring::Key& key, std::uint64_t request) const;

 private:
  void add(std::uint64_t id);

  std::unordered_set<std::uint64_t> ids_;
  std::map<std::uint64_t, std::vector<std::uint64_t>> pages_;  ///< by their growing numbers
  std::set<std::uint64_t> changed_;
};

}  // namespace starling::storage
