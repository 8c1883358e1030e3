#pragma once

#include <map>
#include <optional>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "wire/request.hpp"

namespace starling::coordinator {

/// Measures how soon each peer answers reads, so that requests can avoid a replica that is far away or stalls.
///
/// One read per peer is timed at a time, also if its request ends first. A peer that is avoided gives no new samples,
/// so each sample expires after a multiple of its own length. The next read then tries that peer again.
class ReplicaLatencies {
 public:
  void on_asked(NodeId peer, wire::RequestId request, Instant now);
  void on_answer(NodeId peer, wire::RequestId request, Instant now);
  void forget(NodeId peer) { peers_.erase(peer); }

  /// Returns the peer's last latency, or the wait for its present answer if that is longer. Returns zero if neither is
  /// known.
  Duration of(NodeId peer, Instant now) const;

 private:
  struct Peer {
    Duration latency{};
    Instant since;                           ///< when the pending read was sent, or else the last one was answered
    std::optional<wire::RequestId> pending;  ///< the read that is being timed

    bool has_expired(Instant now) const;
  };

  std::map<NodeId, Peer> peers_;
};

}  // namespace starling::coordinator
