#pragma once

#include <cstdint>

#include "format/key.hpp"
#include "format/large/upload_id.hpp"
#include "format/reserved_bucket.hpp"

/// A large value is cut into chunks. Each is a value of its own, at the replicas of a key of its own, and never
/// changes.
namespace starling::format::large {

using ring::chunk_bytes;
/// Fewer chunks than this are stored beyond the first missing chunk of an upload, unless its entry is sparse.
inline constexpr std::uint64_t chunks_ahead_max = 32;
/// An upload checks so many stored chunks in one round trip.
inline constexpr std::uint64_t chunks_read_together = 8;

ring::Key key_of_chunk(const UploadId& upload, std::uint64_t number);
/// Returns the key of the upload's entry.
ring::Key key_of_entry(const UploadId& upload);

}  // namespace starling::format::large
