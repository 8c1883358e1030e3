#pragma once

#include <cstdint>

#include "gateway/large/upload_id.hpp"
#include "ring/key.hpp"
#include "ring/reserved_bucket.hpp"

/// A large value is cut into chunks. Each is a value of its own, at the replicas of a key of its own, and never
/// changes.
namespace starling::gateway::large {

using ring::chunk_bytes;
/// What clients send at a time is a multiple of this, or of half of it; only the end of a value is not.
inline constexpr std::size_t piece_bytes = 4 * chunk_bytes;
/// Of one upload so many chunks may be under way, in every release: behind the first one that is missing lie fewer.
inline constexpr std::uint64_t chunks_ahead_max = 32;

ring::Key key_of_chunk(const UploadId& upload, std::uint64_t number);
/// Where an upload is written down for as long as it has chunks.
ring::Key key_of_entry(const UploadId& upload);

}  // namespace starling::gateway::large
