#pragma once

#include "gateway/handlers/arguments.hpp"

namespace starling::gateway {

/// Decodes a MessagePack array of positional parameters and an options map. Fails with `malformed` for a wrong type,
/// and with `invalid` for a value out of bounds.
Result<Operation> decode(const Method& method, BytesView params);

inline constexpr std::string_view replace_with_context =
    "replace overwrites every value, so it takes no context: send one of them";

}  // namespace starling::gateway
