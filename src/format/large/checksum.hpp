#pragma once

#include <optional>

#include "base/bytes.hpp"

/// Appends a checksum to a token, so that a truncated or mistyped one is detected.
namespace starling::format::large {

Bytes with_checksum(Bytes body);
/// Returns the body, or nothing if the checksum is wrong.
std::optional<BytesView> without_checksum(BytesView checked);

}  // namespace starling::format::large
