#pragma once

#include <optional>

#include "wire/messages.hpp"

namespace starling::links {

/// Returns a synthetic reply to a message that never left this node, or nullopt if PeerDisconnected suffices. A
/// forwarded write is refused, so that another replica can take it at once.
std::optional<wire::Message> answer_to_undelivered(const wire::Message& message);

}  // namespace starling::links
