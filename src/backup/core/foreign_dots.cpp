#include "backup/core/foreign_dots.hpp"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "base/hash.hpp"
#include "base/request_name.hpp"
#include "causal/fork_mark.hpp"
#include "causal/visibility.hpp"

namespace starling::backup {
namespace {

causal::Dot renamed(causal::Dot dot, const Origin& origin) {
  return {ActorId{hash_words(dot.actor.value, origin.foreign_id) | 1}, dot.n};
}

bool may_collide(const causal::Object& saved, const causal::Object& current, const Origin& origin) {
  if (origin.foreign_id == 0) return false;
  // Once a key has renamed dots, later restores must rename too, or they could not replace those values.
  const auto was_renamed = [&](causal::Dot entry) { return current.context[renamed(entry, origin).actor] != 0; };
  return origin.collides || saved.context.covers(causal::fork_mark) || current.context.covers(causal::fork_mark) ||
         std::ranges::any_of(saved.context.entries(), was_renamed);
}

/// Returns the dot under which the cluster has this write, or else its renamed dot.
causal::Dot dot_in(const causal::Object& current, const causal::Sibling& saved, const Origin& origin) {
  const causal::Dot dot = renamed(saved.dot, origin);
  const auto content = [](const causal::Sibling& one) {
    return std::tie(one.hlc, one.tombstone, one.flags, one.expires, one.value);
  };
  const auto same = std::ranges::find(current.siblings, content(saved), content);
  return current.find(dot) != nullptr || same == current.siblings.end() ? dot : same->dot;
}

std::uint64_t hash_of_write(BytesView key, const causal::Sibling& write) { return hash64(key) ^ write.hlc; }

}  // namespace

causal::Object joinable(causal::Object saved, const causal::Object& current, const Origin& origin) {
  if (!may_collide(saved, current, origin)) return saved;
  causal::Object result;
  for (const causal::Dot entry : saved.context.entries())
    if (entry != causal::fork_mark) result.context.advance(renamed(entry, origin));
  std::map<causal::Dot, causal::Dot> dots;
  for (const causal::Sibling& sibling : saved.siblings) dots[sibling.dot] = dot_in(current, sibling, origin);
  for (causal::Sibling& sibling : saved.siblings) {
    if (dots[sibling.dot] != renamed(sibling.dot, origin)) continue;
    sibling.dot = dots[sibling.dot];
    if (causal::is_touch(sibling)) sibling.value = causal::renamed_targets(sibling, dots);
    // A replica that has replaced the inherited write would drop this one as a late attempt of it.
    if (names_single_write(sibling.request)) sibling.request ^= origin.foreign_id >> 32;
    result.siblings.push_back(std::move(sibling));
  }
  std::ranges::sort(result.siblings, {}, &causal::Sibling::dot);
  return result;
}

void SavedDots::add(BytesView key, const causal::Object& state) {
  for (const causal::Dot entry : state.context.entries()) actors_.insert(entry.actor);
  for (const causal::Sibling& sibling : state.siblings) writes_[sibling.dot] = hash_of_write(key, sibling);
}

bool SavedDots::shares_actor(const causal::Object& state) const {
  return std::ranges::any_of(state.context.entries(),
                             [this](causal::Dot entry) { return actors_.contains(entry.actor); });
}

bool SavedDots::collides(BytesView key, const causal::Object& state) const {
  return std::ranges::any_of(state.siblings, [&](const causal::Sibling& sibling) {
    const auto saved = writes_.find(sibling.dot);
    return saved != writes_.end() && saved->second != hash_of_write(key, sibling);
  });
}

}  // namespace starling::backup
