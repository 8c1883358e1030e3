#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "base/cluster_time.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "ring/ring.hpp"
#include "wire/version.hpp"

namespace starling::causal {
class Baselines;
}

namespace starling::flow {
class Control;
}

namespace starling::port {

class SiteProgress;

/// What a room that sends requests needs to know of the others: whether it is worth asking.
/// Membership answers it; liveness never changes ownership.
class Peers {
 public:
  virtual ~Peers() = default;
  /// Alive or only suspected, and its connection not known to be broken. We ourselves always are.
  virtual bool reachable(NodeId node) const = 0;
  /// Reachable, but it did not answer a probe, and whether it is gone is being found out: better to ask another first,
  /// and no ground to decide who is a member.
  virtual bool suspected(NodeId) const { return false; }
  /// False for a member that the ring names, and gossip not yet. It is unreachable, but probably runs.
  virtual bool known(NodeId) const { return true; }
  /// The newest version of the peer protocol that it is known to speak.
  virtual wire::Version speaks(NodeId) const { return wire::newest_version; }
  bool supports(NodeId node, const ring::PeerFeature& feature) const { return speaks(node) >= feature.since.protocol; }
};

static_assert(ring::newest_release.protocol == wire::newest_version, "a new protocol needs a row in ring::releases");

/// Returns the version that a node must speak to decode the ring.
inline wire::Version required_version(const ring::Ring& ring) {
  return ring::required_release(ring.policy().upgrade).protocol;
}

/// The last time that another node has read a key at this one.
struct PeerRead {
  NodeId node;
  Instant at;
};

/// What a step of such a room sees of the world around it. Cheap: built anew for each step.
struct View {
  const ring::Ring& ring;
  const Peers& peers;
  Instant now;
  Instant served_at{};                            ///< when this node was last asked to read or write something
  const std::map<NodeId, std::uint64_t>* owed{};  ///< how many writes this node keeps for others that missed them
  PeerRead peer_read{};
  const std::map<NodeId, Duration>* slow_disks{};  ///< commit latencies of the nodes with a slow disk
  ClusterTime time{};
  bool admitted{true};  ///< this node may vote: the ring has its incarnation
  bool reincarnated{};  ///< it has lost state at some time
  flow::Control* flow{};  ///< null: nothing is limited
  const std::map<PartitionId, Epoch>* gained{};  ///< see admin::ExclusionReplica::gained()
  const SiteProgress* sites{};                   ///< null: nothing waits for another site
  const causal::Baselines* baselines{};
  bool has_all_baselines{};  ///< a majority of the members has no others

  /// What it does in large pieces keeps nobody waiting.
  bool quiet() const { return now >= served_at + 1s; }
  /// What it answers may be old.
  bool is_behind(NodeId node) const { return owed != nullptr && owed->contains(node); }
  bool has_slow_disk(NodeId node) const { return slow_disks != nullptr && slow_disks->contains(node); }
  /// The node that reads here at present. It is alive, and packets with answers go to it anyway.
  std::optional<NodeId> reader() const {
    return now < peer_read.at + 10ms ? std::optional(peer_read.node) : std::nullopt;
  }
};

}  // namespace starling::port
