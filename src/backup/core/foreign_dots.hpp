#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "causal/object.hpp"

/// A join presumes that a dot names one write. Between a fork made before release 0.5.0 and its relatives that is false
/// (causal/fork_mark.hpp), and a join would take unseen values for replaced ones. Such a restore renames the saved
/// actors first, so that neither side covers the other's writes.
namespace starling::backup {

/// The cluster that a backup was taken of, as the restored cluster relates to it.
struct Origin {
  std::uint64_t foreign_id{};  ///< a hash of its id; 0: it is the restored cluster itself
  bool collides{};             ///< some dot is known to name different writes in the two
};

/// Returns the state to join with `current`: `saved` itself, or with renamed actors if the dots may collide. The new
/// names depend only on the origin, so repeated restores and later backups still replace earlier ones. Writes that
/// `current` has under another dot are left out.
causal::Object joinable(causal::Object saved, const causal::Object& current, const Origin& origin);

/// Indexes the writes in one partition of a backup, to find collisions where neither cluster has the fork mark.
class SavedDots {
 public:
  void add(BytesView key, const causal::Object& state);
  /// Returns whether the backup knows any actor of this state.
  bool shares_actor(const causal::Object& state) const;
  /// Returns whether the state has a dot that names another write in the backup.
  bool collides(BytesView key, const causal::Object& state) const;

 private:
  std::set<ActorId> actors_;
  std::map<causal::Dot, std::uint64_t> writes_;  ///< a hash of key and time
};

}  // namespace starling::backup
