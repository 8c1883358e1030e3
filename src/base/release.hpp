#pragma once

#include "base/bytes.hpp"

namespace starling {

/// Empties `bytes` and frees its buffer, which assigning an empty string would keep.
inline void release(Bytes& bytes) { Bytes().swap(bytes); }

}  // namespace starling
