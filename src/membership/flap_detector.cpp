#include "membership/flap_detector.hpp"

#include <algorithm>

namespace starling::membership {

namespace {

constexpr Duration lately = 30s;
/// One outage can cause two disconnects, because the redials of both ends may close each other.
constexpr std::size_t repeated_min = 3;
/// Closer disconnects count once: a node that wakes from a freeze finds every connection that was abandoned meanwhile.
constexpr Duration break_gap_min = 250ms;

}  // namespace

/// Counts a disconnect, ignoring those that report a failed dial.
void FlapDetector::on_disconnected(NodeId node, Instant now) {
  if (connected_.erase(node) == 0) return;
  auto& breaks = lately_[node];
  while (!breaks.empty() && now - breaks.front() > lately) breaks.pop_front();
  if (breaks.empty() || now - breaks.back() >= break_gap_min) breaks.push_back(now);
}

std::map<NodeId, std::size_t> FlapDetector::repeated(Instant now) const {
  std::map<NodeId, std::size_t> found;
  for (const auto& [node, breaks] : lately_) {
    const auto count = std::ranges::count_if(breaks, [now](Instant at) { return now - at <= lately; });
    if (static_cast<std::size_t>(count) >= repeated_min) found[node] = static_cast<std::size_t>(count);
  }
  return found;
}

}  // namespace starling::membership
