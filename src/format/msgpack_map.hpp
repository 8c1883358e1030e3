#pragma once

#include <cstddef>

#include "base/bytes.hpp"
#include "base/ensure.hpp"

namespace starling::wire {

/// The one-byte header of a MessagePack map whose entries are counted as they are appended.
class MapHeader {
 public:
  static constexpr std::size_t entries_max = 15;

  MapHeader() = default;
  /// Appends an empty map.
  explicit MapHeader(Bytes& out) : offset_(out.size()) { out.push_back(empty_map); }

  /// Counts one entry. The caller appends its key and value to the same bytes.
  void count_entry(Bytes& out) const {
    ensure(out[offset_] != full_map, "a map has more entries than its one-byte header can count");
    ++out[offset_];
  }

 private:
  static constexpr char empty_map = '\x80';
  static constexpr char full_map = '\x8f';

  std::size_t offset_{};
};

}  // namespace starling::wire
