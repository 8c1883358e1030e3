#pragma once

#include <cstdint>
#include <functional>

#include "feed/feed.hpp"

namespace starling::feed::changes {

/// Has this node answer wire::FindNames from its own replicas.
void serve_names(Feed& feed, std::function<std::uint64_t()> highest_round);

}  // namespace starling::feed::changes
