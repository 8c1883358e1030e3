#pragma once

#include <optional>

#include "base/bytes.hpp"
#include "wire/messages.hpp"

namespace starling::wire {

/// Identifies one run of a node's process.
struct BootId {
  Generation generation;
  std::uint64_t nonce{};
  friend bool operator==(const BootId&, const BootId&) = default;
};

/// Asks for, or reports, a node's last known boot id. It is a separate kind of datagram so that receivers do not
/// mistake the sender for the member.
struct BootIdQuery {
  bool asks{};
  ClusterId cluster;
  NodeId speaker;
  NodeId node;  ///< the node in question
  std::uint64_t question{};
  BootId life;  ///< zero if unknown
  MemberState state{};
  Address peer;  ///< that boot's address
  friend bool operator==(const BootIdQuery&, const BootIdQuery&) = default;
};

/// Encodes to a fixed size, so that answers cannot amplify traffic.
Bytes encode(const BootIdQuery& call);
/// Returns nullopt for other or damaged datagrams.
std::optional<BootIdQuery> decode_boot_id_query(BytesView datagram);

}  // namespace starling::wire
