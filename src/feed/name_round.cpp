#include "feed/name_round.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "causal/abbreviation.hpp"
#include "sites/replicas/survey.hpp"

namespace starling::feed {

namespace {

constexpr Duration minority_timeout = 400ms;

/// Returns nothing unless the answer has keys of the partition in order, between `after` and its end.
std::optional<ReplicaNames> checked_names(NodeId node, wire::FoundNames found, const wire::NameSearch& search,
                                          const ring::Ring& ring) {
  const auto key_after = [&](const ring::Key& last, Bytes bytes) -> std::optional<ring::Key> {
    auto key = ring::Key::from_bytes(std::move(bytes));
    if (!key || *key <= last || ring.partition_of(key->token) != search.partition) return std::nullopt;
    return *std::move(key);
  };
  const ring::Key start = search.after.empty() ? ring::Key{} : ring::Key::from_bytes(search.after).value();
  ReplicaNames names{.node = node,
                     .seen = std::move(found.seen),
                     .lacks_deletes = found.lacks_deletes,
                     .holds_unsettled = found.holds_unsettled};
  for (Bytes& bytes : found.keys) {
    auto key = key_after(names.keys.empty() ? start : names.keys.back(), std::move(bytes));
    if (!key) return std::nullopt;
    names.keys.push_back(*std::move(key));
  }
  if (found.complete_to.empty()) return names;
  auto end = key_after(start, std::move(found.complete_to));
  if (!end || (!names.keys.empty() && *end < names.keys.back())) return std::nullopt;
  names.complete_to = *std::move(end);
  return names;
}

/// Returns whether the answers so far show that a position is valid.
bool is_conclusive(const PartitionNames& names) {
  const causal::Seen& since = names.search.since;
  return (since.empty() || !names.answers.front().lacks_deletes) && names.held.covers(names.search.known) &&
         names.held.covers(causal::without_references(since));
}

/// Collects the replies of one round.
struct NameCollector : std::enable_shared_from_this<NameCollector> {
  void add(NodeId node, const std::vector<std::size_t>& asked, wire::FindNamesReply reply, const ring::Ring& ring) {
    round.heard.insert(node);
    round.highest_round = std::max(round.highest_round, reply.highest_round);
    if (reply.running_since_ms != 0) round.running_since_ms = std::min(round.running_since_ms, reply.running_since_ms);
    for (std::size_t i = 0; i < asked.size(); ++i) {
      PartitionNames& names = round.partitions[asked[i]];
      if (i >= reply.partitions.size()) {
        names.is_postponed = true;
      } else if (wire::FoundNames& found = reply.partitions[i]; found.error) {
        names.rings_differ |= found.error->code == ErrorCode::stale_ring;
      } else if (auto answer = checked_names(node, std::move(found), names.search, ring)) {
        names.held.join(answer->seen);
        const auto place =
            std::ranges::upper_bound(names.answers, answer->lacks_deletes, {}, &ReplicaNames::lacks_deletes);
        names.answers.insert(place, *std::move(answer));
      }
    }
  }

  bool is_decided(bool is_late, const ring::Ring& ring) const {
    const auto has_result = [is_late](const PartitionNames& names) {
      if (!names.has_majority()) return is_late && (names.rings_differ || names.is_postponed);
      // A start from now should skip every done write, and only all replicas together can tell which are done.
      const bool starts = names.search.names_max == 0 && names.seen_by_majority() != names.held;
      return is_late || (!starts && is_conclusive(names));
    };
    const auto is_checked = [&](PartitionId partition) { return has_majority(round.heard, partition, ring); };
    return awaited == 0 ||
           (std::ranges::all_of(round.partitions, has_result) && std::ranges::all_of(checked, is_checked));
  }

  void finish_if_decided(sites::Runner& runner) {
    if (!then) return;
    if (is_decided(runner.now() >= late_at, runner.ring())) return std::exchange(then, {})(std::move(round));
    if (is_decided(true, runner.ring()) && !std::exchange(has_timer, true))
      runner.after(late_at - runner.now(), [&runner, self = shared_from_this()] { self->finish_if_decided(runner); });
  }

  std::function<void(NameRound)> then;  ///< empty once it was called
  NameRound round;
  std::vector<PartitionId> checked;
  std::size_t awaited{};
  Instant late_at;  ///< from then on it does not wait for a minority
  bool has_timer{};
};

}  // namespace

causal::Seen PartitionNames::seen_by_majority() const {
  std::vector<causal::Seen> sets;
  for (const ReplicaNames& answer : answers) sets.push_back(answer.seen);
  return sites::common_dots(sets, majority);
}

bool has_majority(const std::set<NodeId>& nodes, PartitionId partition, const ring::Ring& ring) {
  const auto replicas = ring.preference_list(partition);
  const auto count = std::ranges::count_if(replicas, [&](NodeId node) { return nodes.contains(node); });
  return std::cmp_greater_equal(count, sites::majority_of(replicas));
}

void find_names(sites::Runner& runner, std::vector<wire::NameSearch> searches, std::vector<PartitionId> checked,
                const wire::ChangeFilter& filter, std::shared_ptr<ReplicaReports> reports,
                std::function<void(NameRound)> then) {
  const auto collector = std::make_shared<NameCollector>();
  collector->then = std::move(then);
  std::vector<PartitionNames>& partitions = collector->round.partitions;
  std::map<NodeId, std::vector<std::size_t>> by_node;
  for (wire::NameSearch& search : searches) {
    const auto replicas = runner.ring().preference_list(search.partition);
    for (const NodeId node : replicas) by_node[node].push_back(partitions.size());
    partitions.push_back({std::move(search), replicas.size(), sites::majority_of(replicas)});
  }
  for (const PartitionId partition : checked)
    for (const NodeId node : runner.ring().preference_list(partition)) by_node.try_emplace(node);
  collector->checked = std::move(checked);
  collector->awaited = by_node.size();
  collector->late_at = runner.now() + minority_timeout;
  for (auto& [node, asked] : by_node) {
    wire::FindNames request{.filter = filter, .known = reports->known(node)};
    ReplicaReports::Asked noted{runner.now(), request.known};
    for (const std::size_t index : asked) {
      const wire::NameSearch& search = request.searches.emplace_back(partitions[index].search);
      noted.searched.emplace_back(search.partition, search.version);
    }
    auto on_reply = [&runner, collector, reports, node, asked = std::move(asked),
                     noted = std::move(noted)](Result<wire::FindNamesReply> reply) {
      --collector->awaited;
      if (reply) reports->add(node, noted, *reply);
      if (reply && collector->then) collector->add(node, asked, *std::move(reply), runner.ring());
      collector->finish_if_decided(runner);
    };
    runner.ask(node, std::move(request), std::move(on_reply));
  }
}

}  // namespace starling::feed
