#pragma once

#include <cstdint>
#include <optional>
#include <variant>

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/ids.hpp"
#include "coordinator/step.hpp"
#include "format/key.hpp"
#include "port/event.hpp"
#include "wire/messages.hpp"

namespace starling::coordinator {

/// What is to be written, for a client or another node.
struct Write {
  ring::Key key;
  PartitionId partition;
  bool tombstone{};
  Bytes value;
  Bytes context;        ///< the client's token; empty: it has seen nothing
  wire::QuorumLevel w;  ///< never standard
  std::uint64_t client_request{};
  std::uint64_t hlc{};
  bool sloppy{};  ///< others may stand in for replicas that cannot be reached
  std::uint32_t flags{};       ///< of causal/visibility.hpp and compressed.hpp
  std::uint64_t expires{};     ///< the deadline; 0: never
  std::uint64_t confirm_by{};  ///< a touch that ends later is in doubt, since its values may have been removed
  Bytes base{};                ///< these three as in storage::Put
  bool recorded{};
  bool repeat{};
  std::optional<std::uint64_t> retry_age_ms{};  ///< these two as in port::PutRequest
  std::uint64_t delay_ms{};
  std::uint64_t ttl_used_ms{};  ///< of a retry: the part of its TTL that has passed since the first attempt was sent
};

/// Who is told how a write ended: a client of ours, a node that forwarded one of its own, or the expiry sweep.
struct ForwardedBy {
  NodeId node;
  wire::RequestId request;
};
using Requester = std::variant<port::ClientToken, ForwardedBy, Removals*>;

void answer(const Requester& requester, wire::WriteResult result, port::Outbox& out);
/// Nothing happened.
void refuse(const Requester& requester, Error error, port::Outbox& out);
/// Some replicas may have it; `acked` have it for certain.
void leave_in_doubt(const Requester& requester, std::string message, std::vector<NodeId> acked, port::Outbox& out);

}  // namespace starling::coordinator
