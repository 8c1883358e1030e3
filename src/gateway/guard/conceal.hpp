#pragma once

#include "gateway/guard/guard.hpp"

namespace starling::gateway {

/// Removes from a result whatever the caller may not learn. A scan's cursor names the last key visited, which may be in
/// another bucket, so it is encrypted. Uploads in other buckets lose their keys, and a secured node's probe its
/// reasons. Only monitors see the defaults of buckets that they may not read.
void conceal(const Gateway& gateway, Guard& guard, const Method& method, Outcome& outcome);

/// Decrypts a cursor that conceal() has encrypted, and leaves any other as it is.
Result<> reveal_cursor(const Gateway& gateway, Bytes& cursor);

}  // namespace starling::gateway
