#include "ring/next_assignment.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "base/ensure.hpp"
#include "ring/closest.hpp"

namespace starling::ring {

namespace {

using List = Lists::value_type;

List missing_in(const List& list, const List& from) {
  List missing;
  std::ranges::copy_if(from, std::back_inserter(missing),
                       [&](std::uint32_t member) { return std::ranges::count(list, member) == 0; });
  return missing;
}

/// Who is to be, and what that asks of the lists. Members have numbers here: those that stay, zone by zone, then those
/// that leave.
class Goal {
 public:
  static Result<Goal> make(const Ring& ring, std::vector<Member> members, std::uint32_t replicas) {
    auto checked = checked_members(std::move(members));
    if (!checked) return std::unexpected(checked.error());
    Goal goal(*std::move(checked));
    if (goal.staying_ == 0) return fail(ErrorCode::invalid, "a member must stay and own the partitions");
    for (const Member& member : ring.members())
      if (!goal.numbers_.contains(member.id) && !ring.partitions_of(member.id).empty())
        return fail(ErrorCode::invalid,
                    fmt::format("node {} owns partitions: name it as leaving", to_string(member.id)));
    const auto staying = std::span(goal.members_).first(goal.staying_);
    goal.length_ = std::min(replicas != 0 ? replicas : ring.replicas(), static_cast<std::uint32_t>(goal.staying_));
    goal.domains_ = Domains(staying, goal.length_);
    goal.fair_ = fair_bounds(staying, goal.domains_, ring.partitions(), goal.length_);
    goal.slices_ = Slices(staying, goal.domains_, ring.partitions(), goal.length_);
    return goal;
  }

  /// Of each list in the end.
  std::uint32_t length() const { return length_; }
  std::span<const Bounds> loads() const { return fair_.loads; }
  std::size_t members() const { return members_.size(); }
  bool stays(std::uint32_t member) const { return member < staying_; }
  /// Those who stay and can fetch something now.
  List there(const std::set<NodeId>& away) const {
    List there;
    for (std::uint32_t member = 0; member < staying_; ++member)
      if (!away.contains(members_[member].id)) there.push_back(member);
    return there;
  }
  /// So many places of a member, by its weight.
  std::uint64_t burden(std::uint32_t member, std::uint32_t places) const {
    return std::uint64_t{places} * weight_max / members_[member].weight;
  }
  /// Counts the other members of a list that are on this one's machine.
  auto on_machine(std::uint32_t member, const List& list) const {
    return std::ranges::count_if(
        list, [&](std::uint32_t other) { return other != member && share_machine(members_[member], members_[other]); });
  }
  /// How many of a list are on this one's machine, and in its zone.
  auto neighbours(std::uint32_t member, const List& list) const {
    const std::string& zone = members_[member].zone;
    return std::pair(on_machine(member, list),
                     std::ranges::count_if(list, [&](std::uint32_t other) { return members_[other].zone == zone; }));
  }

  Lists numbered(const Ring& ring) const {
    Lists lists;
    for (const PreferenceList& owners : ring.parts().present) {
      List& list = lists.emplace_back();
      for (const NodeId owner : owners) list.push_back(numbers_.at(owner));
    }
    return lists;
  }
  Assignment named(const Lists& lists) const {
    Assignment assignment;
    for (const List& list : lists) {
      PreferenceList& owners = assignment.emplace_back();
      for (const std::uint32_t member : list) owners.push_back(members_[member].id);
    }
    return assignment;
  }
  Lists closest(Lists lists) const {
    for (List& list : lists) std::erase_if(list, [this](std::uint32_t member) { return !stays(member); });
    return closest_lists(lists, domains_, fair_, slices_, length_);
  }

 private:
  explicit Goal(std::vector<Member> members) : members_(std::move(members)) {
    sort_by_domain(members_);
    const auto leaving = std::ranges::stable_partition(
        members_, [](const Member& member) { return member.standing != Standing::leaving; });
    staying_ = members_.size() - leaving.size();
    for (const Member& member : members_) numbers_.emplace(member.id, static_cast<std::uint32_t>(numbers_.size()));
  }

  std::vector<Member> members_;
  std::map<NodeId, std::uint32_t> numbers_;
  std::size_t staying_{};
  std::uint32_t length_{};
  Domains domains_;
  FairBounds fair_;
  Slices slices_;
};

/// Brings lists nearer to others, each by a place.
class Step {
 public:
  /// `there`: who can fetch something now.
  Step(const Goal& goal, const Lists& from, const Lists& to, List there)
      : goal_(goal), lists_(from), to_(to), there_(std::move(there)), loads_(goal.members()) {
    for (const List& list : to_)
      for (const std::uint32_t member : list) ++loads_[member];
  }

  Lists run() && {
    const std::size_t length = lists_.front().size();
    if (length < goal_.length())
      grow();
    else if (!replace())
      shrink(length);
    return std::move(lists_);
  }

 private:
  void grow() {
    for (std::size_t p = 0; p < lists_.size(); ++p)
      lists_[p].push_back(newcomer(lists_[p], missing_in(lists_[p], to_[p])));
  }

  /// False if all that is to come is there. Who stays keeps the place of a member that is away.
  bool replace() {
    bool replaced = false;
    for (std::size_t p = 0; p < lists_.size(); ++p) {
      const List comes = missing_in(lists_[p], to_[p]);
      if (comes.empty()) continue;
      const auto gone = std::ranges::find(lists_[p], leaver(lists_[p], missing_in(to_[p], lists_[p])));
      List others = lists_[p];
      std::erase(others, *gone);
      if (goal_.stays(*gone) && able(comes, others).empty()) continue;
      *gone = newcomer(others, comes);
      replaced = true;
    }
    return replaced;
  }

  void shrink(std::size_t length) {
    if (length == goal_.length()) return;
    for (std::size_t p = 0; p < lists_.size(); ++p)
      std::erase(lists_[p], leaver(lists_[p], missing_in(to_[p], lists_[p])));
  }

  /// Machines and zones first: what is on the way should be spread too.
  std::uint32_t newcomer(const List& list, const List& comes) {
    const auto neighbours = [&](std::uint32_t m) { return goal_.neighbours(m, list); };
    if (const List now = able(comes, list); !now.empty()) return *std::ranges::min_element(now, {}, neighbours);
    const List others = missing_in(list, there_);
    if (others.empty()) return *std::ranges::min_element(comes, {}, neighbours);
    const std::uint32_t instead = *std::ranges::min_element(
        others, {}, [&](std::uint32_t m) { return std::pair(neighbours(m), goal_.burden(m, loads_[m] + 1)); });
    ++loads_[instead];
    return instead;
  }
  /// Returns the members that can enter the list now: they are there, and none of the others has a less used machine.
  List able(const List& members, const List& list) const {
    const auto on_machine = [&](std::uint32_t member) { return goal_.on_machine(member, list); };
    const auto fewest = on_machine(std::ranges::min(members, {}, on_machine));
    List able;
    std::ranges::copy_if(members, std::back_inserter(able), [&](std::uint32_t member) {
      return std::ranges::binary_search(there_, member) && on_machine(member) == fewest;
    });
    return able;
  }
  std::uint32_t leaver(const List& list, const List& goes) const {
    return *std::ranges::max_element(
        goes, {}, [&](std::uint32_t m) { return std::pair(!goal_.stays(m), goal_.neighbours(m, list)); });
  }

  const Goal& goal_;
  Lists lists_;
  const Lists& to_;
  List there_;
  std::vector<std::uint32_t> loads_;  ///< by member: in how many lists it is to be, those of members that are away too
};

}  // namespace

Result<Assignment> next_assignment(const Ring& settled, const std::vector<Member>& members,
                                   const std::set<NodeId>& away, std::uint32_t replicas) {
  ensure(settled.settled(), "one change at a time");
  const auto goal = Goal::make(settled, members, replicas);
  if (!goal) return std::unexpected(goal.error());
  const Lists present = goal->numbered(settled);
  Lists next = Step(*goal, present, goal->closest(present), goal->there(away)).run();
  rebalance_places(next, goal->members());
  return goal->named(next);
}

Result<Assignment> replace_member(const Ring& settled, NodeId gone, NodeId come) {
  ensure(settled.settled(), "one change at a time");
  if (settled.partitions_of(gone).empty())
    return fail(ErrorCode::invalid, fmt::format("node {} has no partitions to take over", to_string(gone)));
  if (!settled.partitions_of(come).empty())
    return fail(ErrorCode::invalid, fmt::format("node {} has partitions of its own already", to_string(come)));
  Assignment assignment = settled.parts().present;
  for (PreferenceList& list : assignment) std::ranges::replace(list, gone, come);
  return assignment;
}

std::size_t moves_least(const Ring& settled, const std::vector<Member>& members, std::uint32_t replicas) {
  ensure(settled.settled(), "one change at a time");
  const auto goal = Goal::make(settled, members, replicas);
  ensure(goal.has_value(), "members that a series of changes can lead to");
  std::vector<std::uint32_t> loads(goal->members());
  for (const List& list : goal->numbered(settled))
    for (const std::uint32_t member : list) ++loads[member];
  std::size_t missing = 0;
  std::size_t kept = 0;
  for (std::size_t m = 0; m < goal->loads().size(); ++m) {
    const Bounds bounds = goal->loads()[m];
    missing += bounds.least - std::min(bounds.least, loads[m]);
    kept += std::min(bounds.most, loads[m]);
  }
  const std::size_t places = std::size_t{settled.partitions()} * goal->length();
  return std::max(missing, places - std::min(places, kept));
}

}  // namespace starling::ring
