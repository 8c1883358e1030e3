#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/error.hpp"
#include "port/peers.hpp"
#include "ring/ring.hpp"

namespace starling::topology {

/// What is to become of the members of a ring.
struct Intent {
  std::vector<ring::Member> come;
  std::vector<NodeId> go;
  bool swap{};          ///< the one that comes takes exactly the places of the one that goes
  std::string older{};  ///< the name of one that comes and cannot decode the ring; empty if there is none
  std::vector<ring::Member> relabelled{};  ///< members with their new zone, machine and weight
  std::uint32_t replicas{};                ///< the new replica count, or 0
  bool regroup{};                          ///< numbers the slices of an ungrouped ring (ring/slices.hpp)
  bool awaits_leavers{};                   ///< see ring::Member::is_awaited

  bool empty() const { return come.empty() && go.empty() && relabelled.empty() && replicas == 0 && !regroup; }
};

/// Returns why a node of an older release cannot join, and the remedy.
std::string too_old_to_join(std::string_view name);

/// Members that a change is not to count on: they cannot be reached, or do not answer.
std::set<NodeId> away(const port::View& view);
/// Returns the members while the intent is carried out. They have no machines until the upgrade is finished.
Result<std::vector<ring::Member>> members_after(const ring::Ring& ring, const Intent& intent);
/// The ring that begins it, planned without those that are `away` as far as that goes (ring::next_assignment()).
/// `invalid` for one that comes and is a member already, or goes and is none, and for an older node
/// after the upgrade is finished.
Result<ring::Ring> begin(const ring::Ring& settled, const Intent& intent, const std::set<NodeId>& away);
/// Nobody comes or goes, and the present assignment is not what it could be: the next step towards
/// that, if there is one.
std::optional<ring::Ring> rebalance(const ring::Ring& settled, const std::set<NodeId>& away);
/// A ring in which each node that came is a member and each that went is none any more, or is leaving.
/// New labels count only if no node comes or goes.
bool fulfils(const ring::Ring& ring, const Intent& intent);

/// Returns the settled rings that the change under way, and each one that follows by itself, will lead to. The first is
/// `ring` itself if that is settled.
std::vector<ring::Ring> series_from(const ring::Ring& ring, const std::set<NodeId>& away);

/// What a change would lead to, or has begun to.
struct Forecast {
  ring::Ring begun;
  ring::Ring last;  ///< settled, after the changes that follow by themselves
  std::uint32_t further_changes{};
  std::size_t moves_least{};
  std::set<NodeId> deferred{};  ///< members that are away, and get further partitions after `last` when they return
};
Forecast forecast(const ring::Ring& settled, ring::Ring begun, const std::set<NodeId>& away);

}  // namespace starling::topology
