#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "sites/pull/link.hpp"

namespace starling::sites {

/// Keeps a Link for each link of the policy, gives it the partitions that this node pulls, and reports the progress.
class Links {
 public:
  /// Also makes this node answer wire::LinkProgress and LinkResync.
  Links(LocalSite& local, homes::Service& homes);

  /// These three act as in Sites.
  void poll();
  void stop();
  std::vector<wire::LinkReport> reports(const port::View& view) const;

 private:
  void on_surveyed(Result<storage::SurveyAnswer> answer);
  void follow_policy();
  std::vector<PartitionId> partitions_pulled_from(ClusterId source) const;
  /// Updates `absent_until_`.
  void note_absence();
  /// Returns whether the consumer's last confirmation is too old to tell how much data waits for it.
  bool is_overdue(const ring::Consumer& consumer, PartitionId partition) const;
  /// Starts to update `backlogs_`.
  void measure_backlogs();
  void estimate_backlogs(const storage::MeasureAnswer& size, const Result<storage::SurveyAnswer>& survey);
  /// Returns what the consumer has confirmed of a partition, without the dots.
  wire::Confirmation progress_of(const ring::Consumer& consumer, PartitionId partition) const;
  wire::LinkProgressReply progress(const wire::LinkProgress& request) const;
  wire::LinkResyncReply resync(const wire::LinkResync& request);

  LocalSite& local_;
  Runner& runner_;
  homes::Service& homes_;
  LargeRows large_rows_;
  std::map<ClusterId, std::shared_ptr<Link>> links_;
  std::vector<PartitionId> pulled_;  ///< unless a source is out of reach; this node reports on their consumers
  std::set<PartitionId> surveyed_;   ///< those that it pulls from any source
  /// For each consumer with a partition whose progress is unknown: since when that is so.
  std::map<std::string, Instant> unknown_since_;
  /// The estimated bytes that wait for an overdue consumer.
  std::map<std::pair<std::string, PartitionId>, std::uint64_t> backlogs_;
  std::optional<Instant> polled_at_;
  /// When this node was last frozen or cut off. It has missed the progress that the others made until then.
  std::optional<Instant> absent_until_;
  bool is_measuring_{};
  bool is_surveying_{};
  bool is_stopped_{};
};

}  // namespace starling::sites
