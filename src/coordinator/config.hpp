#pragma once

#include <cstddef>
#include <cstdint>

#include "base/time.hpp"
#include "port/client.hpp"
#include "port/peers.hpp"

namespace starling::coordinator {

/// What the operator decided about requests, and the bounds that keep them from piling up.
struct Config {
  port::QuorumLevel read;   ///< what `standard` means; left at standard itself: a quorum
  port::QuorumLevel write;  ///< likewise
  Duration timeout = 2s;
  Duration timeout_max = 60s;  ///< the longest that a client may ask for
  std::uint32_t in_flight_max = 16'384;
  std::uint32_t listening_max = 65'536;                ///< writes that are answered and wait for their last replicas
  std::size_t bytes_in_flight_max = 64 * 1024 * 1024;  ///< of keys, values and contexts
  std::uint32_t siblings_max = 100;
  bool may_issue = true;       ///< else the writes of this node's clients are handed to other replicas
  bool disk_full = false;      ///< then other replicas are asked first to coordinate a put
  Duration hedge_floor = 2ms;  ///< the next replica is asked no earlier than this after the first ones
  Duration hedge_ceiling = 250ms;
  Duration hedge_remote_floor = 100ms;  ///< a read that its own zone can answer waits this long before it asks another
  Duration ring_retry = 20ms;  ///< after a replica went by another ring than we do: one of us is just learning of it
  std::uint32_t scan_rows_max = 1'000;  ///< of one page
  std::uint32_t scan_bytes_max = 1024 * 1024;
};

using port::View;

/// Expired values stay on the disks this long, so that a touch that found them alive can finish.
inline constexpr std::uint64_t expiry_grace_ms = 4'000;

/// How often a request that waits for the cluster's time looks again.
inline constexpr Duration time_poll = 5ms;

/// Counts the keys whose expired values this node removes.
struct Removals {
  std::size_t in_flight{};
  std::uint64_t done{};
};

inline ring::BucketDefaults defaults_for(const ring::Key& key, const View& view) {
  const ring::Policy& policy = view.ring.policy();
  if (policy.buckets.empty() || !ring::holds_plain_values(key.kind)) return {};
  return policy.defaults_of(key.bucket());
}

}  // namespace starling::coordinator
