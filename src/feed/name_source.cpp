// A replica's side of find_names().
#include <algorithm>
#include <deque>
#include <memory>
#include <utility>

#include "feed/name_round.hpp"

namespace starling::feed {

namespace {

/// Without a cache, each search walks a part of its partition. Those that have not begun by then are postponed.
constexpr Duration search_time = 250ms;

Result<storage::FindChanged::Partition> command_for(wire::NameSearch search, const ring::Ring& ring, NodeId self) {
  const PartitionId partition = search.partition;
  if (partition.value >= ring.partitions() || !ring.owns(self, partition) || search.version != ring.version(partition))
    return fail(ErrorCode::stale_ring, "this node is not a replica of that partition in its ring");
  storage::RemainingKeys keys{partition, ring.first_token(partition), ring.last_token(partition)};
  if (!search.after.empty()) {
    auto after = ring::Key::from_bytes(std::move(search.after));
    if (!after || ring.partition_of(after->token) != partition)
      return fail(ErrorCode::malformed, "a search continues after no key of its partition");
    keys.after = *std::move(after);
  }
  return storage::FindChanged::Partition{std::move(keys), std::move(search.since), std::move(search.known),
                                         search.names_max, std::move(search.unsettled)};
}

wire::FoundNames names_in(Result<storage::ChangedKeys> changed) {
  if (!changed) return {std::move(changed.error())};
  wire::FoundNames found{.complete_to = std::move(changed->complete_to.bytes),
                         .seen = std::move(changed->seen),
                         .lacks_deletes = changed->lacks_deletes,
                         .holds_unsettled = changed->holds_unsettled};
  for (ring::Key& key : changed->keys) found.keys.push_back(std::move(key.bytes));
  return found;
}

/// One request, which may take several storage commands.
struct LocalSearch {
  sites::Callback<wire::FindNamesReply> then;
  Instant ends;
  storage::FindChanged rest;
  wire::FindNamesReply reply;
  std::deque<std::size_t> places{};  ///< in the reply, of the partitions in `rest`
};

void continue_search(sites::Runner& runner, const std::shared_ptr<LocalSearch>& search) {
  if (search->places.empty() || runner.now() >= search->ends) {
    if (!search->places.empty()) search->reply.partitions.resize(search->places.front());
    return search->then(std::move(search->reply));
  }
  runner.store<storage::FindChangedAnswer>(search->rest, [&runner, search](Result<storage::FindChangedAnswer> answer) {
    if (!answer) return search->then(std::unexpected(answer.error()));
    auto& rest = search->rest.partitions;
    ensure(!answer->partitions.empty() && answer->partitions.size() <= rest.size(),
           "storage answers the first searches");
    rest.erase(rest.begin(), rest.begin() + std::ssize(answer->partitions));
    for (Result<storage::ChangedKeys>& changed : answer->partitions) {
      search->reply.partitions[search->places.front()] = names_in(std::move(changed));
      search->places.pop_front();
    }
    continue_search(runner, search);
  });
}

}  // namespace

void serve_names(sites::LocalSite& local, std::function<std::uint64_t()> highest_round) {
  local.runner().serve<wire::FindNames>(
      [&local, highest_round = std::move(highest_round)](NodeId, wire::FindNames request,
                                                         sites::Callback<wire::FindNamesReply> then) {
        sites::Runner& runner = local.runner();
        const auto finish = [highest_round, then = std::move(then)](Result<wire::FindNamesReply> reply) {
          if (reply) reply->highest_round = highest_round();
          then(std::move(reply));
        };
        auto& [registers_only, only_listed, buckets] = request.filter;
        std::ranges::sort(buckets);
        LocalSearch search{
            .then = finish,
            .ends = runner.now() + search_time,
            .rest = {{}, registers_only, only_listed, std::move(buckets)},
            .reply = {.write_stamp = local.write_stamp(registers_only), .running_since_ms = local.running_since_ms()}};
        search.reply.partitions.resize(request.searches.size());
        for (std::size_t i = 0; i < request.searches.size(); ++i) {
          if (auto command = command_for(std::move(request.searches[i]), runner.ring(), runner.self())) {
            search.rest.partitions.push_back(*std::move(command));
            search.places.push_back(i);
          } else {
            search.reply.partitions[i].error = std::move(command.error());
          }
        }
        continue_search(runner, std::make_shared<LocalSearch>(std::move(search)));
      });
}

}  // namespace starling::feed
