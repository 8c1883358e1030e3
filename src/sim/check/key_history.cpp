#include "sim/check/key_history.hpp"

#include <algorithm>

namespace starling::sim {

KeyHistory::KeyHistory(const History& history, std::vector<OpId> ids, const Ending& ending)
    : history_(history),
      ids_(std::move(ids)),
      promises_(ending.replicas, ending.losses, ending.moves, ending.calm),
      ending_(ending) {
  std::ranges::stable_sort(ids_, {}, [this](OpId id) { return op(id).began; });
  for (const OpId id : ids_) {
    const Op& one = op(id);
    known_[id];
    if (one.ranged != Op::Ranged::none) continue;
    if (one.is_write() ? one.outcome == Outcome::refused : one.outcome != Outcome::done) continue;
    (!one.is_write() ? reads_ : one.kind == Op::Kind::touch ? touches_ : writes_).push_back(id);
    if (one.replaces_all()) replacing_all_.push_back(id);
    for (const OpId put : one.covers) known_[put].covering.push_back(id);
    for (const OpId put : one.values) known_[put].first_read = std::min(known_[put].first_read, one.ended);
  }
}

bool KeyHistory::may_repeat(OpId write, Exemptions allowed) const {
  return op(write).unrecognised && allowed.has(*op(write).unrecognised) && op(write).may_be_twice();
}

Instant KeyHistory::lands_by(OpId id, Exemptions allowed) const {
  const Op& write = op(id);
  if (may_repeat(id, allowed)) return unbounded;
  const bool is_over = write.outcome == Outcome::done ||
                       (write.outcome == Outcome::in_doubt && !allowed.has(Exemption::write_in_doubt));
  if (is_over) return write.ended;
  return std::min(known_.at(id).bound, write.may_be_twice() ? unbounded : known_.at(id).first_read);
}

bool KeyHistory::majority_knows(OpId write, Instant from, Instant to, Exemptions allowed) const {
  if (op(write).ended >= from) return false;
  const Op read{.key = key(), .strength = Op::Strength::majority, .began = from, .ended = to};
  return promises_.is_shown_to(read, op(write), allowed) && !may_repeat(write, allowed);
}

bool KeyHistory::has_read(OpId write, OpId earlier, Exemptions allowed) const {
  return op(write).strength != Op::Strength::one && !op(write).sloppy &&
         majority_knows(earlier, op(write).began, lands_by(write, allowed), allowed);
}

}  // namespace starling::sim
