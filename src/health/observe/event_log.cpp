#include "health/observe/event_log.hpp"

#include <algorithm>

#include "base/hash.hpp"

namespace starling::health {

void EventLog::merge(std::span<const wire::ClusterEvent> events) {
  if (events.empty()) return;
  for (const wire::ClusterEvent& event : events) {
    const auto known = std::ranges::find(events_, event.id, &wire::ClusterEvent::id);
    if (known == events_.end())
      events_.push_back(event);
    else if (event < *known)
      *known = event;
  }
  std::ranges::sort(events_);
  if (events_.size() > capacity) events_.erase(events_.begin(), events_.end() - capacity);
  digest_ = 0;
  for (const wire::ClusterEvent& event : events_)
    digest_ = hash_words(digest_, event.time_ms, event.id, hash64(event.text));
}

}  // namespace starling::health
