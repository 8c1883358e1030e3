#include "node/messages.hpp"

#include "port/asker.hpp"

namespace starling::node {

using port::asker_of;
using port::Room;

void CommonMessages::refuse(const wire::ForwardWrite& write) const {
  wire::ForwardReply refusal{.request = write.request, .result = {}};
  refusal.result.error = Error{ErrorCode::not_ready, "the replica cannot take the write: " + rooms.waiting()};
  out.send(from, std::move(refusal));
}

void ClusterMessages::heed(const std::optional<Error>& error) {
  if (error && error->code == ErrorCode::stale_ring)
    cluster.book.fetch(from, Epoch{cluster.book.epoch().value + 1}, now, out);
}

void ClusterMessages::operator()(wire::ReadReply&& message) {
  heed(message.error);
  if (asker_of(message.request) == Room::repair) return repair(std::as_const(message));
  coordinate(std::move(message));
}

void ClusterMessages::operator()(wire::MergeReply&& message) {
  heed(message.error);
  switch (asker_of(message.request)) {
    case Room::handoff: return hand_off(message);
    case Room::repair: return repair(std::as_const(message));
    default: return coordinate(std::move(message));
  }
}

void ClusterMessages::operator()(wire::ScanReply&& message) {
  heed(message.error);
  coordinate(std::move(message));
}

void ClusterMessages::operator()(wire::ForwardReply&& message) {
  heed(message.result.error);
  coordinate(std::move(message));
}

void ClusterMessages::operator()(wire::PullReply&& message) {
  if (asker_of(message.request) == Room::transfer) return transfer(message);
  if (!cluster.atomic.hold(from, message, cluster.view(now), out)) repair(message);
}

/// Before its actors are confirmed this node must not coordinate a write.
void ClusterMessages::operator()(wire::ForwardWrite&& message) {
  if (rooms.life != Rooms::Life::ready) return refuse(message);
  cluster.book.on_epoch_seen(from, message.epoch, now, out);
  cluster.coordinator.on_forward(from, std::move(message), cluster.serving(now), out);
}

void ClusterMessages::hear_of(const wire::RingIs& message) {
  if (auto news = cluster.book.examine(from, message, out)) cluster.adoption.take(cluster, *std::move(news), now, out);
}

void ClusterMessages::operator()(wire::JoinAsk&& message) {
  if (cluster.stranger()) return;
  const port::View view = cluster.view(now);
  cluster.changes.on_join_ask(from, message, view, out);
  cluster.change_requests.on_join_ask(view, out);  // an operator's order precedes the automatic join
  cluster.changes.look(view, out);
}

void ClusterMessages::operator()(wire::JoinWelcome&& message) {
  if (!message.ring.empty()) hear_of(wire::RingIs::of(message.ring));
}

void ClusterMessages::operator()(wire::ChangeReport&& message) {
  cluster.book.on_epoch_seen(from, message.epoch, now, out);
  cluster.changes.on_report(from, message, cluster.view(now), out);
}

}  // namespace starling::node
