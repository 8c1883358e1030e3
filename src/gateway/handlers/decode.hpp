#pragma once

#include "gateway/handlers/arguments.hpp"

namespace starling::gateway {

/// Decodes a MessagePack array of positional parameters and an options map. Fails with `malformed` for a wrong type,
/// and with `invalid` for a value out of bounds.
Result<Operation> decode(const Method& method, BytesView params);
/// Makes the operation from arguments that have no error. It is to be discarded if they have one afterwards.
Operation decode(Arguments& arguments);

inline constexpr std::string_view replace_with_context =
    "replace overwrites every value, so it takes no context: send one of them";

}  // namespace starling::gateway
