#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/address.hpp"
#include "base/time.hpp"
#include "membership/config.hpp"
#include "port/client.hpp"
#include "repair/config.hpp"
#include "transfer/config.hpp"
#include "wire/version.hpp"

namespace starling::node {

/// auto: found a cluster of one if the directory is empty and there are no seeds, else wait.
/// always: found one, unless a seed knows of one. never: wait to be founded or invited.
enum class InitMode : std::uint8_t { automatic, always, never };

/// What the operator decided. Addresses are resolved; everything has been checked by who parsed it.
struct Config {
  std::string name;
  std::string zone;
  std::string machine{};
  std::uint32_t node_count = 1;  ///< the nodes that are started together on this machine; they join in one change
  std::uint32_t weight = 1;
  wire::Version speaks = wire::newest_version;  ///< of the peer protocol
  std::string release;                          ///< of this program, for people
  Address peer;                                 ///< as others reach us
  Address client;
  InitMode init = InitMode::automatic;
  bool join_at_once = true;  ///< a node in no cluster asks its seeds to take it in, without an operator's word
  std::vector<Address> seeds;
  std::string installation{};      ///< a node joins or founds only with nodes that have the same
  bool seeds_named{};              ///< there are others, of which only the names are known yet: SeedsResolved follows
  std::size_t seeds_configured{};  ///< entries, each an address or a name
  bool announces_name{};           ///< `peer` was resolved from a host name
  bool durable = true;             ///< writes survive a power loss
  std::optional<std::uint32_t> replicas{};    ///< N, for a cluster founded here; none: 3
  std::optional<std::uint32_t> partitions{};  ///< Q, likewise; none: chosen for the expected nodes
  std::optional<std::uint32_t> expected_nodes{};
  port::QuorumLevel read;          ///< what `standard` means
  port::QuorumLevel write;
  Duration timeout = 2s;
  /// Bytes per second of large values, beside small requests.
  std::uint64_t large_rate = 16ULL << 20;
  Duration actor_patience = 3s;  ///< after a start, for the other replicas to confirm our actors
  Duration handoff_period = 5s;  ///< between two looks at who is owed hints
  Duration secret_grace = 1h;    ///< how long contexts with a replaced secret stay valid
  std::optional<Duration> users_stale_after{};  ///< see PolicyAge
  membership::Profile gossip;
  transfer::Config transfer;
  repair::Config repair;
  /// The peer addresses of the other nodes of this one's `node.count`. They are founding members with it.
  std::vector<Address> siblings{};
  bool surplus{};  ///< beyond `node.count`: it exits once it is no member and has handed over its data
  Duration link_suspend_after = 3h;  ///< the lag from which garbage no longer waits for a link or consumer
  Duration erase_within = 24h * 14;  ///< no file keeps deleted data for longer
};

}  // namespace starling::node
