#include "atomic/handover.hpp"

#include <algorithm>

#include "base/planted.hpp"

namespace starling::atomic {

bool Handover::hold(NodeId from, wire::PullReply& page, Step& step) {
  if (planted(Bug::former_owner_joined)) return false;
  std::vector<ring::Key> keys;
  std::erase_if(page.rows, [&](const wire::Row& row) {
    if (!ring::is_register(ring::classify(row.key))) return false;
    auto key = ring::Key::from_bytes(row.key);
    if (!key || step.view.ring.owns(from, step.partition_of(*key))) return false;
    keys.push_back(*std::move(key));
    return true;
  });
  if (keys.empty()) return false;
  Held& held = held_[{from, step.partition_of(keys.front())}];
  held = {std::move(page), std::move(keys)};
  rewrite_more(held, step);
  return true;
}

void Handover::rewrite_more(Held& held, Step& step) {
  constexpr std::size_t rewrites_max = 128;
  constexpr Duration rewrite_timeout = 5s;
  for (; !held.keys.empty() && held.rewrites.size() < rewrites_max; held.keys.pop_back()) {
    const ring::Key& key = held.keys.back();
    const wire::RequestId request = *held.rewrites.insert(step.next_request()).first;
    const Instant now = step.view.now;
    proposer_.submit(key, {step.self, request, {}, Purpose::rewrite, now, now + rewrite_timeout}, step);
  }
}

void Handover::on_message(const wire::AtomicOutcome& outcome, Step& step) {
  const auto found =
      std::ranges::find_if(held_, [&](const auto& entry) { return entry.second.rewrites.contains(outcome.request); });
  if (found == held_.end()) return;
  Held& held = found->second;
  held.rewrites.erase(outcome.request);
  // The page's dots may count as replaced only once all its keys are rewritten, so one failure fails the page.
  if (outcome.error)
    held.page.error = outcome.error;
  else if (!held.keys.empty() || !held.rewrites.empty())
    return rewrite_more(held, step);
  finished_.emplace_back(found->first.first, std::move(held.page));
  held_.erase(found);
}

}  // namespace starling::atomic
