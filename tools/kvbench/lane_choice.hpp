#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace starling::bench {

/// Balances requests over connections. A Lane has `usable()` and `in_flight`.
template <class Lane>
class LaneChoice {
 public:
  explicit LaneChoice(std::uint32_t pipeline) : pipeline_(pipeline) {}

  void add(Lane& lane) { lanes_.push_back(&lane); }
  bool has_capacity(const Lane& lane) const { return lane.in_flight < pipeline_; }
  /// Returns the same connection until its pipeline is full, so that requests share a packet, then the least busy one.
  /// Returns null if none is usable.
  Lane* next() {
    const bool is_filling = last_ != nullptr && last_->usable() && last_->in_flight > 0 && has_capacity(*last_);
    if (!is_filling) last_ = least_busy();
    return last_;
  }

 private:
  Lane* least_busy() {
    Lane* best = nullptr;
    ++turn_;
    for (std::size_t i = 0; i < lanes_.size(); ++i) {
      Lane* lane = lanes_[(turn_ + i) % lanes_.size()];
      if (!lane->usable()) continue;
      if (lane->in_flight == 0) return lane;
      if (best == nullptr || lane->in_flight < best->in_flight) best = lane;
    }
    return best;
  }

  std::uint32_t pipeline_;
  std::vector<Lane*> lanes_;
  Lane* last_{};
  std::size_t turn_{};  ///< breaks ties round-robin
};

/// Returns a connection to the first replica with capacity or, if all are full, to the first reachable one.
template <class Lane>
Lane* lane_to_replica(std::span<const std::uint32_t> replicas, std::vector<LaneChoice<Lane>>& of_member) {
  Lane* full = nullptr;
  for (const std::uint32_t member : replicas) {
    Lane* lane = of_member[member].next();
    if (lane != nullptr && of_member[member].has_capacity(*lane)) return lane;
    if (full == nullptr) full = lane;
  }
  return full;
}

}  // namespace starling::bench
