#pragma once

#include <utility>

#include "node/rooms.hpp"
#include "port/asker.hpp"

namespace starling::node {

/// Hands one message to the room that knows: here what every node understands, in a cluster or in none.
struct CommonMessages {
  Rooms& rooms;
  NodeId from;
  Instant now;
  port::Outbox& out;

  void operator()(const wire::FoundingProbe& message) const { found(message); }
  void operator()(const wire::FoundingProbeReply& message) const { found(message); }
  void operator()(const wire::FoundingPropose& message) const { found(message); }
  void operator()(const wire::FoundingVote& message) const { found(message); }
  void operator()(const wire::FoundingQuery& message) const { found(message); }
  void operator()(const wire::FoundingDecision& message) const { found(message); }
  void operator()(const wire::JoinInvite& message) const { found(message); }

  void operator()(const wire::ClockProbe& probe) const {
    const Epoch voted = rooms.cluster ? rooms.cluster->policy_age.last_vote() : Epoch{};
    out.send(from, wire::ClockReply{probe, rooms.wall.unix_ms, voted});
  }
  void operator()(const wire::StreamPing& message) const { rooms.membership.on_message(from, message, now, out); }
  void operator()(const wire::StreamAck& message) const { rooms.membership.on_message(from, message, now, out); }
  void operator()(const wire::PushPull& message) const { rooms.membership.on_message(from, message, now, out); }

 protected:
  template <class Message>
  void found(const Message& message) const {
    rooms.founding.on_message(from, message, now, out);
  }
  /// Said, not left to a time-out: the sender asks another replica at once.
  template <class Reply>
  void refuse(wire::RequestId request) const {
    Error error{ErrorCode::not_ready, "the replica cannot serve: " + rooms.waiting()};
    out.send(from, Reply{.request = request, .error = std::move(error)});
  }
  void refuse(const wire::ForwardWrite& write) const;
};

/// A node in no cluster takes part in foundings, and may be welcomed to a cluster.
struct MessagesWithoutRing : CommonMessages {
  using CommonMessages::operator();
  void operator()(const wire::JoinAsk& message) const { found(message); }
  void operator()(const wire::JoinWelcome& message) const { found(message); }

  void operator()(const wire::ReadRequest& message) const { refuse<wire::ReadReply>(message.request); }
  void operator()(const wire::MergeRequest& message) const { refuse<wire::MergeReply>(message.request); }
  void operator()(const wire::StandInRequest& message) const { refuse<wire::MergeReply>(message.request); }
  void operator()(const wire::ScanRequest& message) const { refuse<wire::ScanReply>(message.request); }
  void operator()(const wire::BucketSizesRequest& message) const { refuse<wire::BucketSizesReply>(message.request); }
  void operator()(const wire::ForwardWrite& message) const { refuse(message); }
  void operator()(const wire::AtomicForward& message) const { refuse<wire::AtomicOutcome>(message.request); }
  void operator()(const wire::AtomicConfirm& message) const { refuse<wire::AtomicConfirmed>(message.request); }
  void operator()(const wire::AtomicPrepare& message) const { refuse<wire::AtomicPromise>(message.request); }
  void operator()(const wire::AtomicAccept& message) const { refuse<wire::AtomicAccepted>(message.request); }
  void operator()(const wire::FeedRequest& message) const { refuse<wire::FeedReply>(message.request); }

  void operator()(const wire::FlowMark& mark) const { out.send(from, wire::FlowAck{mark.number, true}); }

  /// All else is about a ring.
  template <class Message>
  void operator()(const Message&) const {}
};

struct ClusterMessages : CommonMessages {
  Cluster& cluster;

  using CommonMessages::operator();
  void operator()(wire::ReadRequest&& message) {
    cluster.peer_read = {from, now};
    serve(std::move(message));
  }
  void operator()(wire::MergeRequest&& message) { serve(std::move(message)); }
  void operator()(wire::StandInRequest&& message) { serve(std::move(message)); }
  void operator()(wire::ScanRequest&& message) { serve(std::move(message)); }
  void operator()(wire::BucketSizesRequest&& message) {
    cluster.replica.on_message(from, message, cluster.ring(), now, out);
  }
  void operator()(wire::ForwardWrite&& message);

  void operator()(wire::ReadReply&& message);
  void operator()(wire::MergeReply&& message);
  void operator()(wire::ScanReply&& message);
  void operator()(wire::ItemsChanged&& message) { cluster.coordinator.on_items_changed(message, now, out); }
  void operator()(wire::BucketSizesReply&& message) { coordinate(std::move(message)); }
  void operator()(wire::ForwardReply&& message);

  template <atomic::Message Message>
  void operator()(Message&& message) {
    if constexpr (requires { message.error; }) heed(message.error);
    if constexpr (requires { message.key; }) {
      cluster.served_at = now;
      cluster.entry.transfers().on_peer_request(ring::KeyKind::atomic, now);
      cluster.book.on_epoch_seen(from, message.epoch, now, out);
    }
    if constexpr (std::same_as<Message, wire::AtomicForward>)
      if (rooms.life != Rooms::Life::ready) return refuse<wire::AtomicOutcome>(message.request);
    if constexpr (std::same_as<Message, wire::AtomicOutcome>)
      if (port::asker_of(message.request) != port::Room::atomic) return coordinate(std::forward<Message>(message));
    cluster.atomic.on_message(from, std::forward<Message>(message), cluster.view(now), out);
  }

  template <port::OneOf<wire::FeedRequest, wire::FeedReply> Message>
  void operator()(Message&& message) {
    cluster.book.on_epoch_seen(from, message.epoch, now, out);
    cluster.run(now, out, [&] { cluster.local_site.runner().on_message(from, message); });
  }

  void operator()(wire::ActorCheck&& message) {
    const ring::Ring& ring = cluster.ring();
    // A node that was in no cluster yet has dropped our announcement.
    if (message.serving && cluster.ready && ring.find(from) != nullptr && !cluster.actor_witness.vouches_for(from))
      recovery::announce_serving(from, ring, out);
    cluster.actor_witness.on_message(from, message, ring, out, cluster.coordinator.last_acknowledged(from, ring));
  }
  void operator()(wire::ActorCheckReply&& message) {
    cluster.actor_witness.on_reply(message);
    cluster.actor_check.on_reply(from, message, cluster.ring(), out);
  }
  void operator()(wire::RingFetch&& message) { cluster.book.on_message(from, message, out); }
  void operator()(wire::RingIs&& message) { hear_of(message); }
  void operator()(wire::EpochReport&& message) {
    cluster.book.on_epoch_seen(from, message.epoch, now, out);
    cluster.epochs.on_message(from, message, cluster.ring(), out);
  }

  void operator()(wire::HandoffOffer&& message) {
    hand_off(message);
    repair(std::as_const(message));
  }
  void operator()(wire::HandoffGrant&& message) { hand_off(message); }

  void operator()(wire::RepairMarks&& message) { repair_with_ring_of(std::move(message)); }
  void operator()(wire::RepairViews&& message) { repair(std::move(message)); }
  void operator()(wire::PullRequest&& message) {
    if (!cluster.exclusion_replica.admit(from, message, cluster.view(now), out)) return;
    cluster.atomic.on_pull(from, message, out);
    transfer_with_ring_of(std::move(message));
  }
  void operator()(wire::PullReply&& message);
  void operator()(wire::BarrierPassed&& message) {
    cluster.exclusions.on_message(from, message, cluster.view(now), out);
  }
  template <port::OneOf<wire::BaselinesHeld, wire::BaselinesRequest, wire::BaselinesReply> Message>
  void operator()(Message&& message) {
    cluster.baseline_exchange.on_message(from, message, cluster.view(now), out);
  }
  void operator()(wire::Reclaim&&) { cluster.early_repair.hurry(now); }
  template <port::OneOf<wire::ExpiryCheck, wire::ExpiryMerge, wire::ExpiryReply> Message>
  void operator()(Message&& message) {
    if constexpr (std::same_as<Message, wire::ExpiryCheck>) cluster.book.on_epoch_seen(from, message.epoch, now, out);
    cluster.expiry.on_message(from, std::forward<Message>(message), cluster.view(now), out);
  }
  void operator()(wire::SumsRequest&& message) { repair_with_ring_of(std::move(message)); }
  void operator()(wire::SumsReply&& message) { repair(std::move(message)); }
  void operator()(wire::DigestsRequest&& message) { repair_with_ring_of(std::move(message)); }
  void operator()(wire::DigestsReply&& message) { repair(std::move(message)); }

  void operator()(wire::PaxosPrepare&& message) { vote(message); }
  void operator()(wire::PaxosPromise&& message) { vote(message); }
  void operator()(wire::PaxosAccept&& message) { vote(message); }
  void operator()(wire::PaxosAccepted&& message) { vote(message); }
  void operator()(wire::VoterReport&& message) { cluster.voters.on_message(from, message, now, out); }
  void operator()(wire::JoinAsk&& message);
  void operator()(wire::JoinWelcome&& message);
  void operator()(wire::ChangeReport&& message);
  void operator()(wire::LeftoverOffer&& message) { transfer_with_ring_of(std::move(message)); }
  void operator()(wire::LeftoverReply&& message) { transfer(std::as_const(message)); }

  void operator()(wire::Reach&& message) {
    cluster.book.on_epoch_seen(from, message.epoch, now, out);
    const bool surveyed = message.reply_wanted && message.survey != 0;
    if (surveyed) cluster.votes.finish_pending(now, out);
    cluster.token_uses.merge(std::exchange(message.token_uses, {}));
    cluster.erasure.on_report(from, message, cluster.view(now));
    cluster.reaches.on_message(from, message, cluster.view(now), out,
                               surveyed ? cluster.token_uses.all() : std::vector<wire::TokenUse>());
  }

  void operator()(wire::ClockReply&& message) {
    cluster.clock.on_message(from, message, cluster.view(now));
    cluster.policy_age.on_reply(from, message, now);
  }
  void operator()(wire::FlowMark&& message) { cluster.flow.on_message(from, message, now, out); }
  void operator()(wire::FlowAck&& message) { cluster.flow.on_message(from, message, now); }
  void operator()(wire::BackupReport&& message) { cluster.last_backup.adopt(message, out); }
  void operator()(wire::CommitLatency&& message) { cluster.slow_disks.on_message(from, message, now, out); }

  void operator()(wire::LineageAsk&& message) {
    cluster.new_lineage.on_message(from, message, cluster.view(now), out, cluster.voters.obstacles(now),
                                   cluster.votes.incarnation(), cluster.revoked.ids());
  }
  void operator()(wire::LineageReply&& message) { cluster.new_lineage.on_message(from, message); }

 private:
  /// Only a request that a client waits for makes this node one that serves.
  template <class Request>
  static bool nobody_waits(const Request& request) {
    if constexpr (requires { request.background; })
      return request.background;
    else
      return false;
  }

  template <class Request>
  void serve(Request&& request) {
    const Epoch epoch = request.epoch;
    if (!nobody_waits(request)) cluster.served_at = now;
    if constexpr (requires { request.key; })
      if (!nobody_waits(request)) cluster.entry.transfers().on_peer_request(ring::classify(request.key), now);
    const auto sender = cluster.replica.on_message(from, std::forward<Request>(request), cluster.ring(), now, out);
    if (sender == replica::SenderRing::newer) cluster.book.on_epoch_seen(from, epoch, now, out);
  }

  /// A replica that goes by another ring than ours may have a newer one.
  void heed(const std::optional<Error>& error);

  template <class Reply>
  void coordinate(Reply&& reply) {
    cluster.coordinator.on_message(from, std::forward<Reply>(reply), cluster.view(now), out);
  }

  template <class Message>
  void hand_off(const Message& message) {
    cluster.handoff.on_message(from, message, cluster.view(now), out);
  }

  template <class Message>
  void transfer(Message&& message) {
    cluster.transfer.on_message(from, std::forward<Message>(message), cluster.view(now), out);
  }

  template <class Message>
  void repair(Message&& message) {
    cluster.repair.on_message(from, std::forward<Message>(message), cluster.view(now), out);
  }

  template <class Request>
  void transfer_with_ring_of(Request&& request) {
    cluster.book.on_epoch_seen(from, request.epoch, now, out);
    transfer(std::forward<Request>(request));
  }

  template <class Request>
  void repair_with_ring_of(Request&& request) {
    cluster.book.on_epoch_seen(from, request.epoch, now, out);
    repair(std::forward<Request>(request));
  }

  /// A node that has just started may be a copy of a member, or have forgotten votes: that is known when it is ready.
  template <class Message>
  void vote(const Message& message) {
    if (rooms.life != Rooms::Life::confirming) cluster.votes.on_message(from, message, now, out);
  }

  void hear_of(const wire::RingIs& message);
};

}  // namespace starling::node
