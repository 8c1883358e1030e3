#pragma once

#include <cstdint>

#include "base/bytes.hpp"

namespace starling {

/// Returns the CRC-32 of zlib and gzip. `before` is that of the preceding bytes.
std::uint32_t crc32(BytesView bytes, std::uint32_t before = 0);

}  // namespace starling
