#include "health/observe/last_seen.hpp"

namespace starling::health {

void LastSeen::poll(const ring::Ring& ring, const port::Peers& peers, Instant now) {
  std::erase_if(seen_, [&](const auto& entry) { return ring.find(entry.first) == nullptr; });
  for (const ring::Member& member : ring.members())
    if (peers.reachable(member.id) && !peers.suspected(member.id)) seen_[member.id] = now;
}

Instant LastSeen::last_seen(NodeId node) const {
  const auto seen = seen_.find(node);
  return seen == seen_.end() ? started_ : seen->second;
}

}  // namespace starling::health
