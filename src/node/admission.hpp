#pragma once

#include <functional>

#include "flow/control.hpp"
#include "port/event.hpp"

/// Lets the events that would add to an overload wait at the node's gates (flow/control.hpp).
namespace starling::node {

template <class Event>
using Resume = std::function<void(Event&&, Instant, port::Outbox&)>;

/// Returns whether the event has to wait: a client's request for the event loop, or a peer's write for the disk.
/// Otherwise counts it as begun.
bool must_wait(const port::ClientAsked& asked, flow::Control& flow, Instant now, port::Outbox& out);
bool must_wait(const port::MessageArrived& arrived, flow::Control& flow, Instant now, port::Outbox& out);

/// Takes such an event. `resume` gets it back with the time that it has left, unless it is refused.
void hold(port::ClientAsked&& asked, Duration default_timeout, flow::Control& flow, Instant now,
          Resume<port::ClientAsked> resume);
void hold(port::MessageArrived&& arrived, Duration default_timeout, flow::Control& flow, Instant now,
          Resume<port::MessageArrived> resume);

}  // namespace starling::node
