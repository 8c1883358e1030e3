#include "sim/check/writes_in_doubt.hpp"

#include <algorithm>
#include <functional>

#include "sim/check/replacement.hpp"

namespace starling::sim {

namespace {

/// A delete or touch in doubt that removes values which its client has not named.
struct Doubt {
  OpId write{};
  std::ptrdiff_t attempts_left{};
  Instant last_effect{-1ms};  ///< the latest that the reads so far may need
};

std::vector<Doubt> doubts_of(const KeyHistory& key) {
  std::vector<Doubt> doubts;
  for (const auto* writes : {&key.replacing_all(), &key.touches()})
    for (const OpId id : *writes)
      if (const Op& op = key.op(id); (op.unread || (op.kind == Op::Kind::touch && op.ttl)) &&
                                     key.lands_by(id, Exemptions::all()) == unbounded &&
                                     op.outcome == Outcome::in_doubt)
        doubts.push_back({id, std::max(std::ranges::count(op.attempts, Outcome::in_doubt, &Attempt::outcome), 1L)});
  return doubts;
}

/// Uses up the attempts without which the read would lack a value.
void explain(KeyHistory& key, const Op& read, std::vector<Doubt>& doubts) {
  const auto is_open = [&](const Doubt& one) { return one.attempts_left > 0 && key.op(one.write).began <= read.ended; };
  const auto needs = [&](const std::function<bool(const Doubt&)>& is_one_of) {
    for (const Doubt& one : doubts)
      key.bound(one.write, is_open(one) && !is_one_of(one) ? read.ended : one.last_effect);
    return !find_missing(key, read, Exemptions::all()).empty();
  };
  if (std::ranges::none_of(doubts, is_open) || !needs([](const Doubt&) { return true; })) return;

  // Any delete of one site explains as much as another, so they are needed as a group, and the first is used.
  const auto is_delete = [&](const Doubt& one) { return key.op(one.write).unread; };
  std::vector<Doubt*> used;
  for (SiteIndex site = 0; site < key.sites(); ++site) {
    const auto is_of_group = [&](const Doubt& one) { return is_delete(one) && key.op(one.write).site == site; };
    const auto first = std::ranges::find_if(doubts, [&](const Doubt& one) { return is_open(one) && is_of_group(one); });
    if (first != doubts.end() && needs(is_of_group)) used.push_back(&*first);
  }
  for (Doubt& one : doubts)
    if (is_open(one) && !is_delete(one) && needs([&](const Doubt& other) { return &other == &one; }))
      used.push_back(&one);

  // If those do not suffice, it is unknown which of the others has taken effect.
  if (needs([&](const Doubt& one) { return std::ranges::count(used, &one) == 0; }))
    for (Doubt& one : doubts)
      if (is_open(one)) one.last_effect = read.ended;
  for (Doubt* one : used) *one = {one->write, one->attempts_left - 1, read.ended};
}

}  // namespace

void bound_writes_in_doubt(KeyHistory& key) {
  std::vector<Doubt> doubts = doubts_of(key);
  if (doubts.empty()) return;
  std::vector<OpId> reads = key.reads();
  std::ranges::stable_sort(reads, {}, [&](OpId id) { return key.op(id).ended; });
  for (const OpId read : reads) explain(key, key.op(read), doubts);
  for (const Doubt& one : doubts) key.bound(one.write, one.attempts_left > 0 ? unbounded : one.last_effect);
}

}  // namespace starling::sim
