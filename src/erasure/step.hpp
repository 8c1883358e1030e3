#pragma once

#include "atomic/service.hpp"
#include "coordinator/coordinator.hpp"
#include "port/tickets.hpp"

namespace starling::erasure {

/// One reaction of the module, at a node that knows the cluster's time.
struct Step {
  const port::View& view;
  NodeId self;
  port::Tickets& tickets;
  port::Outbox& out;
  coordinator::Coordinator& coordinator;
  atomic::Service& atomic;
  bool hurries{};  ///< an operator waits, or the bound is short

  std::uint64_t now_ms() const { return view.time.earliest.unix_ms; }
  port::Ticket store(storage::Command command) const {
    const port::Ticket ticket = tickets.next();
    out.store(ticket, std::move(command));
    return ticket;
  }
  port::Ticket wait(Duration duration) const {
    const port::Ticket ticket = tickets.next();
    out.arm(ticket, view.now + duration);
    return ticket;
  }
};

}  // namespace starling::erasure
