#pragma once

#include <algorithm>
#include <cstdint>

#include "causal/object.hpp"
#include "causal/seen.hpp"

/// Tells a lost row from a delete.
///
/// A value goes only when another value or a tombstone replaces it, and a tombstone only after every replica has seen
/// it. So a join cannot empty the row of a replica that has applied every write it has seen, unless the other side has
/// lost a row. storage/verification.hpp tracks the partitions for which that premise holds.
namespace starling::causal {

/// Returns whether join(x, y) has no sibling. Both must be filled.
bool join_is_empty(const Object& x, const Object& y);

/// Returns whether `incoming` has a sibling that is new to the stripped row of a replica with `seen`.
inline bool brings_write(const Object& incoming, const Object& stored, const Seen& seen) {
  return std::ranges::any_of(incoming.siblings, [&](const Sibling& one) {
    return !seen.base().covers(one.dot) && !stored.context.covers(one.dot);
  });
}

enum class JoinCheck : std::uint8_t {
  sound,      ///< join as usual
  undecided,  ///< `theirs` knows writes that we lack, perhaps a delete; anti-entropy brings them first
  row_lost,   ///< nothing can have replaced our values
};
/// Checks the join of a verified replica's state with another replica's. Both must be filled.
JoinCheck check_for_lost_row(const Object& ours, const Object& theirs);

/// Picks between two states that each claim to have replaced the other: returns whether `x` has the later write.
/// Counters decide between writes of one actor, and hybrid clocks otherwise.
bool has_later_write(const Object& x, const Object& y);

}  // namespace starling::causal
