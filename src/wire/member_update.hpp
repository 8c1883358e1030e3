#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/address.hpp"
#include "base/ids.hpp"
#include "wire/version.hpp"

namespace starling::wire {

enum class MemberState : std::uint8_t { alive = 0, suspect = 1, dead = 2, left = 3 };  // as they travel

/// What gossip says of one member. (generation, incarnation) orders statements; SWIM §4.2 has the order.
struct MemberUpdate {
  NodeId node;
  Generation generation;
  std::uint64_t nonce{};  ///< random per boot: two processes with one identity differ in it
  std::uint32_t incarnation{};
  MemberState state{};
  std::vector<NodeId> accusers;  ///< for suspect: who found it unresponsive with its own probes
  std::string name;
  std::string zone;
  std::uint32_t weight{1};
  Address peer;
  Address client;
  Version speaks{oldest_version};  ///< the newest version of the peer protocol that it knows, as far as was heard
  std::string release;             ///< of the program that it runs; empty: one that does not say it
  std::string machine{};
  /// HOST:PORT of its HTTP API; empty for none. A wildcard stands for the host of `client` or `peer`, which can change.
  std::string http{};
  friend bool operator==(const MemberUpdate&, const MemberUpdate&) = default;
};

}  // namespace starling::wire
