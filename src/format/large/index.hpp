#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "format/key.hpp"
#include "format/large/upload_id.hpp"

namespace starling::format::large {

/// The index lists all uploads that have chunks, spread over this many keys. An upload is added before its first chunk.
inline constexpr std::uint32_t index_keys = 64;

ring::Key key_of_index(std::uint32_t number);
std::uint32_t index_of(const UploadId& upload);

using Uploads = std::set<UploadId>;
Bytes encode(const Uploads& uploads);
/// Returns the union of concurrent versions. A surplus id is harmless.
Uploads join_index(const std::vector<Bytes>& siblings);

}  // namespace starling::format::large
