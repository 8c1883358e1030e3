#pragma once

#include <memory>
#include <string_view>

#include "base/address.hpp"
#include "base/time.hpp"
#include "port/event.hpp"
#include "port/notice.hpp"
#include "transport/socket.hpp"

namespace starling::transport {

/// The environment of Connections: the runtime or the simulator. Implementations must not call back into Connections.
class Driver {
 public:
  virtual ~Driver() = default;
  virtual Instant now() const = 0;
  /// Starts connecting. Returns null on immediate failure.
  virtual std::unique_ptr<Socket> dial(const Address& to) = 0;
  /// Passes a received message to the node.
  virtual void deliver(NodeId from, wire::Message&& message) = 0;
  /// Passes PeerConnected or PeerDisconnected to the node, in order with the messages.
  virtual void tell(port::Event&& event) = 0;
  virtual void notice(const port::Notice& notice) = 0;
  /// Writes a log line.
  virtual void log(port::Severity severity, std::string_view sentence) = 0;
};

}  // namespace starling::transport
