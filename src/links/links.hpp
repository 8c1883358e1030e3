#pragma once

#include <array>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

#include "links/driver.hpp"
#include "links/link.hpp"
#include "links/packet_loss.hpp"

namespace starling::links {

/// The links of one node with the others: one for each pair of nodes, both ways, whichever of the two dialled it.
///
/// A link is dialled when there is something to send. What is sent meanwhile waits, within a bound;
/// when the dial fails it is dropped and PeerDisconnected told, after the answers of undelivered.hpp. From then on the
/// node is dialled again with a growing pause, since nothing is sent to a node that is said to be out of reach.
///
/// When two nodes dial each other at once, both keep the connection that the smaller id dialled.
/// Frames on their way on the other one are still heard, so nothing is lost by it.
class Links final : private LinkOwner {
 public:
  Links(Driver& driver, const wire::Hello& ours) : driver_(driver), ours_(ours) {}

  void introduce(NodeId node, const Address& address);
  /// Hellos name this cluster from now on; links to nodes of others are closed.
  void join(ClusterId cluster);
  /// Returns the bytes that were sent, or wait for a link; 0 for a message that was dropped.
  std::size_t send(NodeId to, const wire::Message& message);
  std::size_t send(const Address& to, const wire::Message& message);
  /// Another node connected. What happens on the socket is told to its link.
  void accept(std::unique_ptr<Socket> socket, const Address& remote);
  /// Time-outs and dials that are due. To be called a few times per second.
  void tick();

  std::size_t up() const;
  /// What is wrong with the ways to other nodes though they are connected.
  std::vector<port::Problem> problems() const;

 private:
  struct Peer {
    NodeId node;
    Address address;
    Link* link = nullptr;     ///< up
    Link* dialled = nullptr;  ///< not up yet
    Bytes waiting;            ///< frames for the dialled link
    Duration pause{};         ///< before the next dial
    Instant next_dial;
    bool awaited = false;  ///< it did not want our dial: its own is on its way
    bool told_disconnected = false;
    PacketLoss loss;
  };
  /// A node that listens at an address; it becomes a Peer when its hello says who it is.
  struct Stranger {
    Link* dialled = nullptr;
    Bytes waiting;
  };

  bool wants(Link& link) override;
  void on_up(Link& link) override;
  void on_message(Link& link, wire::Message&& message) override;
  void on_older(Link& link) override;
  void on_refused(Link& link, const Error& error) override;
  void on_lost(Link& link, std::string_view why) override;

  Peer& peer_of(NodeId node);
  Link* add(std::unique_ptr<Socket> socket, const Address& remote, std::optional<wire::Version> dialled);
  Link* dial(const Address& to, wire::Version newest);
  void dial(Peer& peer, wire::Version newest);
  void dial_failed(Peer& peer, bool unwanted);
  /// Messages that will never be sent to that node.
  void give_back(NodeId to, BytesView frames);
  void give_back(NodeId to, const wire::Message& message);
  bool replaces_present(const Link& fresh, const Link& present) const;
  Bytes claim_waiting(Link& link);
  void tell_disconnected(Peer& peer);
  bool is_lost(const Link& link) const;
  void bury();

  Driver& driver_;
  wire::Hello ours_;
  std::deque<Peer> peers_;  ///< in the order in which they were first named
  std::unordered_map<NodeId, Peer*> by_node_;
  std::map<Address, Stranger> strangers_;
  std::vector<std::unique_ptr<Link>> links_;
  std::map<std::pair<NodeId, std::array<std::uint8_t, 16>>, Instant> complaints_;  ///< when to log the next
  std::vector<Link*> lost_;  ///< to be destroyed when none of their calls is under way
};

}  // namespace starling::links
