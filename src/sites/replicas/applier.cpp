#include "sites/replicas/applier.hpp"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "sites/replicas/survey.hpp"

namespace starling::sites {
namespace {

/// A replica with so much unanswered gets no more, so that a slow one neither stops the link nor fills the memory.
constexpr std::uint64_t unanswered_bytes_max = 32 * 1024 * 1024;
/// Pages share a message up to this size, so that requests can pass between two.
constexpr std::uint64_t batch_bytes_max = 256 * 1024;

}  // namespace

/// The replicas' answers for one page.
struct Applier::PageQuorum {
  PartitionId partition;
  std::vector<ring::PreferenceList> lists{};  ///< each needs a majority
  std::set<NodeId> stored{};
  std::map<NodeId, Problem> refused{};
  std::set<NodeId> claimants{};  ///< may be the only holders of a relayed dot
  causal::Seen lacking{};        ///< the relayed dots that none of `stored` has

  PageQuorum(PartitionId of, const ring::Ring& ring, NodeId self) : partition(of) {
    for (const auto list : ring.write_lists(partition)) lists.emplace_back(list.begin(), list.end());
    if (ring.owns(self, partition)) lists.push_back({self});
    // This site's own dots can come back only if another site pulls them.
    if (std::ranges::none_of(ring.policy().sites.consumers, &ring::Consumer::is_site)) return;
    for (const NodeId owner : ring.owners(partition)) claimants.insert(owner);
  }

  void on_stored(NodeId replica, const causal::Seen& lacks) {
    lacking = stored.empty() ? lacks : lacking.intersection(lacks);
    stored.insert(replica);
  }
  /// Returns the relayed dots that no replica has, once that is known.
  causal::Seen take_unclaimed() {
    return is_met() && std::ranges::includes(stored, claimants) ? std::exchange(lacking, {}) : causal::Seen();
  }

  bool has_majorities(const auto& counts) const {
    return std::ranges::all_of(lists, [&](const ring::PreferenceList& list) {
      return std::cmp_greater_equal(std::ranges::count_if(list, counts), majority_of(list));
    });
  }
  bool is_met() const {
    return has_majorities([&](NodeId node) { return stored.contains(node); });
  }
  bool is_lost() const {
    return !has_majorities([&](NodeId node) { return !refused.contains(node); });
  }
};

struct Applier::Round {
  ClusterId source;
  std::vector<PageQuorum> pages;
  std::function<void(std::vector<FailedPartition>)> then;

  void finish_if_decided() {
    if (!then) return;
    std::vector<FailedPartition> failed;
    for (const PageQuorum& page : pages) {
      if (page.is_met()) continue;
      if (!page.is_lost()) return;
      failed.push_back({page.partition, page.refused.begin()->second});
    }
    std::exchange(then, nullptr)(std::move(failed));
  }
};

/// The pages of one message.
struct Applier::Batch {
  wire::ReplicaApply request;
  std::vector<std::size_t> indexes;  ///< in Round::pages
  std::uint64_t bytes{};
};

std::uint64_t bytes_of(const std::vector<wire::Row>& rows) {
  std::uint64_t bytes = 0;
  for (const wire::Row& row : rows) bytes += row.key.size() + row.object.size();
  return bytes;
}

void Applier::apply(ClusterId source, const std::vector<wire::PartitionRows>& pages,
                    std::function<void(std::vector<FailedPartition>)> then) {
  const auto round = std::make_shared<Round>();
  round->source = source;
  round->then = std::move(then);
  if (pages.empty()) return runner_.after({}, [round] { round->finish_if_decided(); });

  const ring::Ring& ring = runner_.ring();
  std::map<NodeId, Batch> batches;
  for (const wire::PartitionRows& page : pages) {
    const std::uint64_t bytes = bytes_of(page.rows);
    for (const NodeId replica : ring.owners(page.partition)) {
      Batch& batch = batches[replica];
      if (batch.bytes > 0 && batch.bytes + bytes > batch_bytes_max) send(replica, std::exchange(batch, {}), round);
      batch.request.source = source;
      batch.request.partitions.push_back({ring.version(page.partition), page});
      batch.indexes.push_back(round->pages.size());
      batch.bytes += bytes;
    }
    round->pages.emplace_back(page.partition, ring, runner_.self());
  }
  for (auto& [replica, batch] : batches) send(replica, std::move(batch), round);
}

void Applier::send(NodeId replica, Batch batch, const std::shared_ptr<Round>& round) {
  std::uint64_t& unanswered = unanswered_bytes_[replica];
  if (unanswered >= unanswered_bytes_max && replica != runner_.self())
    return runner_.after({}, [this, round, replica, indexes = std::move(batch.indexes)] {
      record(*round, replica, indexes, fail(ErrorCode::overloaded, "a replica is behind with the link's rows"));
    });
  unanswered += batch.bytes;
  runner_.ask(replica, std::move(batch.request),
              [this, &unanswered, round, replica, bytes = batch.bytes,
               indexes = std::move(batch.indexes)](Result<wire::ReplicaApplyReply> reply) {
                unanswered -= bytes;
                record(*round, replica, indexes, std::move(reply));
              });
}

void Applier::record(Round& round, NodeId replica, const std::vector<std::size_t>& indexes,
                     Result<wire::ReplicaApplyReply> reply) {
  if (reply && reply->partitions.size() != indexes.size())
    reply = fail(ErrorCode::malformed, "a replica has answered for other partitions");
  std::vector<wire::PartitionRows> waivers;
  for (std::size_t i = 0; i < indexes.size(); ++i) {
    PageQuorum& page = round.pages[indexes[i]];
    if (const std::optional<Error> error = reply ? reply->partitions[i].error : reply.error())
      page.refused.emplace(replica, Problem(*error, reply ? reply->partitions[i].error_key : Bytes()));
    else
      page.on_stored(replica, reply->partitions[i].lacking);
    if (causal::Seen unclaimed = page.take_unclaimed(); !unclaimed.empty())
      waivers.push_back({.partition = page.partition, .unclaimed = std::move(unclaimed)});
  }
  // If these fail, the puller finds its offer unadopted, and makes another.
  if (!waivers.empty()) apply(round.source, waivers, [](const std::vector<FailedPartition>&) {});
  round.finish_if_decided();
}

}  // namespace starling::sites
