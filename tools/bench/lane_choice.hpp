#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace starling::bench {

/// The choice among some lanes, each of which has `usable()` and `in_flight`.
template <class Lane>
class LaneChoice {
 public:
  explicit LaneChoice(std::uint32_t pipeline) : pipeline_(pipeline) {}

  void add(Lane& lane) { lanes_.push_back(&lane); }
  bool has_room(const Lane& lane) const { return lane.in_flight < pipeline_; }
  /// A lane gets requests until its pipeline is full, so that they go in one packet. Then comes the one with least to
  /// do. Null while none is usable.
  Lane* next() {
    const bool is_filling = last_ != nullptr && last_->usable() && last_->in_flight > 0 && has_room(*last_);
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
  std::size_t turn_{};  ///< so that equals are chosen one after the other
};

/// A lane of the first replica that has one with room. Where all are full, one of the first that can be reached.
template <class Lane>
Lane* lane_to_replica(std::span<const std::uint32_t> replicas, std::vector<LaneChoice<Lane>>& of_member) {
  Lane* full = nullptr;
  for (const std::uint32_t member : replicas) {
    Lane* lane = of_member[member].next();
    if (lane != nullptr && of_member[member].has_room(*lane)) return lane;
    if (full == nullptr) full = lane;
  }
  return full;
}

}  // namespace starling::bench
