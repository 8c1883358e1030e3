#pragma once

#include "feed/feed.hpp"

namespace starling::feed::changes {

/// Has this node answer wire::FindNames from its own replicas.
void serve_names(Feed& feed);

}  // namespace starling::feed::changes
