#include "atomic/subscriptions.hpp"

namespace starling::atomic {

void Subscriptions::add(Token key, std::span<const NodeId> nodes) {
  for (const NodeId node : nodes) {
    generations_[0].emplace(key, node);
    generations_[1].erase({key, node});
  }
}

void Subscriptions::notify(Token key, Step& step) {
  for (auto& generation : generations_)
    for (auto next = generation.lower_bound({key, NodeId{}}); next != generation.end() && next->first == key;) {
      step.send(next->second, wire::AtomicChanged{key});
      next = generation.erase(next);
    }
}

void Subscriptions::expire(Instant now) {
  if (now < rotated_ + timeout_max) return;
  rotated_ = now;
  generations_[1] = std::exchange(generations_[0], {});
}

}  // namespace starling::atomic
