#pragma once

#include "node/rooms.hpp"

namespace starling::node {

/// Whether the event is a step of a get or a put. These steps change nothing but requests, rows and hints.
bool is_routine(const port::Event& event);

/// Hands one event to the room that knows. Nothing is decided here.
struct EventDispatch {
  Rooms& rooms;
  Instant now;
  port::Outbox& out;

  void operator()(port::MessageArrived&& event);
  void operator()(port::DatagramArrived&& event);
  void operator()(port::TimerElapsed&& event);
  void operator()(port::StorageAnswered&& event);
  void operator()(port::ClientAsked&& event);
  void operator()(port::PeerConnected&& event);
  void operator()(port::PeerDisconnected&& event);
  void operator()(port::SeedsResolved&& event);
  void operator()(port::StopAsked&& event);
  void operator()(port::SiteAnswer&& event);
  void operator()(port::ChunksSwept&& event);
  void operator()(port::ClientGone&& event);
  /// Begins a request that has been admitted.
  void begin(port::ClientAsked&& event) const;

 private:
  /// These begin the event, or let it wait.
  void admit(port::MessageArrived&& event) const;
  void admit(port::ClientAsked&& event) const;
  void begin(port::MessageArrived&& event) const;
  void on_timer(Cluster& cluster, port::Ticket ticket) const;
  /// Wakes the watches and long polls that wait for the write.
  void signal_write(Cluster& cluster, const storage::Answer& answer) const;
  void on_stored(Cluster& cluster, port::Ticket ticket, Result<storage::Answer>&& answer) const;
};

}  // namespace starling::node
