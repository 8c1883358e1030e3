#pragma once

#include "base/bytes.hpp"

namespace starling {

/// Returns whether the bytes are valid UTF-8.
bool is_utf8(BytesView bytes);

}  // namespace starling
