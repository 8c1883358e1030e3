#pragma once

#include <array>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "transport/choice.hpp"
#include "transport/connection.hpp"
#include "transport/driver.hpp"
#include "transport/packet_loss.hpp"

namespace starling::transport {

/// A node's connections: one for each peer, which carries both directions.
///
/// Connections are dialled on demand, and messages wait in a bounded queue. A failed dial drops the queue, delivers the
/// refusals of forwarded writes and then PeerDisconnected. The peer is then redialled with backoff, because the node
/// sends nothing to unreachable peers. That ends when the node forgets the peer.
///
/// Connections in use ping for themselves. Idle connections share a fixed number of pings per tick, so idle traffic
/// does not grow with the cluster.
///
/// After simultaneous dials, both ends keep the connection from the smaller id and drain the other.
///
/// A node may have several addresses. A dial of an unknown address is therefore a probe: if it reaches a node that is
/// connected already, that node only tells who it is, and the messages take the existing connection.
///
/// A connection that is not allowed, or is plain although both ends have the key, is retired: both ends queue
/// their messages, the connection drains, and the end that began dials again. No message is lost or reordered, so the
/// node is not told of a disconnection.
class Connections final : private ConnectionOwner {
 public:
  Connections(Driver& driver, const wire::Hello& ours) : driver_(driver), ours_(ours) {}

  void introduce(NodeId node, const Address& address);
  /// See port::ForgetPeer. Must not be called from a callback of the driver.
  void forget(NodeId node);
  /// Sets the cluster id for handshakes and closes connections to other clusters.
  void join(ClusterId cluster);
  /// Sets this node's address for handshakes. If it is new, closes all connections, whose hellos name the old one.
  void move_to(const Address& ours);
  /// Returns the bytes sent or queued, or 0 if the message was dropped.
  std::size_t send(NodeId to, const wire::Message& message);
  std::size_t send(const Address& to, const wire::Message& message);
  /// Adopts an incoming connection. If too many have not sent their hello, drops the oldest of the busiest host.
  void accept(std::unique_ptr<Socket> socket, const Address& remote);
  /// Runs timeouts, pings and redials. Call four times a second.
  void tick();

  std::size_t up() const;
  /// Returns the number of established connections without TLS.
  std::size_t plain() const;
  /// Returns how many connections either end has refused.
  std::uint64_t refused() const { return refused_; }
  /// Returns the overhead of all connections, past and present.
  Overhead overhead() const;
  /// Returns network problems on established connections, and recent dials that failed to authenticate.
  std::vector<port::Problem> problems() const;

 private:
  struct Peer {
    NodeId node;
    Address address;
    Connection* connection = nullptr;  ///< established
    Connection* retiring = nullptr;    ///< draining, while `connection` is null
    Connection* dialled = nullptr;     ///< connecting
    Bytes waiting;                     ///< frames for the dialled connection
    std::uint32_t failed_dials{};      ///< in a row
    Instant next_dial;
    bool awaited = false;  ///< it rejected our dial; its own is expected
    bool reported_disconnected = false;
    PacketLoss loss;
  };
  /// A node known only by address. It becomes a Peer after its hello.
  struct UnknownPeer {
    Connection* dialled = nullptr;
    Bytes waiting;
  };
  /// The last failure to authenticate with an address.
  struct Rejection {
    std::string why;
    Instant until;
  };

  bool wants(Connection& connection) override;
  bool is_connected(const wire::Hello& theirs) const override;
  void on_alias(Connection& connection) override;
  void on_up(Connection& connection) override;
  void on_message(Connection& connection, wire::Message&& message) override;
  void on_other_version(Connection& connection, wire::Version version) override;
  void on_retiring(Connection& connection) override;
  void on_drained(Connection& connection) override;
  void on_refused(Connection& connection, const Error& error) override;
  void on_lost(Connection& connection, std::string_view why) override;

  Peer& peer_of(NodeId node);
  void ping_in_turn(Instant now);
  void limit_pending();
  void drop_surplus(Connection& connection);
  void retire_if_outdated(Connection& connection);
  Connection* add(std::unique_ptr<Socket> socket, const Address& remote, std::optional<wire::Version> dialled);
  /// Moves all that waits for this dial to a new one.
  void dial_again(Connection& connection, wire::Version newest);
  Connection* dial(const Address& to, wire::Version newest);
  void dial(Peer& peer, wire::Version newest);
  void dial_failed(Peer& peer, bool unwanted);
  /// Synthesises replies to queued messages that will never be sent.
  void fail_undelivered(NodeId to, BytesView frames);
  void fail_undelivered(NodeId to, const wire::Message& message);
  Candidate candidate_of(const Connection& connection) const;
  Bytes claim_waiting(Connection& connection);
  void report_disconnected(Peer& peer);
  bool is_lost(const Connection& connection) const;
  void destroy_lost();

  Driver& driver_;
  wire::Hello ours_;
  std::list<Peer> peers_;  ///< in order of first use
  std::unordered_map<NodeId, Peer*> by_node_;
  std::map<Address, UnknownPeer> unknown_peers_;
  std::vector<std::unique_ptr<Connection>> connections_;
  std::map<std::pair<NodeId, std::array<std::uint8_t, 16>>, Instant> refusal_logs_;  ///< earliest next log line
  std::map<Address, Rejection> rejections_;
  std::uint64_t refused_ = 0;
  Overhead past_overhead_;
  std::vector<Connection*> lost_;  ///< destroyed outside their callbacks
};

}  // namespace starling::transport
