#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "storage/commands.hpp"
#include "storage/disk_reads.hpp"

namespace starling::storage {

/// The state of a command that is parked, instead of waiting for the disk, if its rows are not in memory.
struct Attempt {
  /// After so many it waits for the disk itself.
  static constexpr int count_max = 64;

  std::uint64_t number{};  ///< in the order of submission
  int count{};
  bool parked{};  ///< it has had no effect, and its answer means nothing
  AwaitedReads reads{};
};

/// Knows the parked commands, and decides which later ones may overtake them:
///
/// - A read of one key never waits. A write of one key waits for the writes of that key.
/// - A command on many rows waits for the writes of its partition, or of all if it names none. Commands on one key
///   overtake it, as if it had come later.
/// - Any other is a barrier, which waits in the same way, and which only reads of one key overtake.
/// - A command that discards a partition's state also waits for its reads.
class CommandOrder {
 public:
  void add(std::uint64_t number, const Command& command);
  void remove(std::uint64_t number);
  /// Returns whether the command must wait for one with a lower number.
  bool blocks(std::uint64_t number, const Command& command) const;

 private:
  struct Footprint {
    std::optional<PartitionId> partition{};
    std::optional<Token> key{};
    bool writes{};
    bool is_barrier{};
  };
  static Footprint footprint_of(const Command& command);

  std::map<std::uint64_t, Footprint> parked_;
  std::map<std::uint64_t, Footprint> barriers_;
  std::set<std::pair<Token, std::uint64_t>> written_keys_;
};

}  // namespace starling::storage
