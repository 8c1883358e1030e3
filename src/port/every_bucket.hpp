#pragma once

#include "base/bytes.hpp"

namespace starling::port {

/// As ScanRequest::bucket, with an empty prefix, selects all buckets; real names contain no zero byte. Keys are then
/// returned as ring::Key::bytes: bucket, 0, key.
inline constexpr BytesView every_bucket{"\0", 1};

}  // namespace starling::port
