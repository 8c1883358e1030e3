#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "base/random.hpp"
#include "membership/config.hpp"
#include "membership/courier.hpp"
#include "membership/flap_detector.hpp"
#include "membership/former_members.hpp"
#include "membership/outreach.hpp"
#include "membership/probe.hpp"
#include "membership/push_pull.hpp"
#include "membership/relay.hpp"
#include "membership/schedule.hpp"
#include "membership/stranger.hpp"
#include "membership/view.hpp"
#include "port/outbox.hpp"
#include "port/peers.hpp"

namespace starling::membership {

/// Who is in the cluster and who can be reached: SWIM (Das, Gupta, Motivala, DSN 2002) with
/// Lifeguard (Dadgar, Phillips, Currey, arXiv 1707.00788), as one room of the node. This class hands
/// what arrives to the part that knows; each idea has its own file.
///
/// Until start() it knows no cluster and neither sends nor answers anything.
class Membership final : public port::Peers {
 public:
  /// `self` says who we are: node, generation and nonce of this boot, name, zone, weight, addresses.
  Membership(Profile profile, wire::MemberUpdate self, Random random);
  Membership(const Membership&) = delete;
  Membership& operator=(const Membership&) = delete;

  /// We belong to `cluster`. `known`: what the durable book (members() of an earlier life) and the
  /// ring say of others; those without a gossip record have generation 0 and at least an address.
  void start(ClusterId cluster, std::vector<wire::MemberUpdate> known, Instant now, port::Outbox& out);
  /// Tells each that we know of who and where we are. Gossip would, but it passes some by until the next exchange of
  /// states, and the nodes that share a ring with us are to send us requests at once.
  /// The founders of a large cluster use datagrams, or every pair would connect at the same moment. `founding` also
  /// promises that all have ring::Feature::datagram_introductions.
  void introduce_ourselves(port::Outbox& out, bool founding = false) const;
  /// Sets this node's MemberUpdate::http, before start().
  void set_http(std::string address);
  /// Announces new addresses of this node.
  void move_to(Address peer, Address client, Instant now, port::Outbox& out);
  /// Tells everybody that we go. We still answer until the node stops.
  void leave(Instant now, port::Outbox& out);
  /// True once the word of our leaving has been passed on often enough, or nobody is there to hear it.
  bool departed() const;

  void on_datagram(Address from, BytesView bytes, Instant now, port::Outbox& out);
  void on_message(NodeId from, const wire::StreamPing& ping, Instant now, port::Outbox& out);
  void on_message(NodeId from, const wire::StreamAck& ack, Instant now, port::Outbox& out);
  void on_message(NodeId from, const wire::PushPull& state, Instant now, port::Outbox& out);
  void on_timer(std::uint64_t number, Instant now, port::Outbox& out);
  /// A broken connection makes its member unreachable until it is back; we keep knocking, except at former members.
  /// `address`: where the node says that it listens.
  /// A node that is taken for dead or stopped is told so at once, so that it can refute that.
  void on_connected(NodeId node, const Address& address, port::Outbox& out);
  void on_disconnected(NodeId node, Instant now, port::Outbox& out);
  /// The configured seeds, as they resolve now: those nobody lives at are tried at once, and for ever.
  void on_seeds(std::vector<Address> seeds, Instant now, port::Outbox& out);

  /// Others have confirmed that this node's directory is the one that they know.
  void trust_ourselves() { view_.trust_ourselves(); }

  /// Our ring, before start() and whenever it changes. Gossip carries its epoch, so a node that is behind learns so.
  /// Its members are missed until they are back, those too that said goodbye: who was stopped will start again.
  /// They all speak the `required` version of the peer protocol, even if gossip has not said so yet.
  void on_ring(Epoch epoch, std::set<NodeId> members, port::Outbox& out, wire::Version required = wire::oldest_version);
  const std::set<NodeId>& ring_members() const { return former_.ring(); }
  /// See FormerMembers. Save them with each ring that begins a lineage, and set them again before start().
  const std::vector<wire::MemberUpdate>& forced_out() const { return former_.forced_out(); }
  void set_forced_out(std::vector<wire::MemberUpdate> members) { former_.set_forced_out(std::move(members)); }
  struct EpochHeard {
    Epoch epoch;
    NodeId from;
  };
  /// The highest epoch above our own that anybody has mentioned, and who did last: fetch the ring there.
  std::optional<EpochHeard> newer_epoch() const;

  /// Members that were up and are not any more, since this was asked last: what waits for them need not wait longer.
  std::vector<NodeId> take_lost() { return view_.take_lost(); }

  bool reachable(NodeId node) const override;
  bool suspected(NodeId node) const override;
  bool known(NodeId node) const override { return find(node) != nullptr; }
  wire::Version speaks(NodeId node) const override;
  const FlapDetector& breaks() const { return breaks_; }
  const Strangers& strangers() const { return strangers_; }

  /// The version of the peer protocol that every member of the ring speaks, the absent included, as far as was heard.
  /// What all have to know before one uses it (a new stage of a ring change, a new kind of row) waits for it.
  wire::Version spoken_by_all() const;

  const wire::MemberUpdate& self() const { return view_.self().statement(); }
  /// Nothing for a node we never heard of.
  const wire::MemberUpdate* find(NodeId node) const { return view_.find(node); }
  /// Everybody, ourselves included, sorted by id. Also the book: save it when book_version() has
  /// changed (record "peers"), give it to start() after the next boot.
  std::vector<wire::MemberUpdate> members() const;
  std::uint64_t book_version() const { return view_.book_version(); }
  /// Lifeguard's multiplier, 0 (healthy) to 8.
  std::int32_t health() const { return view_.health().score(); }

 private:
  struct Sender {
    Address address;
    NodeId node;
    std::size_t reply_bytes_max{};
  };
  Sender sender_of(Address from, const wire::Datagram& datagram, std::size_t bytes) const;
  void on_body(const Sender& sender, const wire::Datagram::Body& body, Instant now, port::Outbox& out);
  /// True if the member has come to life for us. `epoch` is the sender's.
  bool hear(const wire::MemberUpdate& said, Epoch epoch, Instant now, port::Outbox& out);
  /// Returns whether an unknown node is worth an entry, and makes space for it.
  bool admit(const wire::MemberUpdate& said, Epoch epoch);
  void forget(NodeId node);
  /// A node that speaks as a member and is not known at its address is told what we know, and asked for the same.
  /// This node may have lost its memory of it in a restart so short that the other did not notice, and sees no reason
  /// to introduce itself again. Or it is a copy of a directory, of which no other node would ever tell the original:
  /// gossip goes to the address that we know.
  void ask_who_it_is(const Sender& sender, Instant now, port::Outbox& out);
  void hear_epoch(NodeId from, Epoch epoch);

  bool is_started() const { return bool(courier_.cluster()); }
  void do_what_is_due(Instant now, port::Outbox& out);
  void judge(Instant now, port::Outbox& out);
  void probe(Instant now, port::Outbox& out);
  void gossip(Instant now, port::Outbox& out);
  void begin_to_reach_out(Instant now, port::Outbox& out);
  void reach_out(Instant now, port::Outbox& out);
  /// A ping whose point is what it carries, not its answer.
  void tell(Address to, NodeId node, port::Outbox& out);
  void exchange_state(Instant now, port::Outbox& out);
  wire::PushPull our_state(bool reply_wanted = true) const;
  Instant next_gossip() const;
  void rearm(Instant now, port::Outbox& out);

  Profile profile_;
  Random random_;
  View view_;
  Courier courier_;
  Prober prober_;
  Relays relays_;
  FormerMembers former_;
  Outreach outreach_;
  PushPullRounds push_pulls_;
  Strangers strangers_;
  Schedule schedule_;
  Instant last_gossip_{};
  Instant next_question_{};
  std::set<NodeId> broken_;
  /// The addresses of the nodes that connected before start(), which keeps only those that have moved. Introducing
  /// such a node's stored address would end its connection, so that waits until the connection is lost.
  std::map<NodeId, Address> connected_early_;
  FlapDetector breaks_;
  EpochHeard highest_epoch_;
  wire::Version required_{wire::oldest_version};
};

}  // namespace starling::membership
