#pragma once

#include <optional>

#include "base/bytes.hpp"
#include "wire/messages.hpp"

namespace starling::wire {

/// Identifies one run of a node's process.
struct Life {
  Generation generation;
  std::uint64_t nonce{};
  friend bool operator==(const Life&, const Life&) = default;
};

/// Asks for, or reports, a node's last known boot id. It is a separate kind of datagram so that receivers do not
/// mistake the sender for the member.
struct LifeCall {
  bool asks{};
  ClusterId cluster;
  NodeId speaker;
  NodeId node;  ///< the node in question
  std::uint64_t question{};
  Life life;  ///< zero if unknown
  MemberState state{};
  Address peer;  ///< that boot's address
  friend bool operator==(const LifeCall&, const LifeCall&) = default;
};

/// Encodes to a fixed size, so that answers cannot amplify traffic.
Bytes encode(const LifeCall& call);
/// Returns nullopt for other or damaged datagrams.
std::optional<LifeCall> decode_life_call(BytesView datagram);

}  // namespace starling::wire
