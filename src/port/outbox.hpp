#pragma once

#include <concepts>
#include <variant>
#include <vector>

#include "port/event.hpp"
#include "port/notice.hpp"

namespace starling::port {

/// To a member by its id, over its stream. The driver knows the address from Introduce, or has
/// a connection which that member opened. A message that cannot be sent is dropped, and
/// PeerDisconnected told. Messages to one node stay in order, except that large replies and
/// background data may wait for the link (flow/control.hpp).
struct SendMessage {
  NodeId to;
  wire::Message message;
  /// Of a large reply to a read: when its reader stops waiting. If the link cannot carry it by then, a refusal is sent.
  Instant deadline{};
};
/// To any node that listens at an address (a seed, a founding member whose id is not known yet).
struct SendToAddress {
  Address to;
  wire::Message message;
};
struct SendDatagram {
  Address to;
  Bytes bytes;
};
/// From now on `node` is reached at `address`; an open connection to another address is closed.
struct Introduce {
  NodeId node;
  Address address;
};
/// Stops dialling `node`, and drops its address and its metrics. A connection that is open or being made stays.
struct ForgetPeer {
  NodeId node;
};
/// TimerElapsed comes at or after `at`. None is cancelled: the receiver ignores a stale one.
struct ArmTimer {
  Ticket ticket;
  Instant at;
};
struct Store {
  Ticket ticket;
  storage::Command command;
  Instant deadline{};  ///< of a read, if it is known: when its reader stops waiting
};
struct AnswerClient {
  ClientToken token;
  ClientReply reply;
};
/// Makes a SiteRequest at any node of another cluster. Exactly one SiteAnswer follows.
struct SiteCall {
  Ticket ticket;
  SiteRoute route;
  Bytes payload;
};
/// Runs the sweep of large values (gateway/large/sweep.hpp). ChunksSwept follows, unless a later request replaces this.
struct SweepChunks {
  Ticket ticket;
  bool urgent{};
};
/// Peer connections made from now on say they belong to this cluster.
struct JoinedCluster {
  ClusterId cluster;
};
/// The node can serve (told once).
struct BecameReady {};
/// The node must stop: its work is done (exit 0) or it must not go on (the sentence says why).
struct Halt {
  bool failed{};
  std::string why;
};

/// No alias: what copies, moves and destroys any kind is compiled in outbox.cpp alone: a third less to build.
struct Effect : std::variant<SendMessage, SendToAddress, SendDatagram, Introduce, ArmTimer, Store, AnswerClient,
                             JoinedCluster, BecameReady, Halt, Notice, SiteCall, ForgetPeer, SweepChunks> {
  using variant::variant;
  Effect();
  Effect(const Effect&);
  Effect(Effect&&) noexcept;
  Effect& operator=(const Effect&);
  Effect& operator=(Effect&&) noexcept;
  ~Effect();
};

template <class T, class... Kinds>
concept OneOf = (std::same_as<T, Kinds> || ...);

template <class T>
concept FrequentMessage = OneOf<T, wire::ReadRequest, wire::ReadReply, wire::MergeRequest, wire::MergeReply,
                                wire::AtomicAccept, wire::AtomicAccepted, wire::AtomicConfirm, wire::AtomicConfirmed>;

/// Where a step leaves its effects, in order. The driver drains it after each batch of events.
class Outbox {
 public:
  void send(NodeId to, wire::Message message);
  void send(Address to, wire::Message message) { add(SendToAddress{to, std::move(message)}); }
  void send_datagram(Address to, Bytes bytes) { add(SendDatagram{to, std::move(bytes)}); }
  void arm(Ticket ticket, Instant at) { add(ArmTimer{ticket, at}); }
  void store(Ticket ticket, storage::Command command);
  void answer(ClientToken token, ClientReply reply);
  /// Reports a message whose content could not be decoded, unless this node only lacks a baseline so far.
  void notice_undecodable(NodeId from, const Error& error) {
    if (error.code != ErrorCode::not_ready)
      notice(NoticeKind::message_malformed, Severity::warning, from, error.message);
  }
  void notice(NoticeKind kind, Severity severity = Severity::count, NodeId about = {}, std::string detail = {}) {
    add(Notice{kind, severity, about, std::move(detail)});
  }
  void count(NoticeKind kind, std::uint64_t times) {
    if (times > 0) add(Notice{.kind = kind, .about = {}, .detail = {}, .partition = {}, .times = times});
  }
  void add(Effect effect);

  // What every get and put has is moved straight into its effect.
  template <FrequentMessage Message>
  void send(NodeId to, Message&& message);
  template <OneOf<storage::Get, storage::GetDigest, storage::Put, storage::Merge> Command>
  void store(Ticket ticket, Command&& command);
  template <OneOf<GetReply, PutReply, AtomicReply> Reply>
  void answer(ClientToken token, Reply&& reply);

  std::vector<Effect>& effects() { return effects_; }
  /// Forgets what was drained, keeps the memory.
  void clear() { effects_.clear(); }

  /// Sends a request for the atomic module of this node, or its outcome. The node delivers it within the same step.
  void send_locally(wire::Message message) { local_.push_back(std::move(message)); }
  bool has_local() const { return !local_.empty(); }
  wire::Message take_local() {
    wire::Message message = std::move(local_.back());
    local_.pop_back();
    return message;
  }

 private:
  std::vector<Effect> effects_;
  std::vector<wire::Message> local_;
};

}  // namespace starling::port
