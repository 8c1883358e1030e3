#include "backup/quorums.hpp"

#include <algorithm>

namespace starling::backup {

Quorums::Quorums(std::uint32_t replicas, std::uint32_t down) : replicas_(replicas), down_(std::min(down, replicas)) {}

void Quorums::add_node(const api::Level& r, const api::Level& w) {
  add_bucket(r, w);
  default_w_ = std::min(default_w_, count(w));
}

void Quorums::add_bucket(const api::Level& r, const api::Level& w) {
  complete_ = std::max({complete_, count(r), replicas_ + 1 - count(w)});
}

std::uint32_t Quorums::before_write() const { return std::clamp(replicas_ - down_, majority(), complete_); }

std::uint32_t Quorums::fallback(const api::Level& w) const {
  return w.kind == api::Level::Kind::standard ? default_w_ : std::min(count(w), majority());
}

std::uint32_t Quorums::count(const api::Level& level) const {
  using enum api::Level::Kind;
  if (level.kind == number) return std::clamp(level.count, 1U, replicas_);
  return level.kind == one ? 1 : level.kind == all ? replicas_ : majority();
}

api::Level Quorums::level(std::uint32_t count) const {
  if (count == majority()) return api::Level::quorum();
  return count == replicas_ ? api::Level::all() : api::Level::number(count);
}

}  // namespace starling::backup
