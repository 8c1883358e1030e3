#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "base/address.hpp"
#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "port/client.hpp"
#include "storage/commands.hpp"
#include "wire/messages.hpp"

/// The one contract between the core and the outside world. A driver (the runtime, or the
/// simulator) turns what happens into events, hands them to Node::step, and carries out the effects.
namespace starling::port {

/// Which room gets an answer or a timer back; the number is the room's own.
enum class Room : std::uint8_t {
  membership,
  topology,
  coordinator,
  replica,
  handoff,
  node,
  repair,
  change,
  transfer,
  atomic,
  flow,
  feed,
};
struct Ticket {
  Room room{};
  std::uint64_t number{};
  friend constexpr auto operator<=>(const Ticket&, const Ticket&) = default;
};

/// Names a client's request, chosen by the driver, unique while it is under way.
using ClientToken = Id<struct ClientTokenTag>;

struct MessageArrived {
  NodeId from;
  wire::Message message;
};
/// Raw: the core decodes, so that the simulator's corruption meets the same code.
struct DatagramArrived {
  Address from;
  Bytes bytes;
};
struct TimerElapsed {
  Ticket ticket;
};
struct StorageAnswered {
  Ticket ticket;
  Result<storage::Answer> answer;
};
/// What decides a request's place in the queue of an overloaded node.
struct Priority {
  std::uint64_t user{};        ///< a hash of the name; 0 without a login
  std::uint32_t steps_done{};  ///< the earlier requests of its operation that have succeeded
  std::uint32_t steps_left{};  ///< so many like it begin once it has succeeded
  bool is_patient{};  ///< its client states no timeout and does not retry, so the timeout begins after the wait
  std::uint16_t pause_ms{};  ///< it repeats a request that was refused, and must wait for so long
};
struct ClientAsked {
  ClientToken token;
  ClientRequest request;
  WallTime wall;
  Priority priority{};
};
/// The client of a FeedRequest has closed its connection, or at least its own direction. It still gets an answer.
struct ClientGone {
  ClientToken token;
};
/// A connection that can carry messages to `node`: its hello was accepted.
struct PeerConnected {
  NodeId node;
  Address address;
};
/// A connection broke or could not be made: what was sent on it may or may not have arrived.
struct PeerDisconnected {
  NodeId node;
};
/// The configured seeds, resolved (again).
struct SeedsResolved {
  std::vector<Address> seeds;
};
/// The operator or the service manager wants the node to stop: say goodbye, refuse new work.
struct StopAsked {};
/// The outcome of a SiteCall: the payload of the other site's SiteReply, or why there is none.
struct SiteAnswer {
  Ticket ticket;
  Result<Bytes> payload;
};
/// The outcome of SweepChunks.
struct ChunksSwept {
  Ticket ticket;
  /// Ascending hashes of the uploads that no key refers to, and that have to stay for now. Unset if the sweep could not
  /// check all uploads.
  std::optional<std::vector<std::uint64_t>> left;
};

/// No alias: what copies, moves and destroys any kind is compiled in event.cpp alone: a third less to build.
struct Event : std::variant<MessageArrived, DatagramArrived, TimerElapsed, StorageAnswered, ClientAsked, PeerConnected,
                            PeerDisconnected, SeedsResolved, StopAsked, SiteAnswer, ChunksSwept, ClientGone> {
  using variant::variant;
  Event();
  Event(const Event&);
  Event(Event&&) noexcept;
  Event& operator=(const Event&);
  Event& operator=(Event&&) noexcept;
  ~Event();
};

}  // namespace starling::port
