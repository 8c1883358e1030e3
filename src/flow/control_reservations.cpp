// The space that admitted writes hold in the windows of Control.
#include "flow/control.hpp"

namespace starling::flow {

Reservation& Reservation::operator=(Reservation&& other) noexcept {
  release();
  work_ = other.work_;
  windows_ = other.windows_;
  count_ = std::exchange(other.count_, 0);
  return *this;
}

void Reservation::add(Window& window) {
  if (count_ == windows_.size()) return;
  window.reserve(work_);
  windows_[count_++] = &window;
}

void Reservation::release() {
  while (count_ > 0) windows_[--count_]->release(work_);
}

Reservation Control::reserve(std::span<const NodeId> replicas, std::uint64_t work) {
  Reservation reservation(work);
  for (const NodeId node : replicas)
    if (Gate* gate = replica(node)) reservation.add(gate->window);
  return reservation;
}

Reservation Control::reserve_disk(std::span<const NodeId> replicas, std::uint64_t work) {
  Duration nearest = Duration::max();
  for (const NodeId node : replicas)
    if (find(node) != nullptr) nearest = std::min(nearest, round_trip(node));
  const auto queue_us = static_cast<std::uint64_t>(disk_.window.time_for(disk_.window.size()) / 1us);
  // Twice its share, because the other replicas' proposals come to this disk too.
  if (nearest != Duration::max() && queue_us != 0)
    work = std::min(work, 2 * work * queue_us / (queue_us + static_cast<std::uint64_t>(nearest / 1us)));
  Reservation reservation(work);
  reservation.add(disk_.window);
  return reservation;
}

}  // namespace starling::flow
