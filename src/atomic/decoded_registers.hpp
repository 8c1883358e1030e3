#pragma once

#include <list>
#include <optional>

#include "atomic/register.hpp"
#include "redis/elements.hpp"

namespace starling::atomic {

/// Remembers the large registers that Redis commands have lately read, decompressed and split into their elements.
///
/// An entry is found by its whole stored proposal, so it cannot be stale, and no write has to invalidate it.
class DecodedRegisters {
 public:
  /// Smaller proposals are decoded faster than they are kept.
  static constexpr std::size_t proposal_bytes_min = 2048;
  static constexpr std::size_t entries_max = 64;
  static constexpr std::size_t bytes_max = std::size_t{16} * 1024 * 1024;

  struct Entry {
    causal::Sibling proposal;
    Register state;
    std::optional<redis::Elements> elements{};  ///< with views into the value of `state`
  };

  static bool is_large(const causal::Object& row);
  /// Returns the entry of a large row's top proposal, which is valid until the next trim(). Returns null for a proposal
  /// that is malformed, or has no value or a queue.
  Entry* find_or_decode(const causal::Object& row);
  /// Drops the entries that were used least recently, down to the limits.
  void trim();
  std::size_t size() const { return entries_.size(); }

 private:
  std::list<Entry> entries_;  ///< the most recent one first
};

}  // namespace starling::atomic
