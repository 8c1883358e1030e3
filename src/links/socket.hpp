#pragma once

#include <cstddef>

#include "base/bytes.hpp"
#include "links/packet_loss.hpp"

namespace starling::links {

class Link;

/// A real or simulated byte stream that reports its events to a Link. Destruction closes it; sent bytes may still
/// arrive.
class Socket {
 public:
  virtual ~Socket() = default;
  /// Sets the link that receives events. Called once, before any event.
  virtual void serve(Link& link) = 0;
  /// Returns the send buffer. Call touch() after appending.
  virtual Bytes& output() = 0;
  virtual void touch() = 0;
  /// Returns the bytes still buffered locally.
  virtual std::size_t unsent() const = 0;
  /// Returns the bytes buffered or sent without acknowledgement.
  virtual std::size_t unacknowledged() const = 0;
  /// Returns cumulative packet counts, or zeros if unavailable.
  virtual Packets packets() const { return {}; }
  /// Flushes, closes the sending side, and reads until the peer closes.
  virtual void close_when_sent() = 0;
};

}  // namespace starling::links
