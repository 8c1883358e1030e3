#include "coordinator/replica_latencies.hpp"

#include <algorithm>

namespace starling::coordinator {
namespace {

/// A client that sends one read after the other spends at most this fraction of its time on a slower replica.
constexpr int lifetime_factor = 40;
/// Also ends the wait for an answer that was dropped.
constexpr Duration lifetime_max = 10s;

}  // namespace

bool ReplicaLatencies::Peer::has_expired(Instant now) const {
  return now - since >= (pending ? lifetime_max : std::min(lifetime_factor * latency, lifetime_max));
}

void ReplicaLatencies::on_asked(NodeId peer, wire::RequestId request, Instant now) {
  Peer& known = peers_[peer];
  if (known.pending && !known.has_expired(now)) return;
  known.pending = request;
  known.since = now;
}

void ReplicaLatencies::on_answer(NodeId peer, wire::RequestId request, Instant now) {
  const auto known = peers_.find(peer);
  if (known != peers_.end() && known->second.pending == request) known->second = {now - known->second.since, now, {}};
}

Duration ReplicaLatencies::of(NodeId peer, Instant now) const {
  const auto known = peers_.find(peer);
  if (known == peers_.end() || known->second.has_expired(now)) return {};
  const auto& [latency, since, pending] = known->second;
  return pending ? std::max(latency, now - since) : latency;
}

}  // namespace starling::coordinator
