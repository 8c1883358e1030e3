#pragma once

#include <cstddef>

#include "base/bytes.hpp"

namespace starling::ring {

/// The bucket of what the cluster itself keeps among its keys: the chunks of large values, and what is known of their
/// uploads. Clients cannot name it, and scans over all buckets leave it out.
inline constexpr BytesView reserved_bucket{
    "\xff"
    "starling"};

/// What the keys of chunks begin with in that bucket, and the size of each chunk of a value but the last.
inline constexpr BytesView chunk_prefix = "c";
inline constexpr std::size_t chunk_bytes = 256 * 1024;
/// What the key of an upload's entry begins with there.
inline constexpr BytesView entry_prefix = "u";

/// Of the bytes of a Key: its bucket, a zero, the rest.
inline bool is_reserved(BytesView key, BytesView prefix) {
  const std::size_t end = reserved_bucket.size();
  return key.size() > end && key.starts_with(reserved_bucket) && key[end] == '\0' &&
         key.substr(end + 1).starts_with(prefix);
}
inline bool is_chunk(BytesView key) { return is_reserved(key, chunk_prefix); }
inline bool is_upload_entry(BytesView key) { return is_reserved(key, entry_prefix); }

}  // namespace starling::ring
