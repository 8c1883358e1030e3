#include "causal/partition_state.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "base/planted.hpp"
#include "causal/retry.hpp"
#include "causal/retry_record.hpp"
#include "causal/site_actor.hpp"

namespace starling::causal {
namespace {

/// Returns a number that grows whenever a join adds a retry record or a mark.
std::size_t record_progress(const Object& object) {
  std::size_t progress = 0;
  for (const Sibling& sibling : object.siblings)
    progress += (is_retry_record(sibling) ? 1 : 0) + ((sibling.flags & write_replaced_flag) != 0 ? 1 : 0);
  return progress;
}

}  // namespace

PartitionState::PartitionState(ActorId actor, std::uint64_t counter, Seen seen)
    : actor_(actor), counter_(counter), seen_(std::move(seen)) {
  const bool proven = actor_ && counter_ != 0 && seen_.max(actor_) == counter_ && seen_.base()[actor_] == counter_;
  if (!proven) doubt_actor();
}

void PartitionState::doubt_actor() {
  if (planted(Bug::actor_reused)) return;
  actor_ = {};
  counter_ = 0;
}

void PartitionState::doubt_if_issued(std::uint64_t counter) {
  if (counter > counter_) doubt_actor();
}

Dot PartitionState::issue(const VersionVector& context, Random& random, ClusterId site) {
  doubt_if_issued(context[actor_]);
  if (!actor_ || counter_ == counter_max || (site && !is_of_site(actor_, site))) {
    do actor_ = site ? actor_of_site(site, random.next()) : ActorId{random.nonzero()};
    while (!actor_ || seen_.max(actor_) != 0 || context[actor_] != 0);
    counter_ = 0;
  }
  const Dot dot{actor_, ++counter_};
  seen_.add(dot);
  return dot;
}

bool PartitionState::observe(const Object& object) {
  const ActorId before = actor_;
  bool news = false;
  for (const Sibling& sibling : object.siblings) {
    news |= seen_.add(sibling.dot);
    if (sibling.dot.actor == actor_) doubt_if_issued(sibling.dot.n);
  }
  doubt_if_issued(object.context[actor_]);
  return news || actor_ != before;
}

void PartitionState::join_seen(const Seen& other) {
  seen_.join(other);
  doubt_if_issued(seen_.max(actor_));
}

std::optional<ActorId> PartitionState::actor() const { return actor_ ? std::optional(actor_) : std::nullopt; }

PutOutcome apply_put(PartitionState& state, Object stored, const VersionVector& client_context, Sibling sibling,
                     Random& random, ClusterId site) {
  Object filled = fill(std::move(stored), state.seen());
  if (sibling.request != 0) {
    const auto earlier =
        std::ranges::find_if(filled.siblings, [&](const Sibling& old) { return is_retry_of(sibling, old); });
    if (earlier != filled.siblings.end()) {
      const Dot dot = earlier->dot;
      return {.filled = std::move(filled), .dot = dot, .repeated = true};
    }
  }
  // The row is a witness like any other: it may know of dots that a damaged state has forgotten.
  state.observe(filled);
  const Dot dot = state.issue(client_context, random, site);
  sibling.dot = dot;
  return {.filled = put(std::move(filled), client_context, std::move(sibling)), .dot = dot};
}

MergeOutcome apply_merge(PartitionState& state, Object stored, Object incoming) {
  ensure(incoming.filled(), "only a filled object can be merged");
  std::erase_if(incoming.siblings, [&](const Sibling& sibling) {  // reaped here
    return is_retry_record(sibling) && state.seen().contains(sibling.dot) && stored.find(sibling.dot) == nullptr;
  });
  // Filled before the new dots are noted: `seen` must not cover what the row does not have yet.
  if (planted(Bug::noted_before_merged)) state.observe(incoming);
  stored.context.join(state.seen().base());
  const bool learned = state.observe(incoming);
  const bool news = !stored.context.covers(incoming.context);
  const std::size_t before = stored.siblings.size();
  const std::size_t records_before = record_progress(stored);
  join_into(stored, std::move(incoming));
  // Without news only retry records and marks can have come.
  const bool changed = news || stored.siblings.size() != before || record_progress(stored) != records_before;
  return {.filled = std::move(stored), .changed = changed, .learned = learned};
}

}  // namespace starling::causal
