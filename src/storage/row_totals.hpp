#pragma once

#include <cstdint>

#include "storage/outline.hpp"

namespace starling::storage {

/// Sums over rows, or the difference of two such sums modulo 2^64.
struct RowTotals {
  std::uint64_t rows{};
  std::uint64_t keys{};   ///< live rows
  std::uint64_t bytes{};  ///< of live rows and their chunks

  static RowTotals of(const RowContent& content, std::uint64_t stored_bytes) {
    return content.live ? RowTotals{1, 1, stored_bytes + content.chunk_bytes} : RowTotals{1, 0, 0};
  }
  static RowTotals of(BytesView key, BytesView row) { return of(content_of(key, row), key.size() + row.size()); }
  RowTotals operator+(const RowTotals& other) const {
    return {rows + other.rows, keys + other.keys, bytes + other.bytes};
  }
  RowTotals operator-() const { return {-rows, -keys, -bytes}; }
  friend bool operator==(const RowTotals&, const RowTotals&) = default;
};

}  // namespace starling::storage
