#pragma once

#include <map>
#include <string>

#include "admin/exclusion/exclusions.hpp"
#include "health/observe/reaches.hpp"
#include "port/link_status.hpp"

namespace starling::admin {

/// Lets garbage go while a link or consumer lags, on the same occasions on which an absent member is excluded. The
/// suspension is lifted once all partitions have delivered writes from after it. No delete depends on either step: a
/// sink that has missed a tombstone resyncs.
class Suspensions {
 public:
  Suspensions(const health::Roster& roster, health::Reaches& reaches, topology::Register& votes,
              const Exclusions& exclusions, expiry::EarlyRepair& early_repair)
      : roster_(roster), reaches_(reaches), votes_(votes), exclusions_(exclusions), early_repair_(early_repair) {}

  /// Proposes the changes that are due. To be called about once a second.
  void poll(Duration suspend_after, const port::View& view, port::Outbox& out);

 private:
  /// Logs the suspensions that have begun or ended, and reaps early after a new one.
  void watch(const std::vector<port::LinkStatus>& links, Instant now, port::Outbox& out);

  const health::Roster& roster_;
  health::Reaches& reaches_;
  topology::Register& votes_;
  const Exclusions& exclusions_;
  expiry::EarlyRepair& early_repair_;
  std::map<std::string, Instant> suspended_since_;  ///< by title, as far as this node has seen
};

}  // namespace starling::admin
