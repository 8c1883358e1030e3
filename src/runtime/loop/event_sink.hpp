#pragma once

#include "port/event.hpp"

namespace starling::runtime {

/// Where everything that happens goes: the driver, which hands it to the node.
class EventSink {
 public:
  virtual ~EventSink() = default;
  virtual void handle(port::Event&& event) = 0;

  // The events of every get and put: the same as handle(), but a sink may make them in their place.
  virtual void on_message(NodeId from, wire::Message&& message);
  virtual void on_stored(port::Ticket ticket, Result<storage::Answer>&& answer);
  virtual void on_asked(port::ClientToken token, port::ClientRequest&& request, WallTime wall, port::Priority priority);
};

}  // namespace starling::runtime
