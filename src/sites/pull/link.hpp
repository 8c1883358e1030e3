#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "sites/pull/checkpoints.hpp"
#include "sites/pull/reader.hpp"
#include "wire/link_messages.hpp"
#include "wire/link_report.hpp"

namespace starling::sites {

/// Returns the buckets whose defaults should be the same at all sites, and are not the standard ones.
std::vector<wire::BucketRules> bucket_rules_of(const ring::Policy& policy);
/// Returns the first few buckets whose rules differ.
std::vector<Bytes> differing_buckets(const ring::Policy& policy, std::vector<wire::BucketRules> others);
/// Adds one partition to a report. Its lag is `unknown_lag` while it has not delivered anything.
void add_progress(wire::LinkReport& report, const wire::Confirmation& progress, std::uint64_t now_ms,
                  Duration unknown_lag);

/// One node's share of a link: it pulls some partitions from one source (docs/internals/sites.md).
class Link : public std::enable_shared_from_this<Link> {
 public:
  Link(LocalSite& local, ClusterId source, LargeRows& large_rows, const homes::Service& homes);
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;
  ~Link() { channel_->drop_waiters(); }

  /// Takes this node's replicas of at least the assigned partitions, and wire::SiteRead::direct. Call it once a second.
  void advance(const std::vector<storage::PartitionSurvey>& replicas, std::vector<ClusterId> direct_sites);
  /// Releases all other partitions. It needs no survey, so it also works while the disk hangs.
  void keep_only(const std::vector<PartitionId>& pulled);
  /// Returns whether the source has answered lately, so that its writes need not come by way of other sites.
  bool is_connected() const { return channel_->is_open() && checkpoints_->is_connected(runner_.now()); }
  /// Starts a resync of the partition. Returns false unless this node is pulling it.
  bool resync(PartitionId partition);
  /// Stops for good. Call it before the link is dropped.
  void close();

  // These need no Runner::run().
  std::vector<wire::Confirmation> progress() const { return checkpoints_->progress(); }
  std::optional<Problem> problem(Instant now) const;
  wire::LinkReport report(const ring::Link& link, const port::View& view) const;

 private:
  void on_hello(Result<wire::SiteHelloReply> reply);
  void log_problem();

  Runner& runner_;
  const homes::Service& homes_;
  std::shared_ptr<Channel> channel_;
  std::shared_ptr<Partitions> partitions_ = std::make_shared<Partitions>();
  std::vector<PartitionId> assigned_;
  std::shared_ptr<Reader> reader_;
  std::shared_ptr<Checkpoints> checkpoints_;

  std::optional<Instant> next_hello_;  ///< unset while one is under way
  std::optional<std::vector<wire::BucketRules>> source_rules_;
  bool has_logged_problem_{};
};

}  // namespace starling::sites
