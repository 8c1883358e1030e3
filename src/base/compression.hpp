#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/bytes.hpp"
#include "base/error.hpp"

/// A compressed value is the hash64() of the original, and one zstd frame that states the original's size. Values can
/// thus be compared and measured without decompressing them.
namespace starling {

/// Smaller values would save too few bytes for the time.
inline constexpr std::size_t compressible_bytes_min = 256;
/// Holds the largest value with its envelope. Nothing decompresses to more.
inline constexpr std::size_t compressible_bytes_max = std::size_t{9} * 1024 * 1024;

/// Returns nothing if the value's size is out of range, a sample of it looks random, or less than an eighth is saved.
std::optional<Bytes> compress(BytesView original);
/// Takes bytes from anybody. Fails with `malformed` if they are invalid, do not match their hash, or would yield more
/// than `bytes_max`, which is checked before any allocation.
Result<Bytes> decompress(BytesView compressed, std::size_t bytes_max = compressible_bytes_max, BytesView similar = {});

/// Acts as compress() without the sample, for a reader who has `similar` too and passes it to decompress().
std::optional<Bytes> compress_like(BytesView original, BytesView similar);

/// Returns the size that a compressed value states, or 0 if its header is invalid.
std::size_t original_size(BytesView compressed);
/// Returns the hash that it states.
std::uint64_t original_hash(BytesView compressed);

/// The sizes of written values, including those that stayed uncompressed.
struct CompressionTotals {
  std::uint64_t original_bytes{};
  std::uint64_t stored_bytes{};

  void add(std::uint64_t original, std::uint64_t stored) {
    original_bytes += original;
    stored_bytes += stored;
  }
};

}  // namespace starling
