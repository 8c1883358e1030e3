#pragma once

#include <functional>

#include "flow/control.hpp"
#include "port/event.hpp"

/// Lets the writes of peers wait at the gate of the disk (flow/control.hpp).
namespace starling::node {

using Resume = std::function<void(port::MessageArrived&&, Instant, port::Outbox&)>;

/// Returns whether the message has to wait. Otherwise counts it as begun.
bool must_wait(const port::MessageArrived& arrived, flow::Control& flow, Instant now);

/// Takes such a message. `resume` gets it back, unless it is refused.
void hold(port::MessageArrived&& arrived, Duration default_timeout, flow::Control& flow, Instant now, Resume resume);

}  // namespace starling::node
