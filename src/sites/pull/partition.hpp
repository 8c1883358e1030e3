#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "sites/pull/position.hpp"
#include "sites/pull/targets.hpp"
#include "sites/replicas/problem.hpp"

namespace starling::sites {

/// Numbers the work that follows from a partition's pages: storing rows, copying large values, ending a resync.
class Jobs {
 public:
  std::uint64_t begin() { return *running_.insert(next_++).first; }
  void end(std::uint64_t job);
  /// Returns the number that the next job will have.
  std::uint64_t next() const { return next_; }
  bool has_any_before(std::uint64_t job) const { return !running_.empty() && *running_.begin() < job; }

 private:
  std::uint64_t next_{};
  std::set<std::uint64_t> running_;
};

/// Counts the failures in a row.
struct Failures {
  std::uint32_t count{};
  Problem last{};

  void add(Problem error);
};

/// The rows of a resync's pass, which a full site may have been unable to store.
struct PassRows {
  static constexpr std::size_t tokens_max = 4096;

  std::set<Token> tokens{};  ///< the lowest of them
  causal::Seen dots{};       ///< of all

  void add(Token token, const causal::Object& row);
};

/// A puller's state of one partition of one link. It is only in memory: a new puller starts from its replica's `seen`.
class Partition {
 public:
  Partition(PartitionId partition, Instant now, ClusterId sink)
      : id(partition), position(sink), progress_known_at(now) {}

  const PartitionId id;
  bool is_released{};  ///< another node pulls it now, or the link is gone

  // Reading.
  Position position;
  bool is_being_read{};
  std::uint64_t restarts{};             ///< tells whether a page is from before restart()
  std::optional<Instant> behind_since;  ///< set while the source is known to have more
  std::uint64_t pass_bytes{};           ///< the source's estimate for the last pass that has begun
  std::uint64_t unread_bytes{};         ///< and for its rest
  std::uint32_t skipped_replicas{};     ///< of the source, because they were behind or lacked a row
  Instant skipped_at;
  Instant retry_at;

  // Storing.
  Jobs jobs;
  std::uint64_t large_bytes{};        ///< of the large values that wait to be copied
  std::uint32_t resyncs{};            ///< that are read, and not yet compared
  std::optional<PassRows> pass_rows;  ///< of the present pass, if that is a resync which began on a full disk

  // Checkpoints.
  Targets targets;
  std::vector<wire::Delivery> upstream;  ///< of the source's last reply
  Checkpoint delivered;                  ///< of the last target that it has reached; all zero until then
  Checkpoint copying;                    ///< that one or an earlier, which the copies of atomic keys have yet to pass
  Checkpoint copied;                     ///< the last one that they have passed too
  Instant progress_known_at;             ///< when it last had a delivered time for rows and copies, or was taken on

  /// Takes the replica's present `seen`, and doubts the coming dots if they are overdue.
  void on_surveyed(causal::Seen own, Instant now);
  /// Reports that all replicas are reachable, so that the deferred dots are worth another offer now and then.
  void on_all_reachable(Instant now);
  void set_behind(bool is_behind, Instant now);
  /// Reports that a read has brought no page.
  void on_no_news(Instant now);
  /// Makes the next pass read another replica of the source.
  void skip_replica(Instant now);
  /// Does so after a pause, because the last pass has withheld dots.
  void on_withheld(Instant now);
  /// Delays the next read.
  void back_off(Problem error, Instant now);
  /// Does so too, and begins the pass again.
  void restart(Problem error, Instant now);
  void force_resync();
  bool is_resyncing() const { return position.is_resyncing() || resyncs > 0; }
  /// Reports that a read has succeeded, and that its rows are stored.
  void on_progress() { failures_ = {}; }
  /// Reports a row that could not be stored. It holds up no other row, and is asked for again once it is overdue.
  void on_stuck(Problem error);
  bool is_full() const { return stuck_rows_.count > 0 && stuck_rows_.last.code == ErrorCode::disk_full; }
  /// Forgets all failures, because their cause is gone.
  void clear_failures();

  /// Returns the error that keeps the partition from advancing, unless it may still be a passing one.
  std::optional<Problem> problem() const;

 private:
  /// Dots that should be here soon after the jobs before `next_job` have ended.
  struct Expectation {
    causal::Seen dots;
    std::uint64_t next_job{};
    Instant since;
  };
  Expectation expectation_;
  Instant deferred_since_;
  Failures failures_;
  Failures stuck_rows_;  ///< counts once for each attempt at all of them
  bool is_stuck_{};
};

using Partitions = std::map<PartitionId, std::shared_ptr<Partition>>;

std::vector<PartitionId> ids_of(const Partitions& partitions);

}  // namespace starling::sites
