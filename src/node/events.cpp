#include "node/events.hpp"

#include "node/admission.hpp"
#include "node/inquiries.hpp"
#include "node/messages.hpp"
#include "port/asker.hpp"

namespace starling::node {

namespace {

template <class T>
bool is_step_of_request(const T& message) {
  if constexpr (port::OneOf<T, wire::ReadReply, wire::MergeReply, wire::ScanReply>)
    return !message.error && port::asker_of(message.request) == port::Room::coordinator;
  else if constexpr (std::same_as<T, wire::ForwardReply>)
    return !message.result.error;
  else if constexpr (atomic::Message<T>)
    return !port::OneOf<T, wire::AtomicSync, wire::AtomicSyncReply>;
  else
    return port::OneOf<T, wire::ReadRequest, wire::MergeRequest, wire::ScanRequest, wire::ForwardWrite, wire::FlowMark,
                       wire::FlowAck>;
}

/// Returns whether the answer's command may have written rows.
bool is_write(const storage::Answer& answer) {
  return std::holds_alternative<storage::PutAnswer>(answer) || std::holds_alternative<storage::MergeAnswer>(answer) ||
         std::holds_alternative<storage::Done>(answer) ||
         std::holds_alternative<storage::RemoveExpiredAnswer>(answer) ||
         std::holds_alternative<storage::MergeLinkedAnswer>(answer) ||
         std::holds_alternative<storage::DeleteAbsentAnswer>(answer);
}

/// Calls `visit` with the key of each item that a command has written.
void for_each_written_item(const storage::Answer& answer, const auto& visit) {
  const auto visit_one = [&](const auto& write) {
    if (write && !write->item.empty()) visit(write->item);
  };
  visit_one(std::get_if<storage::PutAnswer>(&answer));
  visit_one(std::get_if<storage::MergeAnswer>(&answer));
  const auto visit_all = [&](const auto* page) {
    if (page != nullptr) std::ranges::for_each(page->items, visit);
  };
  visit_all(std::get_if<storage::Done>(&answer));
  visit_all(std::get_if<storage::MergeLinkedAnswer>(&answer));
  visit_all(std::get_if<storage::DeleteAbsentAnswer>(&answer));
  if (const auto* removed = std::get_if<storage::RemoveExpiredAnswer>(&answer)) {
    std::ranges::for_each(removed->puts, visit_one);
    std::ranges::for_each(removed->merges, visit_one);
  }
}

}  // namespace

bool is_routine(const port::Event& event) {
  using port::Room;
  if (const auto* asked = std::get_if<port::ClientAsked>(&event))
    return std::holds_alternative<port::QueryRequest>(asked->request) ||
           std::visit([](const auto& request) { return requires { request.key; }; }, asked->request);
  if (const auto* stored = std::get_if<port::StorageAnswered>(&event))
    return (stored->answer || stored->answer.error().code == ErrorCode::overloaded) &&
           (stored->ticket.room == Room::coordinator || stored->ticket.room == Room::replica ||
            (stored->ticket.room == Room::atomic &&
             !(stored->answer && std::holds_alternative<storage::CheckActorsAnswer>(*stored->answer))));
  const auto* arrived = std::get_if<port::MessageArrived>(&event);
  return arrived != nullptr && std::visit([](const auto& one) { return is_step_of_request(one); }, arrived->message);
}

void EventDispatch::admit(port::MessageArrived&& event) const {
  if (!rooms.cluster || !must_wait(event, rooms.cluster->flow, now)) return begin(std::move(event));
  const auto resume = [&node = rooms](port::MessageArrived&& held, Instant later, port::Outbox& effects) {
    EventDispatch{node, later, effects}.begin(std::move(held));
  };
  hold(std::move(event), rooms.config.timeout, rooms.cluster->flow, now, resume);
}

void EventDispatch::admit(port::ClientAsked&& event) const {
  if (!rooms.cluster || rooms.cluster->entry.admit(event, rooms.config.timeout, now, out)) begin(std::move(event));
}

void EventDispatch::operator()(port::MessageArrived&& event) {
  if (event.from == rooms.boot.node && rooms.cluster) {  // see Outbox::send_locally()
    Cluster& cluster = *rooms.cluster;
    if (auto* outcome = std::get_if<wire::AtomicOutcome>(&event.message))
      return cluster.coordinator.on_message(event.from, std::move(*outcome), cluster.view(now), out);
    return cluster.atomic.on_message(event.from, std::move(event.message), cluster.view(now), out);
  }
  admit(std::move(event));
}

void EventDispatch::begin(port::MessageArrived&& event) const {
  const CommonMessages common{rooms, event.from, now, out};
  if (rooms.cluster)
    std::visit(ClusterMessages{common, *rooms.cluster}, std::move(event.message));
  else
    std::visit(MessagesWithoutRing{common}, std::move(event.message));
}

void EventDispatch::operator()(port::DatagramArrived&& event) {
  if (const auto call = wire::decode_boot_id_query(event.bytes)) return rooms.on_life_call(event.from, *call, now, out);
  rooms.membership.on_datagram(event.from, event.bytes, now, out);
  // A node without seeds learns where its cluster is when a member looks for it.
  const bool needs_seed = rooms.life == Rooms::Life::waiting && rooms.stored_ring() == nullptr &&
                          rooms.config.seeds.empty() && rooms.config.init == InitMode::never &&
                          !rooms.founding.expects_cluster();
  if (needs_seed && membership::probes_member(event.bytes)) rooms.founding.ask_to_join({event.from}, false, now, out);
}

void EventDispatch::operator()(port::TimerElapsed&& event) {
  switch (event.ticket.room) {
    case port::Room::membership: return rooms.membership.on_timer(event.ticket.number, now, out);
    case port::Room::topology: return rooms.founding.on_timer(event.ticket, now, out);
    case port::Room::node: return rooms.on_node_timer(event.ticket, now, out);
    case port::Room::feed:
      if (!rooms.cluster) return;
      if (auto asked = rooms.cluster->local_site.runner().take_request(event.ticket, rooms.wall))
        return (*this)(*std::move(asked));
      return rooms.cluster->run(now, out, [&] { rooms.cluster->local_site.runner().on_timer(event.ticket); });
    default:
      if (rooms.cluster) on_timer(*rooms.cluster, event.ticket);
  }
}

void EventDispatch::on_timer(Cluster& cluster, port::Ticket ticket) const {
  switch (ticket.room) {
    case port::Room::coordinator: return cluster.coordinator.on_timer(ticket.number, cluster.view(now), out);
    case port::Room::atomic: return cluster.atomic.on_timer(ticket.number, cluster.view(now), out);
    case port::Room::flow:
      cluster.flow.on_timer(cluster.view(now), out);
      return cluster.entry.on_tick(now, out);
    case port::Room::handoff: return cluster.handoff.on_timer(ticket, cluster.view(now), out);
    case port::Room::transfer: return cluster.transfer.on_timer(ticket, cluster.view(now), out);
    case port::Room::repair: return cluster.repair.on_timer(ticket, cluster.view(now), out);
    case port::Room::change: return cluster.on_change_timer(ticket, now, out);
    default: return;
  }
}

void EventDispatch::operator()(port::StorageAnswered&& event) {
  const std::optional<Error> failed = !event.answer && event.answer.error().code == ErrorCode::storage_failed
                                          ? std::optional(event.answer.error())
                                          : std::nullopt;
  rooms.disk.on_stored(event.ticket, event.answer, rooms.tickets, now, out);
  if (rooms.cluster) rooms.cluster->coordinator.set_disk_full(rooms.disk.full());
  if (rooms.cluster) rooms.cluster->slow_disks.on_stored(event, now);
  if (rooms.cluster) rooms.cluster->flow.on_stored(event, now);
  if (rooms.cluster && event.answer && is_write(*event.answer)) signal_write(*rooms.cluster, *event.answer);
  if (auto& cluster = rooms.cluster; cluster && event.answer && event.answer->written)
    if (cluster->change_feed.names().count(*event.answer->written))
      cluster->run(now, out, [&] { cluster->change_feed.names().wake(); });
  if (event.ticket.room == port::Room::node)
    rooms.on_node_stored(event.ticket, event.answer, now, out);
  else if (event.ticket.room == port::Room::topology && event.ticket != topology::RingBook::save_ticket &&
           event.ticket != topology::RingBook::chain_ticket)
    rooms.founding.on_stored(event.ticket, event.answer, now, out);
  else if (rooms.cluster)
    on_stored(*rooms.cluster, event.ticket, std::move(event.answer));
  if (!failed) return;
  out.notice(port::NoticeKind::storage_poisoned, port::Severity::error, {}, failed->message);
  rooms.halt("storage failed, and the outcome of the last writes is unknown until a restart: " + failed->message +
                 ". Check the disk, then start the node again",
             out);
}

void EventDispatch::signal_write(Cluster& cluster, const storage::Answer& answer) const {
  for_each_written_item(answer, [&](BytesView item) {
    cluster.replica.on_item_written(item, out);
    cluster.coordinator.on_item_written(item, now, out);
  });
  if (cluster.local_site.writes().count()) cluster.run(now, out, [&] { cluster.local_site.writes().wake(); });
}

void EventDispatch::on_stored(Cluster& cluster, port::Ticket ticket, Result<storage::Answer>&& answer) const {
  const bool met_damaged_row = !answer && answer.error().code == ErrorCode::unavailable;
  if (met_damaged_row) cluster.repair.survey_now(cluster.view(now), out);
  if (const auto* merged = answer ? std::get_if<storage::MergeAnswer>(&*answer) : nullptr) {
    if (ticket.room != port::Room::replica) cluster.replica.show_to_others(*answer, cluster.ring(), out);
    if (merged->row_restored) out.notice(port::NoticeKind::row_restored);
    if (merged->row_lost) cluster.reaches.on_row_lost(now, out);
  }
  switch (ticket.room) {
    case port::Room::topology:
      if (ticket == topology::RingBook::save_ticket) cluster.adoption.on_saved(cluster, answer, now, out);
      return;
    case port::Room::coordinator:
      return cluster.coordinator.on_storage(ticket.number, std::move(answer), cluster.view(now), out);
    case port::Room::replica:
      return cluster.replica.on_storage(ticket.number, std::move(answer), cluster.ring(), now, out);
    case port::Room::atomic: return cluster.atomic.on_storage(ticket.number, std::move(answer), cluster.view(now), out);
    case port::Room::handoff: return cluster.handoff.on_storage(ticket, std::move(answer), cluster.view(now), out);
    case port::Room::transfer: return cluster.transfer.on_storage(ticket, std::move(answer), cluster.view(now), out);
    case port::Room::repair: return cluster.repair.on_storage(ticket, std::move(answer), cluster.view(now), out);
    case port::Room::feed:
      return cluster.run(now, out, [&] { cluster.local_site.runner().on_stored(ticket, std::move(answer)); });
    case port::Room::change:
      if (topology::ChangeTickets::owner_of(ticket) == topology::ChangeTickets::Owner::requests)
        return cluster.change_requests.on_stored(ticket, answer, cluster.view(now), out);
      return cluster.votes.on_stored(ticket, answer, now, out);
    default: return;
  }
}

void EventDispatch::operator()(port::ClientAsked&& event) {
  admit(std::move(event));
}

void EventDispatch::begin(port::ClientAsked&& event) const {
  std::visit(InquiryDispatch{rooms, event.token, event.wall, now, out}, std::move(event.request));
}

void EventDispatch::operator()(port::ClientGone&& event) {
  if (auto& cluster = rooms.cluster) cluster->run(now, out, [&] { cluster->change_feed.on_client_gone(event.token); });
}

void EventDispatch::operator()(port::PeerConnected&& event) {
  rooms.membership.on_connected(event.node, event.address, out);
  if (rooms.cluster) rooms.cluster->on_connected(event.node, now, out);
}

void EventDispatch::operator()(port::PeerDisconnected&& event) {
  rooms.membership.on_disconnected(event.node, now, out);
  if (rooms.cluster) rooms.cluster->on_peer_lost(event.node, now, out);
}

void EventDispatch::operator()(port::SeedsResolved&& event) {
  rooms.boot_id_check.on_seeds(event.seeds, out);
  if (!event.seeds.empty()) {          // else the names could not be looked up just now
    rooms.config.seeds = event.seeds;  // where a stranger asks
    if (!rooms.cluster) rooms.founding.on_seeds(event.seeds);
  }
  rooms.membership.on_seeds(std::move(event.seeds), now, out);
}

void EventDispatch::operator()(port::StopAsked&&) { rooms.stop(now, out); }

void EventDispatch::operator()(port::SiteAnswer&& event) {
  if (auto& cluster = rooms.cluster)
    cluster->run(now, out, [&] { cluster->local_site.runner().on_answer(std::move(event)); });
}

void EventDispatch::operator()(port::ChunksSwept&& event) {
  if (auto& cluster = rooms.cluster) cluster->erasure.on_swept(std::move(event), cluster->view(now), out);
}

}  // namespace starling::node
