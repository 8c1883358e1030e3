#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include "base/hash.hpp"
#include "base/ids.hpp"
#include "coordinator/config.hpp"
#include "coordinator/context_secrets.hpp"
#include "coordinator/latency_estimate.hpp"
#include "coordinator/replica_latencies.hpp"
#include "flow/control.hpp"
#include "port/outbox.hpp"

namespace starling::coordinator {

/// What a reaction of a request leaves behind.
enum class Progress : std::uint8_t {
  waiting,
  answered,    ///< goes on listening, but nobody waits for it any more
  finished,    ///< answered; forget it
  next_stage,  ///< wants to begin its next stage under a new number: what is still on its way belongs to the last one
};

/// The last write that a replica has acknowledged to this node, and the partition's version at that time.
struct LastAck {
  wire::ActorCheck::Claim write;
  Epoch version;
};

class InFlight;

/// One reaction of one request: what it may know, and where its effects go.
struct Step {
  const Config& config;
  NodeId self;
  const Secret& founders_secret;
  ReadLatency& read_latency;
  ReplicaLatencies& replica_latencies;
  std::map<NodeId, LastAck>& last_acks;
  InFlight& requests;
  const View& view;
  port::Outbox& out;
  std::uint64_t number{};  ///< of the request: in its tickets and its messages
  Instant deadline;
  Instant wake;  ///< when on_late() is wanted; at the deadline on_deadline() comes by itself
  Instant began{};

  const Secret& signing_secret() const { return coordinator::signing_secret(founders_secret, view.ring.policy()); }
  Duration ttl() const { return deadline - view.now; }
  wire::RequestId request() const { return {number}; }
  port::Ticket ticket() const { return {port::Room::coordinator, number}; }
  void wake_after(Duration delay) { wake = std::min(deadline, view.now + delay); }
  /// Returns what calls the request's on_turn() after a wait at a gate.
  flow::Waiter::Then turn_callback() const;
  bool reachable(NodeId node) const { return node == self || view.peers.reachable(node); }
};

}  // namespace starling::coordinator
