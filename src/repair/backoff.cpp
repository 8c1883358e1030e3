#include "repair/backoff.hpp"

#include "base/backoff.hpp"

namespace starling::repair {

Instant Backoff::fail(Share share, Instant now) {
  Failures& failures = failures_[share];
  return failures.not_before = now + backoff(first_, longest_, failures.count++, random_);
}

void Backoff::forget(NodeId peer) {
  std::erase_if(failures_, [&](const auto& entry) { return entry.first.first == peer; });
}

Instant Backoff::not_before(Share share) const {
  const auto found = failures_.find(share);
  return found == failures_.end() ? Instant{} : found->second.not_before;
}

}  // namespace starling::repair
