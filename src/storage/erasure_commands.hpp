#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "causal/object.hpp"
#include "format/key.hpp"

/// The commands that remove deleted data from the files (docs/internals/erasure.md). All count as reads.
namespace starling::storage {

/// Lists the rows that may hold deleted data, in (token, key) order and a bounded number at a time.
struct FindRemnants {
  PartitionId partition;
  Token first, last;  ///< the partition's range
  ring::Key after{};  ///< empty bytes: from `first`
  /// Lists the rows of atomic keys, or else the other rows that have a tombstone, several siblings or a due deadline.
  bool registers{};
  std::uint64_t due_ms{};
  std::vector<Token> tokens{};  ///< if there are any, lists the rows of exactly these instead
};
struct FindRemnantsAnswer {
  struct Row {
    ring::Key key;
    causal::Object outline;  ///< see outline.hpp
  };
  std::vector<Row> rows;
  ring::Key complete_to;  ///< empty bytes: to the end
};

/// Returns Engine::file_position().
struct MarkFiles {};
struct MarkFilesAnswer {
  std::uint64_t position{};
};

/// Takes one bounded step towards files that hold nothing which was already dead at a position. Repeat it until the
/// answer is `done`.
struct EraseFiles {
  std::uint64_t through{};  ///< a position; 0: only do what needs no rewriting
  /// Lets it delete the files that a salvage has set aside. A conversion's original goes with any position but 0.
  bool deletes_damaged{};
};
struct EraseFilesAnswer {
  bool done{};
  std::uint64_t erased_through{};  ///< a position, which may be beyond the one asked for
  std::string obstacle{};          ///< if it is short of that: the reason and the remedy, to follow the node's name
};

/// The obstacle if `deletes_damaged` is unset.
inline constexpr const char* keeps_damaged_files =
    "keeps the damaged files of a salvage, which may have the only copy of some data; delete them when you no longer "
    "need them";

}  // namespace starling::storage
