#pragma once

#include <cstdint>

#include "base/compression.hpp"
#include "base/hash.hpp"
#include "causal/object.hpp"

/// Siblings with compressed values. Two attempts of a write, or two copies of a restored one, may differ in form, so
/// limits and comparisons go by the original bytes.
namespace starling::causal {

/// Sibling flag: the value is a result of compress(), or empty in an outline. Atomic keys use format::RegisterHead
/// instead.
inline constexpr std::uint32_t compressed_flag = 1U << 29;

inline bool is_compressed(const Sibling& sibling) { return (sibling.flags & compressed_flag) != 0; }

/// Returns the size of the value as it was written.
inline std::size_t value_size(const Sibling& sibling) {
  return is_compressed(sibling) ? original_size(sibling.value) : sibling.value.size();
}

/// Returns the hash64() of the value as it was written.
inline std::uint64_t value_hash(const Sibling& sibling) {
  return is_compressed(sibling) && !sibling.value.empty() ? original_hash(sibling.value) : hash64(sibling.value);
}

/// Compares the values as they were written: by size and hash, if one is compressed.
inline bool have_same_value(const Sibling& a, const Sibling& b) {
  if (!is_compressed(a) && !is_compressed(b)) return a.value == b.value;
  return value_size(a) == value_size(b) && value_hash(a) == value_hash(b);
}

/// Compresses the value if that pays.
void compress_value(Sibling& sibling);
/// Restores the original value and clears the flag. Fails like decompress(), and then changes nothing.
Result<> decompress_value(Sibling& sibling, std::size_t bytes_max = compressible_bytes_max);
/// Does so for all siblings. Fails before the compressed ones exceed `bytes_max` together. The default holds any row.
Result<> decompress_values(Object& object, std::size_t bytes_max = std::size_t{1} << 30);

}  // namespace starling::causal
