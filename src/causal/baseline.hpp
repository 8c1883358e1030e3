#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "causal/dot.hpp"

namespace starling::causal {

/// An immutable version vector with a name. The vectors of a partition share one, and hold only the entries in which
/// they differ from it. The entries of former actors therefore exist once, and not in every context, row and message.
///
/// A baseline says nothing about any write. An unsuitable one only costs bytes.
struct Baseline {
  std::uint64_t name{};
  std::vector<Dot> entries;  ///< as in VersionVector

  /// Returns the position of the actor's entry, or the number of entries if it has none.
  std::size_t index_of(ActorId actor) const {
    const auto entry = std::ranges::lower_bound(entries, actor, {}, &Dot::actor);
    return entry != entries.end() && entry->actor == actor ? entry - entries.begin() : entries.size();
  }
  std::uint64_t operator[](ActorId actor) const {
    const std::size_t index = index_of(actor);
    return index < entries.size() ? entries[index].n : 0;
  }
};

using BaselinePtr = std::shared_ptr<const Baseline>;

}  // namespace starling::causal
