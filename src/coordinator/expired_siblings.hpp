#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "base/ids.hpp"

namespace starling::coordinator {

/// The values beside a put that have expired at its coordinator. That replica may have missed a touch, so they count as
/// siblings until a majority confirms their deadlines. Otherwise the put's context would cover values that still live.
class ExpiredSiblings {
 public:
  /// Other replicas may confirm before the coordinator's commit sets the count.
  void set_count(std::uint32_t count) { count_ = count; }
  void confirm(NodeId replica) {
    if (count_ != 0U) confirmed_by_.push_back(replica);
  }

  /// Returns how many may be alive. `replicas` are those that reads ask.
  std::uint32_t unconfirmed(std::span<const NodeId> replicas) const {
    const auto has_confirmed = [&](NodeId node) { return std::ranges::count(confirmed_by_, node) > 0; };
    return 2 * std::ranges::count_if(replicas, has_confirmed) > std::ssize(replicas) ? 0 : count_.value_or(0);
  }

 private:
  std::optional<std::uint32_t> count_;
  std::vector<NodeId> confirmed_by_;
};

}  // namespace starling::coordinator
