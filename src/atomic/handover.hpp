#pragma once

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "atomic/proposer.hpp"

namespace starling::atomic {

/// Keeps a former owner's proposals out of the rows. Sweeps did not ask it, so a failed proposal that only it holds
/// would revive a deleted key. Skipping its rows is not enough, because their dots then count as replaced. So each key
/// is first rewritten in a higher ballot, which makes that true.
class Handover {
 public:
  explicit Handover(Proposer& proposer) : proposer_(proposer) {}

  /// Takes the page and returns true if it has atomic keys that its sender no longer owns.
  bool hold(NodeId from, wire::PullReply& page, Step& step);
  void on_message(const wire::AtomicOutcome& outcome, Step& step);
  /// Returns finished pages with their senders: without the atomic keys, or with an error.
  std::vector<std::pair<NodeId, wire::PullReply>> take_pages() { return std::exchange(finished_, {}); }

 private:
  struct Held {
    wire::PullReply page;
    std::vector<ring::Key> keys{};  ///< not yet submitted
    std::set<wire::RequestId> rewrites{};
  };
  void rewrite_more(Held& held, Step& step);

  Proposer& proposer_;
  std::map<std::pair<NodeId, PartitionId>, Held> held_;
  std::vector<std::pair<NodeId, wire::PullReply>> finished_;
};

}  // namespace starling::atomic
