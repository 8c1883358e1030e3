#include "causal/object.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "base/hash.hpp"
#include "base/planted.hpp"
#include "causal/retry_record.hpp"

namespace starling::causal {

bool Object::live() const {
  return std::ranges::any_of(siblings, [](const Sibling& sibling) { return !sibling.tombstone; });
}

bool Object::filled() const {
  return std::ranges::all_of(siblings, [this](const Sibling& sibling) { return context.covers(sibling.dot); });
}

const Sibling* Object::find(Dot dot) const {
  const auto it = std::ranges::find(siblings, dot, &Sibling::dot);
  return it == siblings.end() ? nullptr : &*it;
}

Object fill(Object object, const Seen& seen) {
  object.context.join(seen.base());
  return object;
}

Object strip(Object object, const Seen& seen) {
  object.context.drop_covered_by(seen.base());
  return object;
}

namespace {

/// A client's context covers the records that it has read, but a late attempt must still find them.
bool replaces(const VersionVector& context, const Sibling& sibling) {
  return context.covers(sibling.dot) && (!is_retry_record(sibling) || planted(Bug::retry_record_replaced));
}

/// Of both, sorted; each leaves those that the other's context covers and the other has not.
std::vector<Sibling> join_siblings(Object& x, Object& y) {
  const auto is_replaced = [&](const Sibling& ours) { return replaces(y.context, ours) && !y.find(ours.dot); };
  if (x.siblings.empty() || (x.siblings.size() == 1 && is_replaced(x.siblings.front()))) {  // as in most merges
    std::erase_if(y.siblings, [&](const Sibling& theirs) { return replaces(x.context, theirs); });
    return std::move(y.siblings);
  }
  std::vector<Sibling> merged;
  merged.reserve(x.siblings.size() + y.siblings.size());
  auto ours = x.siblings.begin();
  auto theirs = y.siblings.begin();
  while (ours != x.siblings.end() || theirs != y.siblings.end()) {
    const bool ours_first = theirs == y.siblings.end() || (ours != x.siblings.end() && ours->dot <= theirs->dot);
    const bool both = ours_first && theirs != y.siblings.end() && ours->dot == theirs->dot;
    Sibling& next = ours_first ? *ours++ : *theirs++;
    if (both) {
      next.flags |= theirs->flags & write_replaced_flag;
      if (next.replaces.empty()) next.replaces = std::move(theirs->replaces);  // a backup or a link leaves them out
      ++theirs;
    }
    const VersionVector& other = ours_first ? y.context : x.context;
    if (both || !replaces(other, next)) merged.push_back(std::move(next));
  }
  return merged;
}

}  // namespace

Object join(Object x, Object y) {
  join_into(x, std::move(y));
  return x;
}

void join_into(Object& x, Object&& y) {
  x.siblings = join_siblings(x, y);
  if (planted(Bug::smaller_sibling_dropped) && !x.siblings.empty())
    x.siblings.erase(x.siblings.begin(), x.siblings.end() - 1);
  if (x.context.differences().size() < y.context.differences().size())
    std::swap(x.context, y.context);  // the longer has room
  x.context.join(y.context);
}

Object put(Object object, const VersionVector& client_context, Sibling sibling) {
  if (!planted(Bug::overwritten_kept))
    std::erase_if(object.siblings, [&](const Sibling& old) { return replaces(client_context, old); });
  object.context.join(client_context);
  ensure(!object.context.covers(sibling.dot), "a put needs a dot that nobody has seen");
  object.context.advance(sibling.dot);
  object.siblings.insert(std::ranges::upper_bound(object.siblings, sibling.dot, {}, &Sibling::dot), std::move(sibling));
  return object;
}

namespace {

/// 0 for no dots, and for nothing else.
std::uint64_t hash_with(std::uint64_t hash, Dot dot) {
  const std::uint64_t next = hash_words(hash, dot.actor.value, dot.n);
  return next == 0 ? 1 : next;
}

}  // namespace

bool holds_unseen(const Object& object, const Seen& seen) {
  return std::ranges::any_of(object.siblings, [&](const Sibling& sibling) { return !seen.contains(sibling.dot); });
}

std::vector<Dot> live_dots(const Object& object) {
  std::vector<Dot> dots;
  for (const Sibling& sibling : object.siblings)
    if (!sibling.tombstone) dots.push_back(sibling.dot);
  return dots;
}

std::uint64_t digest(const Object& object) {
  std::uint64_t hash = 0;
  for (const Sibling& sibling : object.siblings) {
    if (sibling.tombstone) continue;
    hash = planted(Bug::digest_over_values) ? 31 * hash + hash64(sibling.value) : hash_with(hash, sibling.dot);
  }
  return hash;
}

std::uint64_t fingerprint(const Object& object) {
  std::uint64_t hash = 0;
  for (const Sibling& sibling : object.siblings) hash = hash_with(hash, sibling.dot);
  return hash;
}

}  // namespace starling::causal
