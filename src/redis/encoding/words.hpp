#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "base/bytes.hpp"

namespace starling::redis {

/// A command's name and arguments.
using Words = std::vector<Bytes>;
/// Some of them.
using Operands = std::span<const Bytes>;

/// Parses the canonical decimal form of an integer: no plus sign, spaces or leading zeros.
std::optional<std::int64_t> to_integer(BytesView text);
Bytes lowercase(BytesView word);

}  // namespace starling::redis
