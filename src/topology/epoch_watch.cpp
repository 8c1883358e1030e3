#include "topology/epoch_watch.hpp"

#include <algorithm>

namespace starling::topology {

std::vector<NodeId> EpochWatch::unaware(Epoch epoch, const ring::Ring& ring) const {
  std::vector<NodeId> nodes;
  for (const ring::Member& member : ring.members()) {
    const auto confirmed = confirmed_.find(member.id);
    if (member.id != self_ && (confirmed == confirmed_.end() || confirmed->second < epoch)) nodes.push_back(member.id);
  }
  return nodes;
}

bool EpochWatch::confirmed_by_reachable(Epoch epoch, const port::View& view) const {
  return std::ranges::none_of(unaware(epoch, view.ring), [&](NodeId node) { return view.peers.reachable(node); });
}

void EpochWatch::ask(Epoch epoch, const port::View& view, port::Outbox& out) const {
  for (const NodeId node : unaware(epoch, view.ring))
    if (view.peers.reachable(node)) out.send(node, wire::EpochReport{view.ring.epoch(), true});
}

void EpochWatch::on_message(NodeId from, const wire::EpochReport& report, const ring::Ring& ring, port::Outbox& out) {
  // A late report can lower the entry. That errs on the safe side: the member is asked again.
  if (ring.find(from) != nullptr) confirmed_[from] = report.epoch;
  if (!report.reply_wanted) return;
  // An answer names only a ring that this node has. A question about a later one waits for on_ring().
  if (report.epoch <= ring.epoch())
    out.send(from, wire::EpochReport{ring.epoch(), false});
  else if (askers_.size() < ring::members_max)
    askers_[from] = report.epoch;
}

void EpochWatch::on_ring(const ring::Ring& ring, port::Outbox& out) {
  std::erase_if(confirmed_, [&](const auto& entry) { return ring.find(entry.first) == nullptr; });
  // An asker may wait for several epochs, so it hears of each ring up to the last one.
  for (const auto& [node, epoch] : askers_) out.send(node, wire::EpochReport{ring.epoch(), false});
  std::erase_if(askers_, [&](const auto& entry) { return entry.second <= ring.epoch(); });
}

}  // namespace starling::topology
