#include "feed/name_round.hpp"

#include <algorithm>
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
struct NameCollector {
  void add(NodeId node, const std::vector<std::size_t>& asked, wire::FindNamesReply reply, const ring::Ring& ring) {
    round.stamps[node] = reply.write_stamp;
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

  void finish_if_decided() {
    const auto is_decided = [this](const PartitionNames& names) {
      if (!names.has_majority()) return is_late && (names.rings_differ || names.is_postponed);
      // A start from now should skip every done write, and only all replicas together can tell which are done.
      const bool starts = names.search.names_max == 0 && names.seen_by_majority() != names.held;
      return is_late || (!starts && is_conclusive(names));
    };
    if (then && (awaited == 0 || std::ranges::all_of(round.partitions, is_decided)))
      std::exchange(then, {})(std::move(round));
  }

  std::function<void(NameRound)> then;  ///< empty once it was called
  NameRound round;
  std::size_t awaited{};
  bool is_late{};
};

}  // namespace

causal::Seen PartitionNames::seen_by_majority() const {
  std::vector<causal::Seen> sets;
  for (const ReplicaNames& answer : answers) sets.push_back(answer.seen);
  return sites::common_dots(sets, majority);
}

void find_names(sites::Runner& runner, std::vector<wire::NameSearch> searches, const wire::ChangeFilter& filter,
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
  collector->awaited = by_node.size();
  for (const auto& entry : by_node) {
    wire::FindNames request{.filter = filter};
    for (const std::size_t index : entry.second) request.searches.push_back(partitions[index].search);
    runner.ask(entry.first, std::move(request), [&runner, collector, entry](Result<wire::FindNamesReply> reply) {
      --collector->awaited;
      if (reply && collector->then) collector->add(entry.first, entry.second, *std::move(reply), runner.ring());
      collector->finish_if_decided();
    });
  }
  runner.after(minority_timeout, [collector] {
    collector->is_late = true;
    collector->finish_if_decided();
  });
}

}  // namespace starling::feed
