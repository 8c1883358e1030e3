#pragma once

#include <map>
#include <utility>
#include <vector>

#include "sim/check/history.hpp"
#include "storage/commands.hpp"

namespace starling::sim {

/// Watches the fallback nodes' disks, to tell the checker from when on reads must show a sloppy write.
class Deliveries {
 public:
  void on_committed(HostIndex host, const storage::Command& command, const Result<storage::Answer>& answer,
                    Instant now);
  /// Sets Op::delivered of the writes that needed fallback nodes.
  void annotate(History& history, SiteIndex site = 0) const;

 private:
  struct Key {
    /// By fallback node and target: whether the payload was listed for delivery since it last changed.
    std::map<std::pair<HostIndex, NodeId>, bool> kept;
    std::map<Instant, Instant> waiting;  ///< from each time that a first payload was kept, until the last was delivered
  };

  std::map<ring::Key, Key> keys_;
};

}  // namespace starling::sim
