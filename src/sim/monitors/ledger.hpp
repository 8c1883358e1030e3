#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "causal/baselines.hpp"
#include "causal/dot.hpp"
#include "sim/check/history.hpp"
#include "sim/check/loss.hpp"
#include "sim/check/violation.hpp"
#include "sim/world/disk.hpp"
#include "storage/commands.hpp"

namespace starling::sim {

/// Watches every commit of every disk: no dot is issued twice, no counter falls, and each counts
/// without gaps, but for those that a commit may have left of which nobody knows how it went. What is
/// there, in a directory that was just opened too, is whole: its context covers its siblings. No two
/// states of a key that differ in their siblings have one digest. A tombstone goes only where all
/// that were to bear witness have seen it. And no two rings have one epoch.
///
/// One thing is beyond a store: a dot that only one directory ever held, which is then rolled back.
/// No node can tell, so that one may issue the dot again. A client that has read the first write may then replace the
/// second one, which it does not know.
class Ledger {
 public:
  /// `losses`: of the world, as they come.
  explicit Ledger(const std::vector<Loss>& losses) : losses_(losses) {}

  void on_committed(const storage::Command& command, const Result<storage::Answer>& answer);
  void on_opened(Disk& disk);
  /// Call when the whole cluster returns to a snapshot, from which it counts its epochs again.
  void forget_rings() { rings_.clear(); }
  const std::vector<Violation>& violations() const { return violations_; }
  const Coverage& coverage() const { return coverage_; }
  /// Sets Op::reissued of the puts under such dots, and Op::hedged, neither of which a client can see.
  void annotate(History& history) const;
  std::size_t actors() const { return issued_.size(); }

 private:
  using Issued = std::pair<PartitionId, causal::Dot>;

  void on_put(const storage::Put& put, const storage::PutAnswer& answer);
  /// True if it was issued before, as far as a store can know of it.
  bool on_issued(PartitionId partition, causal::Dot dot, std::uint64_t request);
  void on_merged(PartitionId partition, const causal::Object& object);
  /// Takes the commands with which links read and write.
  void on_linked(const storage::Command& command, const Result<storage::Answer>& answer);
  void on_deleted(const storage::DeleteAbsent& command, const storage::DeleteAbsentAnswer& answer);
  void on_reaped(const storage::Reap& reap, const storage::ReapAnswer& answer);
  void on_saved(const storage::SaveRecord& save);
  void on_state(const ring::Key& key, const causal::Object& object);
  void report(std::string rule, std::string what, const ring::Key& key);
  bool forgotten_by_all(Issued issued) const {
    return std::ranges::any_of(losses_, &Loss::may_go_unnoticed) && !witnessed_.contains(issued);
  }

  const std::vector<Loss>& losses_;
  std::map<std::pair<PartitionId, ActorId>, std::uint64_t> issued_;
  std::map<std::pair<PartitionId, ActorId>, std::uint64_t> highest_;  ///< before a directory was rolled back, too
  std::map<Issued, std::uint64_t> requests_;                          ///< that the dots were issued for
  std::set<Issued> witnessed_;                                        ///< by another replica or site
  std::map<PartitionId, std::multiset<std::uint64_t>> in_doubt_;      ///< requests of puts whose commit has failed
  std::map<ring::Key, PartitionId> keys_;                                            ///< that were written
  std::map<std::pair<ring::Key, std::uint64_t>, std::vector<causal::Dot>> digests_;  ///< of which live dots
  std::map<std::pair<ClusterId, Epoch>, Bytes> rings_;
  std::vector<std::pair<ring::Key, Bytes>> reissued_;
  std::vector<std::pair<ring::Key, Bytes>> retried_;
  std::vector<Violation> violations_;
  causal::Baselines baselines_;  ///< of all nodes
  Coverage coverage_;
};

}  // namespace starling::sim
