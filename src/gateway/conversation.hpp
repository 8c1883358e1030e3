#pragma once

#include <cstdint>
#include <vector>

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "port/client.hpp"

namespace starling::gateway {

/// One client connection's side of a protocol: bytes in, requests for the node out, its answers back in, bytes out. No
/// sockets and no clock: the driver
///
///  - feeds what arrives, as long as wants_input(), and gives every Asked to the node;
///  - hands each answer to reply(), in any order;
///  - takes the output, writes it, says how much was written;
///  - closes the connection when closing() and the output is written;
///  - cuts off a client whose message stays incomplete (mid_message()) or whose answers stay
///    unread (unread_bytes() > 0 and nothing written) for too long.
class Conversation {
 public:
  /// A request for the node. The id is the conversation's own; reply() takes it back.
  struct Asked {
    std::uint64_t id{};
    port::ClientRequest request;
  };

  virtual ~Conversation() = default;

  /// Bytes arrived. Appends to `asked`; what can be answered at once is answered. What it leaves in
  /// the input because too much is under way goes on with a call without bytes, once wants_input().
  virtual void feed(BytesView bytes, std::vector<Asked>& asked) = 0;
  /// The client has closed its side, and may still read. False: nothing is owed to it, and the connection can go.
  virtual bool end(std::vector<Asked>& asked);
  /// The node's answer to an Asked. Once for each.
  virtual void reply(std::uint64_t id, port::ClientReply&& reply) = 0;
  /// One last error and the end, for what the driver knows (too many connections, too slow, ...).
  virtual void refuse(const Error& error) = 0;

  /// False while too many answers are unread or under way: leave further requests in the socket.
  virtual bool wants_input() const = 0;
  /// A request has begun to arrive and is not whole; or, while !wants_input(), has to wait.
  virtual bool mid_message() const = 0;

  /// Appends what is to be written to `into`, and counts it as unread until wrote() says otherwise.
  void take_output(Bytes& into);
  bool has_output() const { return !output_.empty(); }
  /// So many of the bytes taken have been written to the socket.
  void wrote(std::size_t bytes);
  /// Answers made and not written yet, taken or not.
  std::size_t unread_bytes() const { return output_.size() + taken_; }
  /// Write what is in the output, then close. Later replies are dropped.
  bool closing() const { return closing_; }

 protected:
  /// A buffer that once held more is given back: most connections are idle most of the time.
  static constexpr std::size_t kept_bytes = 8 * 1024;

  Bytes output_;
  bool closing_ = false;

 private:
  std::size_t taken_{};
};

}  // namespace starling::gateway
