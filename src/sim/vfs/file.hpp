#pragma once

#include <algorithm>
#include <cstdint>
#include <set>
#include <vector>

#include "base/bytes.hpp"
#include "sim/vfs/fate.hpp"

namespace starling::sim::vfs {

/// A file as the machine's memory has it, which is what everyone reads, and as the disk has it, which
/// is what is left when the power fails. Between the two lies a list of changes not yet synced.
///
/// A change survives sector by sector, so a write may be torn; bytes beside it never suffer
/// (SQLite calls that "powersafe overwrite", and its own layer for Unix relies on it).
class File {
 public:
  static constexpr std::uint64_t sector_bytes = 512;
  static constexpr std::uint64_t block_bytes = 4096;

  const Bytes& bytes() const { return cached_; }
  /// Returns the space that it takes: all but a hole at its end.
  std::uint64_t allocated() const { return std::min<std::uint64_t>(written_up_to_, cached_.size()); }
  void write(std::uint64_t at, BytesView bytes);
  /// Returns the offset of the latest write that is large enough to hold a row.
  std::uint64_t written_at() const { return written_at_; }
  void truncate(std::uint64_t size);

  /// Everything is on the disk.
  void sync();
  /// The system could not write what was to be synced, says so once, and forgets it: it takes its
  /// memory for clean, so that no later sync will write it either (Rebello et al., USENIX ATC 2020).
  void fail_sync(Fate& fate);
  void lose_power(Fate& fate);

  /// A bit that turned on the disk, and was read from there.
  void flip_bit(std::uint64_t bit);
  /// Overwrites a block, in memory and on the disk.
  void fill_block(std::uint64_t block, char byte);
  /// Makes reads of a block fail. A write remaps it, and what the write does not cover is then zero.
  void break_block(std::uint64_t block);
  bool is_readable(std::uint64_t at, std::uint64_t size) const;

 private:
  struct Change {
    std::uint64_t at{};
    Bytes bytes;
    bool truncates{};  ///< to the length `at`
  };
  static void apply(const Change& change, Bytes& to);
  void keep_what_survives(const Change& change, Fate& fate);

  std::set<std::uint64_t> bad_blocks_;
  std::uint64_t written_at_{};
  std::uint64_t written_up_to_{};
  Bytes cached_;
  Bytes durable_;
  std::vector<Change> unsynced_;
};

}  // namespace starling::sim::vfs
