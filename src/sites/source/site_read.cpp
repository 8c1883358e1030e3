#include "sites/source/site_read.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <tuple>
#include <utility>

#include "causal/alias.hpp"
#include "causal/site_actor.hpp"
#include "sites/replicas/applier.hpp"
#include "sites/replicas/survey.hpp"

namespace starling::sites {
namespace {

constexpr std::uint32_t site_reply_bytes_max = 8 * 1024 * 1024;
constexpr std::size_t known_actors_max = 64;
/// Follows a round that a write has begun in vain, as each of the sink's own writes does.
constexpr Duration vain_round_pause = 100ms;

/// Returns the relayed dots that may be the sink's own. Only for these must it wait until all its replicas have
/// answered.
causal::Seen without_third_sites(const causal::Seen& relayed, const ring::Sites& sites, ClusterId sink) {
  causal::Seen rest;
  for (const causal::Seen::Entry& entry : relayed.actors()) {
    if (causal::is_alias(entry.first)) continue;
    const auto has_issued = [&](const ring::Link& link) { return causal::is_of_site(entry.first, link.cluster); };
    if (causal::is_of_site(entry.first, sink) || std::ranges::none_of(sites.links, has_issued))
      rest.join(entry.first, entry.second);
  }
  return rest;
}

/// Reads all partitions in rounds, and sleeps between them, until one has news or the wait is over.
class PendingRead : public std::enable_shared_from_this<PendingRead> {
 public:
  PendingRead(Runner& runner, WriteSignal& writes, ClusterId sink, wire::SiteRead request,
              Callback<wire::SiteReadReply> then)
      : runner_(runner),
        writes_(writes),
        sink_(sink),
        assumed_sites_(std::move(request.direct)),
        bytes_max_(std::min(request.bytes_max, site_reply_bytes_max)),
        deadline_(runner.now() + std::min(request.wait, write_wait_max)),
        then_(std::move(then)) {
    assumed_sites_.push_back(sink);
    for (wire::PartitionRead& read : request.partitions) {
      order_.push_back(read.partition);
      partitions_[order_.back()].read = std::move(read);
    }
  }

  void begin_round() {
    for (auto& [id, partition] : partitions_) partition.asked.clear();
    read(order_);
    end_round_if_answered();
  }

 private:
  struct Partition {
    wire::PartitionRead read;
    std::set<NodeId> asked;  ///< in this round
    std::optional<wire::PartitionPage> page;
    std::optional<causal::Seen> held;  ///< by the page's replica, if other replicas must confirm the page
    bool postponed{};

    void fail(Error error) { page = {read.partition, std::move(error)}; }
    /// Returns whether the sink should hear at once. The dots of its own replaced writes can wait.
    bool is_urgent() const {
      if (!page) return postponed;
      return page->assumed.empty() || !page->rows.empty() || !page->complete_to.empty() || !read.after.empty();
    }
  };

  /// One replica that hangs delays all partitions of the read.
  bool may_hang(NodeId node) const {
    return runner_.view().peers.suspected(node) || runner_.view().has_slow_disk(node);
  }

  /// Returns the best of the replicas that have not been asked yet, if any is left.
  std::optional<NodeId> take_replica(Partition& partition) const {
    const port::View& view = runner_.view();
    const auto replicas = view.ring.preference_list(partition.read.partition);
    ring::PreferenceList order(replicas.begin(), replicas.end());
    std::ranges::stable_sort(order, {},
                             [&](NodeId node) { return std::tuple(node != runner_.self(), view.is_behind(node)); });
    std::ranges::rotate(order, order.begin() + partition.read.skip % std::ssize(order));
    std::ranges::stable_sort(order, {}, [&](NodeId node) { return may_hang(node); });
    for (const NodeId node : order)
      if (view.peers.reachable(node) && partition.asked.insert(node).second) return node;
    return std::nullopt;
  }

  /// Acts likewise, except that only one replica can continue a pass.
  std::optional<NodeId> take_reader(Partition& partition) const {
    if (partition.read.after.empty()) return take_replica(partition);
    const NodeId node = partition.read.replica.node;
    const bool may_ask = runner_.ring().owns(node, partition.read.partition) && partition.asked.insert(node).second;
    return may_ask ? std::optional(node) : std::nullopt;
  }

  /// Asks the next replica of each partition. One without a further replica keeps its error.
  void read(const std::vector<PartitionId>& ids) {
    std::map<NodeId, std::vector<PartitionId>> shares;
    for (const PartitionId id : ids) {
      Partition& partition = partitions_.at(id);
      if (const auto replica = take_reader(partition)) {
        partition.page.reset();
        partition.held.reset();
        shares[*replica].push_back(id);
      } else if (!partition.page || !partition.page->error) {
        partition.fail({ErrorCode::unavailable, fmt::format("no replica of partition {} is reachable", id.value)});
      }
    }
    for (const auto& [replica, share] : shares) {
      wire::ReplicaRead request{.assumed_sites = assumed_sites_,
                                .bytes_max = static_cast<std::uint32_t>(bytes_max_ / shares.size())};
      request.partitions.reserve(share.size());
      for (const PartitionId id : share) request.partitions.push_back(partitions_.at(id).read);
      ++unanswered_;
      runner_.ask(replica, std::move(request),
                  std::bind_front(&PendingRead::on_read, shared_from_this(), replica, share));
    }
  }

  void on_read(NodeId replica, const std::vector<PartitionId>& share, Result<wire::ReplicaReadReply> reply) {
    --unanswered_;
    if (reply)
      record(replica, *std::move(reply));
    else
      for (const PartitionId id : share) partitions_.at(id).fail(reply.error());
    std::vector<PartitionId> failed;
    for (const PartitionId id : share) {
      const Partition& partition = partitions_.at(id);
      if (partition.page && partition.page->error)
        failed.push_back(id);
      else if (partition.page && partition.held)
        confirm(id, majority_of(runner_.ring().preference_list(id)) - 1);
    }
    read(failed);
    end_round_if_answered();
  }

  void record(NodeId replica, wire::ReplicaReadReply reply) {
    stamps_.try_emplace(replica, reply.write_stamp);
    for (wire::PartitionPage& page : reply.found.pages)
      if (const auto found = partitions_.find(page.partition); found != partitions_.end())
        found->second.page = std::move(page);
    for (wire::PartitionDots& held : reply.held) {
      const auto found = partitions_.find(held.partition);
      if (found == partitions_.end() || !found->second.page) continue;
      if (auto& of_resync = found->second.page->resync_held) of_resync = held.seen;
      found->second.held = std::move(held.seen);
    }
    for (const PartitionId id : reply.found.postponed)
      if (const auto found = partitions_.find(id); found != partitions_.end()) found->second.postponed = true;
  }

  /// Compares a page with the other replicas, of which `needed` must still answer. Its own replica may have lost a row,
  /// which the sink would then take for deleted. Any other may be the only one that has that row.
  void confirm(PartitionId id, std::size_t needed) {
    Partition& partition = partitions_.at(id);
    wire::PartitionPage& page = *partition.page;
    if (const auto replica = take_replica(partition); replica && (needed > 0 || !may_hang(*replica))) {
      ++unanswered_;
      return runner_.ask(*replica,
                         wire::ReplicaHeld{id, runner_.ring().version(id), partition.read.after, page.complete_to,
                                           page.seen.up_to(page.reaped)},
                         std::bind_front(&PendingRead::on_held, shared_from_this(), id, needed));
    }
    if (needed == 0) return;
    if (!page.resync_held && (!page.rows.empty() || !page.complete_to.empty())) {
      page.unconfirmed = true;  // the last writes of a failing site still cross
    } else {
      partition.fail(
          {ErrorCode::unavailable, fmt::format("partition {} lacks a majority at the other site", id.value)});
    }
  }

  void on_held(PartitionId id, std::size_t needed, const Result<wire::ReplicaHeldReply>& reply) {
    --unanswered_;
    if (Partition& partition = partitions_.at(id); reply) {
      wire::PartitionPage& page = *partition.page;
      if (page.resync_held) page.resync_held->join(reply->held);
      page.withheld.join(reply->held.without(*partition.held).without(partition.read.since));
    }
    confirm(id, reply && needed > 0 ? needed - 1 : needed);
    end_round_if_answered();
  }

  void end_round_if_answered() {
    if (unanswered_ > 0) return;
    const bool is_urgent = std::ranges::any_of(partitions_, [](const auto& entry) { return entry.second.is_urgent(); });
    if (is_urgent || runner_.now() >= deadline_) return then_(take_reply());
    if (!std::exchange(has_slept_, true)) return sleep();
    runner_.after(std::min(vain_round_pause, deadline_ - runner_.now()),
                  std::bind_front(&PendingRead::sleep, shared_from_this()));
  }

  void sleep() {
    writes_.await(std::exchange(stamps_, {}), deadline_ - runner_.now(),
                  std::bind_front(&PendingRead::begin_round, shared_from_this()));
  }

  wire::SiteReadReply take_reply() {
    wire::SiteReadReply reply;
    std::uint64_t total = 0;
    for (const PartitionId id : order_) {
      Partition& partition = partitions_.at(id);
      const std::uint64_t bytes = partition.page ? bytes_of(partition.page->rows) : 0;
      // Each replica may have exceeded its share by one large row.
      const bool fits = bytes == 0 || total == 0 || total + bytes <= 2 * std::uint64_t{site_reply_bytes_max};
      if (partition.postponed || !fits) {
        reply.postponed.push_back(id);
      } else if (partition.page) {
        total += bytes;
        wire::PartitionPage& page = reply.pages.emplace_back(*std::move(partition.page));
        page.relayed = without_third_sites(page.relayed, runner_.ring().policy().sites, sink_);
        omit_known_actors(page, partition.read.since);
      }
    }
    return reply;
  }

  Runner& runner_;
  WriteSignal& writes_;
  const ClusterId sink_;
  std::vector<ClusterId> assumed_sites_;
  const std::uint32_t bytes_max_;
  const Instant deadline_;
  Callback<wire::SiteReadReply> then_;
  std::vector<PartitionId> order_;
  std::map<PartitionId, Partition> partitions_;
  std::map<NodeId, std::uint64_t> stamps_;  ///< from before this round's reads
  std::size_t unanswered_{};
  bool has_slept_{};
};

}  // namespace

void read_for_site(Runner& runner, WriteSignal& writes, ClusterId sink, wire::SiteRead request,
                   Callback<wire::SiteReadReply> then) {
  std::make_shared<PendingRead>(runner, writes, sink, std::move(request), std::move(then))->begin_round();
}

void omit_known_actors(wire::PartitionPage& page, const causal::Seen& since) {
  if (page.seen.base().baseline()) return;
  std::vector<causal::Seen::Entry> known = since.actors();
  known.resize(std::min(known.size(), known_actors_max));
  const causal::Seen full = std::exchange(page.seen, {});
  for (const causal::Seen::Entry& entry : full.actors()) {
    if (const auto same = std::ranges::find(known, entry); same != known.end())
      page.known_actors |= std::uint64_t{1} << (same - known.begin());
    else
      page.seen.join(entry.first, entry.second);
  }
}

void restore_known_actors(wire::PartitionPage& page, const causal::Seen& since) {
  if (page.known_actors == 0) return;
  for (const auto& [actor, dots] : since.actors()) {
    if ((page.known_actors & 1) != 0) page.seen.join(actor, dots);
    page.known_actors >>= 1;
  }
}

}  // namespace starling::sites
