#include "ring/closest.hpp"

#include <algorithm>
#include <deque>
#include <limits>
#include <map>
#include <numeric>
#include <optional>
#include <utility>

#include "base/ensure.hpp"

namespace starling::ring {

namespace {

/// Any constant will do.
constexpr std::uint64_t shuffling_seed = 2;

/// The numbers below `width` for each row, shuffled within each of the ranges. In a large table, rows repeat.
class ShuffledRows {
 public:
  ShuffledRows(std::size_t rows, std::size_t width, std::span<const Domain> ranges, Random& random)
      : width_(width), rows_(std::min(rows, numbers_max / width)), numbers_(rows_ * width) {
    for (std::size_t row = 0; row < rows_; ++row) {
      const auto numbers = std::span(numbers_).subspan(row * width, width);
      std::iota(numbers.begin(), numbers.end(), std::uint16_t{0});
      for (const Domain& range : ranges) random.shuffle(numbers.subspan(range.first, range.end - range.first));
    }
  }
  std::size_t at(std::size_t row, std::size_t i) const { return numbers_[row % rows_ * width_ + i]; }

 private:
  static constexpr std::size_t numbers_max = 1 << 18;

  std::size_t width_;
  std::size_t rows_;
  std::vector<std::uint16_t> numbers_;
};

/// Where one unit can still go, or be taken back from.
struct Arc {
  std::size_t to{};
  std::int64_t cost{};
  std::size_t list{};  ///< that a member enters or leaves by this arc
};

/// The lists while they fill up, seen as a graph. Its nodes: each list; each slot (the places that
/// a list has for one zone); each member. A list's one place for a machine needs no node: while it is free, the slot
/// has arcs to the machine's members, and while it is taken, its holder has.
class Filling {
 public:
  Filling(const Lists& present, const Domains& domains, const FairBounds& fair, const Slices& slices,
          std::uint32_t length, Random random)
      : present_(present),
        lists_(present.size()),
        domains_(domains),
        fair_(fair),
        slices_(slices),
        outside_cost_(static_cast<std::int64_t>(lists_ * length + 1)),
        optional_cost_(outside_cost_ * outside_cost_),
        zone_order_(lists_, domains.zones.size(), std::vector{Domain{.first = 0, .end = domains.zones.size()}}, random),
        member_order_(lists_, fair.loads.size(), domains.zones, random),
        held_(lists_),
        lists_of_(fair.loads.size()),
        places_(lists_ * domains.zones.size()),
        loads_(fair.loads.size()) {}

  /// Numbers the members' arcs anew. An arc that appears later is not seen until the next call.
  void index_arcs() {
    for (auto& lists : lists_of_) lists.clear();
    for (std::size_t p = 0; p < lists_; ++p)
      for (const std::uint32_t member : held_[p]) lists_of_[member].push_back(p);
  }

  std::size_t nodes() const { return first_member() + loads_.size(); }
  std::size_t first_member() const { return lists_ + places_.size(); }
  bool is_member(std::size_t node) const { return node >= first_member(); }
  bool is_slot(std::size_t node) const { return !is_list(node) && !is_member(node); }
  /// Returns the zone of a slot or member.
  std::size_t zone_of(std::size_t node) const {
    return is_member(node) ? domains_.zone_of[node - first_member()] : zone_of_slot(node);
  }
  std::span<const Domain> zones() const { return domains_.zones; }
  /// Returns the extra cost of a place outside its member's slice.
  std::int64_t outside_cost() const { return outside_cost_; }

  /// Counts a node's arcs. The last ones of a slot lead to members that are new in its list and cost at least 1;
  /// they are nearly all arcs of the graph, and count only if `with_new`.
  std::size_t degree(std::size_t node, bool with_new) const {
    if (is_list(node)) return domains_.zones.size();
    if (is_member(node)) return lists_of_[node - first_member()].size() * machine_of(node - first_member()).size();
    return 1 + present_[list_of_slot(node)].size() + (with_new ? domains_.zones[zone_of_slot(node)].size() : 0);
  }
  std::optional<Arc> arc(std::size_t node, std::size_t i) const {
    if (is_list(node)) return list_to_slot(node, zone_order_.at(node, i));
    if (is_member(node)) return from_member(node - first_member(), i);
    return i == 0 ? slot_to_list(node) : slot_to_member(node, i - 1);
  }
  /// What it costs if one more unit ends here, where it may.
  std::optional<std::int64_t> end_cost(std::size_t node) const {
    if (!is_member(node)) return std::nullopt;
    return one_more(fair_.loads[node - first_member()], loads_[node - first_member()]);
  }

  void pass(std::size_t from, const Arc& arc) {
    if (is_list(from)) ++places_[arc.to - lists_];
    if (is_list(arc.to)) --places_[from - lists_];
    if (is_member(from)) std::erase(held_[arc.list], from - first_member());
    if (is_member(arc.to)) held_[arc.list].push_back(static_cast<std::uint32_t>(arc.to - first_member()));
  }
  void end_at(std::size_t node) { ++loads_[node - first_member()]; }

  const Lists& lists() const { return held_; }

 private:
  bool is_list(std::size_t node) const { return node < lists_; }
  std::size_t slot(std::size_t list, std::size_t zone) const { return lists_ + list * domains_.zones.size() + zone; }
  std::size_t list_of_slot(std::size_t node) const { return (node - lists_) / domains_.zones.size(); }
  std::size_t zone_of_slot(std::size_t node) const { return (node - lists_) % domains_.zones.size(); }
  const Domain& machine_of(std::size_t member) const { return domains_.machines[domains_.machine_of[member]]; }
  std::int64_t cost_of(std::size_t list, std::size_t member) const {
    return 1 - std::ranges::count(present_[list], member) + (slices_.contain(member, list) ? 0 : outside_cost_);
  }

  /// Up to the lower bound it costs nothing, and beyond it more than all places together.
  std::optional<std::int64_t> one_more(const Bounds& bounds, std::uint32_t now) const {
    if (now >= bounds.most) return std::nullopt;
    return now < bounds.least ? 0 : optional_cost_;
  }

  std::optional<Arc> list_to_slot(std::size_t list, std::size_t zone) const {
    const std::size_t node = slot(list, zone);
    const auto cost = one_more(fair_.spread[zone], places_[node - lists_]);
    if (!cost) return std::nullopt;
    return Arc{.to = node, .cost = *cost};
  }
  std::optional<Arc> slot_to_list(std::size_t node) const {
    const std::uint32_t places = places_[node - lists_];
    if (places == 0) return std::nullopt;
    const bool spare = places > fair_.spread[zone_of_slot(node)].least;
    return Arc{.to = list_of_slot(node), .cost = spare ? -optional_cost_ : 0};
  }
  std::optional<Arc> slot_to_member(std::size_t node, std::size_t i) const {
    const std::size_t list = list_of_slot(node);
    const std::size_t zone = zone_of_slot(node);
    const auto& present = present_[list];
    const std::size_t member =
        i < present.size() ? present[i] : member_order_.at(list, domains_.zones[zone].first + i - present.size());
    const auto on_its_machine = [&](std::uint32_t other) {
      return domains_.machine_of[other] == domains_.machine_of[member];
    };
    if (domains_.zone_of[member] != zone || std::ranges::any_of(held_[list], on_its_machine)) return std::nullopt;
    return Arc{.to = first_member() + member, .cost = cost_of(list, member), .list = list};
  }
  /// A member gives its place in a list back to the slot, or to another member of its machine.
  std::optional<Arc> from_member(std::size_t member, std::size_t i) const {
    const Domain& machine = machine_of(member);
    const std::size_t list = lists_of_[member][i / machine.size()];
    const std::size_t other = machine.first + i % machine.size();
    if (std::ranges::count(held_[list], member) == 0) return std::nullopt;
    const std::int64_t refund = cost_of(list, member);
    if (other == member) return Arc{.to = slot(list, domains_.zone_of[member]), .cost = -refund, .list = list};
    return Arc{.to = first_member() + other, .cost = cost_of(list, other) - refund, .list = list};
  }

  const Lists& present_;
  std::size_t lists_;
  const Domains& domains_;
  const FairBounds& fair_;
  const Slices& slices_;
  std::int64_t outside_cost_;
  std::int64_t optional_cost_;
  ShuffledRows zone_order_;
  ShuffledRows member_order_;
  Lists held_;
  std::vector<std::vector<std::size_t>> lists_of_;  ///< by member, as of index_arcs()
  std::vector<std::uint32_t> places_;  ///< by slot: how many of them are filled
  std::vector<std::uint32_t> loads_;   ///< by member: in how many lists it is
};

/// Fills all lists of a graph with units of flow, the cheapest first.
class Filler {
 public:
  Filler(Filling& filling, std::size_t lists, std::uint32_t length, Random random)
      : filling_(filling),
        missing_(lists, length),
        order_(lists),
        distances_(filling.nodes()),
        tried_(filling.nodes()) {
    std::iota(order_.begin(), order_.end(), std::size_t{0});
    random.shuffle(std::span(order_));
  }

  void run() {
    while (std::ranges::any_of(missing_, [](std::uint32_t places) { return places != 0; })) {
      filling_.index_arcs();
      measure();
      ensure(shortest_ != unreached, "lists within the bounds exist");
      std::ranges::fill(tried_, 0);
      untried_.clear();
      for (std::size_t node = filling_.first_member(); node < filling_.nodes(); ++node)
        ++untried_[{filling_.zone_of(node), distances_[node]}];
      // One place of each list in turn, so that what must be given up is spread over the lists.
      while (fill_one_each()) continue;
    }
  }

 private:
  static constexpr std::int64_t unreached = std::numeric_limits<std::int64_t>::max();
  static constexpr std::size_t dead_end = std::numeric_limits<std::size_t>::max();
  /// An arc is as long as its cost and, far behind that, 1: so no cycle is free, and the arcs of shortest paths make
  /// none. A path has at most four arcs for each member.
  static constexpr std::int64_t cost_factor = 16 * members_max;
  static std::int64_t length_of(std::int64_t cost) { return cost * cost_factor + 1; }

  /// Distances from the lists that miss something (Bellman, Ford: some arcs give a cost back).
  void measure() {
    std::ranges::fill(distances_, unreached);
    shortest_ = unreached;
    std::vector<bool> waiting(distances_.size());
    std::deque<std::size_t> open;
    std::vector<std::int64_t> farthest(filling_.zones().size(), unreached);  // by zone: no member is farther
    const auto reach = [&](std::size_t node, std::int64_t distance) {
      if (distance >= distances_[node]) return;
      distances_[node] = distance;
      if (!waiting[node]) open.push_back(node);
      waiting[node] = true;
    };
    for (const std::size_t list : order_)
      if (missing_[list] != 0) reach(list, 0);
    while (!open.empty()) {
      const std::size_t node = open.front();
      open.pop_front();
      waiting[node] = false;
      const bool with_new =
          filling_.is_slot(node) && distances_[node] + length_of(1) < farthest[filling_.zone_of(node)];
      const std::size_t degree = filling_.degree(node, with_new);
      for (std::size_t i = 0; i < degree; ++i)
        if (const auto arc = filling_.arc(node, i)) reach(arc->to, distances_[node] + length_of(arc->cost));
      if (with_new) farthest[filling_.zone_of(node)] = farthest_in(filling_.zones()[filling_.zone_of(node)]);
    }
    for (std::size_t node = 0; node < distances_.size(); ++node)
      if (const auto cost = filling_.end_cost(node); cost && distances_[node] != unreached)
        shortest_ = std::min(shortest_, distances_[node] + length_of(*cost));
  }

  std::int64_t farthest_in(const Domain& zone) const {
    return std::ranges::max(std::span(distances_).subspan(filling_.first_member() + zone.first, zone.size()));
  }

  bool fill_one_each() {
    bool filled = false;
    for (const std::size_t list : order_)
      if (missing_[list] != 0 && push(list)) {
        --missing_[list];
        filled = true;
      }
    return filled;
  }

  /// Takes one unit from here along a shortest path. What leads nowhere is not tried again.
  bool push(std::size_t node) {
    if (tried_[node] == dead_end) return false;
    if (const auto cost = filling_.end_cost(node); cost && distances_[node] + length_of(*cost) == shortest_) {
      filling_.end_at(node);
      return true;
    }
    const auto has_untried = [&](std::int64_t cost) {
      return untried_[{filling_.zone_of(node), distances_[node] + length_of(cost)}] > 0;
    };
    const bool with_new = filling_.is_slot(node) && (has_untried(1) || has_untried(1 + filling_.outside_cost()));
    const std::size_t degree = filling_.degree(node, with_new);
    for (std::size_t& i = tried_[node]; i < degree; ++i) {
      const auto arc = filling_.arc(node, i);
      if (!arc || distances_[arc->to] != distances_[node] + length_of(arc->cost) || !push(arc->to)) continue;
      filling_.pass(node, *arc);
      return true;
    }
    tried_[node] = dead_end;
    if (filling_.is_member(node)) --untried_[{filling_.zone_of(node), distances_[node]}];
    return false;
  }

  Filling& filling_;
  std::vector<std::uint32_t> missing_;   ///< by list: places
  std::vector<std::size_t> order_;       ///< of the lists
  std::vector<std::int64_t> distances_;  ///< by node
  std::int64_t shortest_{};              ///< to where a unit may end
  std::vector<std::size_t> tried_;       ///< by node: its arcs before this one are of no use
  /// By zone and distance: the number of members that are not known as dead ends.
  std::map<std::pair<std::size_t, std::int64_t>, std::size_t> untried_;
};

bool within_bounds(const Lists& lists, const Domains& domains, const FairBounds& fair, std::uint32_t length) {
  std::vector<std::size_t> loads(fair.loads.size());
  std::vector<std::size_t> places(fair.spread.size());
  const auto machine_of = [&](std::uint32_t member) { return domains.machine_of[member]; };
  for (const auto& list : lists) {
    std::ranges::fill(places, 0);
    for (const std::uint32_t member : list) {
      if (std::ranges::count(list, machine_of(member), machine_of) > 1) return false;
      ++loads[member];
      ++places[domains.zone_of[member]];
    }
    if (list.size() != length || !std::ranges::equal(fair.spread, places, &Bounds::contain)) return false;
  }
  return std::ranges::equal(fair.loads, loads, &Bounds::contain);
}

bool within_slices(const Lists& lists, const Slices& slices) {
  for (std::size_t list = 0; list < lists.size(); ++list)
    for (const std::uint32_t member : lists[list])
      if (!slices.contain(member, list)) return false;
  return true;
}

}  // namespace

Lists closest_lists(const Lists& present, const Domains& domains, const FairBounds& fair, const Slices& slices,
                    std::uint32_t length) {
  if (within_bounds(present, domains, fair, length) && within_slices(present, slices)) return present;
  Random random(shuffling_seed);
  Filling filling(present, domains, fair, slices, length, random.fork());
  Filler(filling, present.size(), length, random.fork()).run();
  return filling.lists();
}

}  // namespace starling::ring
