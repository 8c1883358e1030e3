#pragma once

#include <memory>
#include <string_view>

#include "base/address.hpp"
#include "base/time.hpp"
#include "links/socket.hpp"
#include "port/event.hpp"
#include "port/notice.hpp"

namespace starling::links {

/// What the links of a node ask of the world around them: the runtime, or the simulator. None of these calls may come
/// back into the links.
class Driver {
 public:
  virtual ~Driver() = default;
  virtual Instant now() const = 0;
  /// A connection that is being made; none if that cannot even begin.
  virtual std::unique_ptr<Socket> dial(const Address& to) = 0;
  /// For the node.
  virtual void deliver(NodeId from, wire::Message&& message) = 0;
  /// PeerConnected and PeerDisconnected, for the node too, and in order with its messages.
  virtual void tell(port::Event&& event) = 0;
  virtual void notice(const port::Notice& notice) = 0;
  /// A line for operators.
  virtual void log(port::Severity severity, std::string_view sentence) = 0;
};

}  // namespace starling::links
