#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "wire/usage.hpp"

namespace starling::health {

/// The cluster's latest events, in memory. Members exchange their logs with their reports (Reaches), so the events
/// outlive a rolling restart. All observers of an event give it the same id, and the earliest observation wins. Logs
/// that have merged each other are therefore equal.
class EventLog {
 public:
  static constexpr std::size_t capacity = 100;

  /// Adds the events, and drops the oldest beyond the capacity.
  void merge(std::span<const wire::ClusterEvent> events);

  /// Returns the events, oldest first.
  const std::vector<wire::ClusterEvent>& events() const { return events_; }
  /// Returns a hash of the events, or 0 if there are none.
  std::uint64_t digest() const { return digest_; }

 private:
  std::vector<wire::ClusterEvent> events_;
  std::uint64_t digest_{};
};

}  // namespace starling::health
