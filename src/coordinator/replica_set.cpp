#include "coordinator/replica_set.hpp"

#include <algorithm>

#include "base/ensure.hpp"
#include "base/planted.hpp"
#include "coordinator/own_zone.hpp"

namespace starling::coordinator {

ReplicaSet::ReplicaSet(std::span<const NodeId> list, NodeId self) {
  ensure(list.size() <= nodes_.size(), "a preference list of impossible length");
  for (const NodeId node : list) nodes_[size_++] = node;
  move_up(self, 0);
}

ReplicaSet ReplicaSet::of_reads(const Step& step, PartitionId partition, bool registers) {
  const View& view = step.view;
  const NodeId self = step.self;
  if (planted(Bug::newcomer_read)) return {view.ring.write_lists(partition)[1], self};
  ReplicaSet set(view.ring.preference_list(partition), self);
  if (registers && set.size() > 1)
    set.put_last([proposer = set[set[0] == self ? 1 : 0]](NodeId node) { return node == proposer; });
  else if (const auto reader = view.reader())
    set.move_up(*reader, 1);
  const OwnZone zone(view.ring, self);
  if (zone.named()) set.put_last([&](NodeId node) { return zone.is_remote(node); });
  set.put_fast_first(step);
  if (view.flow != nullptr && view.flow->has_slow_link(view.now))
    set.put_last([busiest = view.flow->busiest_link(set.nodes(), view.now)](NodeId node) { return node == busiest; });
  if (zone.named()) set.put_last([&](NodeId node) { return view.peers.suspected(node); });
  if (view.owed != nullptr && !view.owed->empty()) set.put_last([&](NodeId node) { return view.is_behind(node); });
  if (view.slow_disks != nullptr && !view.slow_disks->empty())
    set.put_last([&](NodeId node) { return view.has_slow_disk(node); });
  // The delay of hedges follows the latency, so each wait for a replica that hangs would lengthen the next one.
  if (flow::hedge_backoff(view) != Duration())
    set.put_last([&](NodeId node) { return view.flow->hangs(node, view.now); });
  return set;
}

ReplicaSet ReplicaSet::of_writes(const ring::Ring& ring, PartitionId partition, NodeId self) {
  ReplicaSet set(ring.preference_list(partition), self);
  if (ring.settled()) return set;
  for (const auto list : ring.write_lists(partition)) set.add(list);
  set.move_up(self, 0);
  return set;
}

void ReplicaSet::put_fast_first(const Step& step) {
  // Smaller differences come from the sizes of the answers, and from scheduling.
  static constexpr Duration margin = 20ms;
  const auto is_much_faster = [&](NodeId node, NodeId other) {
    const Duration slower = step.replica_latencies.of(other, step.view.now);
    if (slower <= margin) return false;
    const OwnZone zone(step.view.ring, step.self);
    const bool leaves_zone = zone.is_remote(node) && !zone.is_remote(other);
    const Duration faster = step.replica_latencies.of(node, step.view.now);
    return slower > faster * 3 / 2 + (leaves_zone ? step.config.hedge_remote_floor : margin);
  };
  for (std::uint32_t next = nodes_[0] == step.self ? 2 : 1; next < size_; ++next)
    for (std::uint32_t place = next; place > 0 && is_much_faster(nodes_[place], nodes_[place - 1]); --place)
      std::swap(nodes_[place], nodes_[place - 1]);
}

void ReplicaSet::add(std::span<const NodeId> list) {
  for (const NodeId node : list) {
    if (contains(node)) continue;
    ensure(size_ < nodes_.size(), "preference lists of impossible length");
    nodes_[size_++] = node;
  }
}

void ReplicaSet::move_up(NodeId node, std::uint32_t place) {
  ensure(size_ > 0, "a partition has replicas");
  for (std::uint32_t from = size_ - 1; from > place; --from)
    if (nodes_[from] == node) std::swap(nodes_[from], nodes_[from - 1]);
}

std::optional<std::uint32_t> ReplicaSet::place_of(NodeId node) const {
  for (std::uint32_t place = 0; place < size_; ++place)
    if (nodes_[place] == node) return place;
  return std::nullopt;
}

Duration ReplicaSet::hedge_ceiling(const Step& step) const {
  if (step.view.flow == nullptr || planted(Bug::far_reads_hedged)) return step.config.hedge_ceiling;
  std::optional<Duration> nearest;
  for (const NodeId node : nodes())
    if (const Duration round_trip = step.view.flow->round_trip(node); round_trip != Duration())
      nearest = std::min(nearest.value_or(round_trip), round_trip);
  return std::max(step.config.hedge_ceiling, nearest.value_or(Duration()) * 5 / 4);
}

std::uint32_t ReplicaSet::places_of(std::span<const NodeId> list) const {
  std::uint32_t places = 0;
  for (const NodeId node : list)
    if (const auto place = place_of(node)) places |= 1U << *place;
  return places;
}

}  // namespace starling::coordinator
