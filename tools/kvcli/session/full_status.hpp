#pragma once

#include <algorithm>
#include <thread>

#include "base/time.hpp"
#include "starling/client.hpp"

namespace starling::cli {

/// Asks again for up to 0.3 s while a live member's usage is missing: the first request makes the node poll the others.
inline api::Result<api::Status> status_with_usage(api::Client& client) {
  const auto is_missing = [](const api::Member& one) { return one.in_ring && one.state == "alive" && !one.usage; };
  for (auto pause = 10ms;; pause *= 2) {
    api::Result<api::Status> reply = client.status();
    if (!reply || pause > 160ms || std::ranges::none_of(reply->members, is_missing)) return reply;
    std::this_thread::sleep_for(pause);
  }
}

}  // namespace starling::cli
