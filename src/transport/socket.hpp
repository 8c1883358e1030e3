#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/slice.hpp"
#include "transport/packet_loss.hpp"

namespace starling::transport {

class Connection;

/// A real or simulated byte stream that reports its events to a Connection. Destruction closes it; sent bytes may still
/// arrive.
class Socket {
 public:
  virtual ~Socket() = default;
  /// Sets the connection that receives events. Called once, before any event.
  virtual void serve(Connection& connection) = 0;
  /// Returns the send buffer. Call touch() after appending.
  virtual Bytes& output() = 0;
  virtual void touch() = 0;
  /// Inserts `value` into the send buffer, behind all earlier ones. A real socket sends it from its own memory.
  virtual void splice(std::size_t at, const Slice& value) { output().insert(at, value); }
  /// Returns the bytes still buffered locally.
  virtual std::size_t unsent() const = 0;
  /// Returns the bytes buffered or sent without acknowledgement.
  virtual std::size_t unacknowledged() const = 0;
  /// Returns cumulative packet counts, or zeros if unavailable.
  virtual Packets packets() const { return {}; }
  /// Returns the bytes that TLS, packet headers and retransmissions have added to the output, or zero if unavailable.
  virtual std::uint64_t transport_bytes() { return 0; }
  /// Flushes, closes the sending side, and reads until the peer closes.
  virtual void close_when_sent() = 0;

  /// Returns whether TCP has connected and TLS has begun.
  virtual bool has_begun_tls() const { return false; }
  /// Returns the node id in the other end's certificate, or nullopt on a plain connection.
  virtual std::optional<NodeId> proven_id() const { return std::nullopt; }
  /// Returns false if the connection is plain and the node has become secured, or if its key has been withdrawn.
  virtual bool is_allowed() const { return true; }
  /// Returns the fingerprints of this node's cluster keys if the connection is plain.
  virtual std::vector<std::string> unused_keys() const { return {}; }
};

}  // namespace starling::transport
