#include "feed/name_source.hpp"

#include <algorithm>
#include <deque>
#include <memory>
#include <utility>

namespace starling::feed {

namespace {

/// Without a cache, each search walks a part of its partition. Those that have not begun by then are postponed.
constexpr Duration search_time = 250ms;
/// Writes are published to the readers of other buckets after this time, or sooner if there are many.
constexpr Duration publish_interval = 10s;
constexpr Duration busy_publish_interval = 2s;
constexpr std::uint64_t many_writes = 500;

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

NameSource::NameSource(sites::LocalSite& local, std::function<std::uint64_t()> highest_round)
    : local_(local), highest_round_(std::move(highest_round)) {
  runner_.serve<wire::FindNames>(std::bind_front(&NameSource::on_request, this));
}

wire::FindNamesReply NameSource::reply_for(const WriteScope& scope, std::uint64_t known) const {
  return {.write_stamp = local_.writes().stamp(),
          .highest_round = highest_round_(),
          .running_since_ms = local_.running_since_ms(),
          .changed = wire::ChangedPartitions{
              {runner_.boot_nonce(), writes_.count()}, runner_.ring().epoch(), writes_.after(known, scope)}};
}

void NameSource::on_request(NodeId, wire::FindNames request, sites::Callback<wire::FindNamesReply> then) {
  const WriteScope scope = WriteScope::of(request.filter);
  const bool knows_boot = request.known.boot == runner_.boot_nonce();
  wire::FindNamesReply reply = reply_for(scope, knows_boot ? request.known.count : 0);
  if (request.wait > Duration() && request.searches.empty() && knows_boot && reply.changed->partitions.empty()) {
    const Instant ends = runner_.now() + std::min(request.wait, sites::write_wait_max);
    return waiters_[scope].push_back({request.known.count, ends, std::move(then)});
  }

  const auto finish = [this, then = std::move(then)](Result<wire::FindNamesReply> found) {
    if (found) found->highest_round = highest_round_();
    then(std::move(found));
  };
  auto& [registers_only, only_listed, buckets] = request.filter;
  std::ranges::sort(buckets);
  LocalSearch search{.then = finish,
                     .ends = runner_.now() + search_time,
                     .rest = {{}, registers_only, only_listed, std::move(buckets)},
                     .reply = std::move(reply)};
  search.reply.partitions.resize(request.searches.size());
  for (std::size_t i = 0; i < request.searches.size(); ++i) {
    if (auto command = command_for(std::move(request.searches[i]), runner_.ring(), runner_.self())) {
      search.rest.partitions.push_back(*std::move(command));
      search.places.push_back(i);
    } else {
      search.reply.partitions[i].error = std::move(command.error());
    }
  }
  continue_search(runner_, std::make_shared<LocalSearch>(std::move(search)));
}

bool NameSource::count(std::span<const storage::Written> writes) {
  bool must_wake = false;
  for (const storage::Written& written : writes) {
    writes_.add(written);
    const auto is_concerned = [&](const WriteScope& scope) {
      return scope.includes(written.kind, written.bucket) && waiters_.contains(scope);
    };
    must_wake = must_wake || written.kind == storage::Written::Kind::unknown || is_concerned({false, written.bucket}) ||
                is_concerned({true, written.bucket}) || is_concerned({false}) || is_concerned({true});
  }
  return must_wake;
}

void NameSource::wake() {
  for (auto& [scope, waiters] : waiters_) {
    // The scope has not changed between the arrivals of its waiters, so the last one speaks for all.
    const bool has_changed = !writes_.after(waiters.back().known, scope).empty();
    std::erase_if(waiters, [&](const Waiter& waiter) {
      if (!has_changed && runner_.now() < waiter.ends) return false;
      waiter.then(reply_for(scope, waiter.known));
      return true;
    });
  }
  std::erase_if(waiters_, [](const auto& entry) { return entry.second.empty(); });
}

void NameSource::poll() {
  const Duration interval = writes_.unpublished() < many_writes ? publish_interval : busy_publish_interval;
  if (writes_.unpublished() == 0 || runner_.now() >= published_at_ + interval) {
    if (writes_.unpublished() > 0) writes_.publish();
    published_at_ = runner_.now();
  }
  wake();
}

}  // namespace starling::feed
