#pragma once

#include <string>

#include "starling/feed.hpp"

namespace starling::client {

/// A batch as a node sends it.
struct FeedAnswer : api::FeedBatch {
  std::string token{};
  bool appends{};
};

}  // namespace starling::client
