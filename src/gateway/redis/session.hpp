#pragma once

#include <memory>

#include "gateway/conversation.hpp"

namespace starling::gateway::redis {

struct Settings {
  bool multi_per_key{};  ///< allows MULTI over several keys, which is atomic only per key
};

/// Returns a conversation in the Redis protocol (docs/redis.md).
std::unique_ptr<Conversation> make_session(Gateway& gateway, Settings settings = {}, const ChannelLimits& limits = {});

}  // namespace starling::gateway::redis
