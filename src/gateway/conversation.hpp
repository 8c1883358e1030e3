#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "base/splices.hpp"
#include "gateway/channel.hpp"

namespace starling::gateway {

/// One connection of a protocol: decodes bytes to operations for its channel, and encodes their results. The driver
///
///  - feeds what arrives while wants_input(), and gives every Asked to the node;
///  - feeds no bytes when wants_input() and mid_message(), also after a tick, so that waiting work continues;
///  - passes each of the node's replies to reply();
///  - takes the output, writes it, and reports how much was written;
///  - closes the connection when closing() and the output is written.
class Conversation : protected Receiver {
 public:
  using Asked = gateway::Asked;

  /// Describes the client. Call it before the first feed(). If a secured node is fed a connection without TLS, it
  /// answers the first request with an error that names the cause, and closes.
  void set_remote(Remote remote) { channel_.guard().set_remote(std::move(remote)); }
  /// Returns whether the node demands a login, and this connection has not had one yet.
  bool awaits_login() const { return channel_.guard().awaits_login(); }
  const Guard& guard() const { return channel_.guard(); }
  /// Applies a change of Gateway::access. If the connection's token is no longer valid, or it lacks TLS or a login that
  /// the node now demands, sends one last UNAUTHENTICATED error and closes. A transfer that lost its grant ends too.
  void recheck();

  void feed(BytesView bytes, std::vector<Asked>& asked);
  /// Handles the end of the client's input. Returns whether it is still owed output.
  bool end(std::vector<Asked>& asked);
  void reply(std::uint64_t id, port::ClientReply&& reply) { channel_.reply(id, std::move(reply)); }
  /// Sends one last error, and closes.
  virtual void refuse(const Error& error) = 0;
  /// Returns whether the requests that a client has sent still run if its connection breaks.
  virtual bool outlives_client() const { return false; }
  /// Is called repeatedly before the node stops. Returns whether the node should go on serving for this connection.
  virtual bool wind_down() { return false; }
  /// Adds any last output before the process exits. No further replies will come.
  virtual void on_shutdown() {}

  bool wants_input() const { return !closing_ && (channel_.has_work() || can_advance()); }
  /// Returns whether a request is incomplete, or work waits for the next feed().
  bool mid_message() const { return channel_.has_work() || has_backlog(); }
  std::size_t in_flight() const { return channel_.in_flight(); }

  /// Appends the output to `into`. It counts as unread until wrote().
  void take_output(Bytes& into);
  /// Does the same, but if `into` is empty, large values are moved to its `splices`.
  void take_output(Bytes& into, Splices& splices);
  bool has_output() const { return !output_.empty(); }
  void wrote(std::size_t bytes);
  std::size_t unread_bytes() const { return output_.size() + taken_; }
  /// Returns whether the connection closes after its output. Later results are dropped.
  bool closing() const { return closing_; }

 protected:
  /// Larger buffers are freed when empty: most connections are idle most of the time.
  static constexpr std::size_t kept_bytes = 8 * 1024;
  /// Bounds the input, and the unread output, of a connection that awaits its login.
  static constexpr std::size_t before_login_bytes_max = 8 * 1024;

  Conversation(Gateway& gateway, Caller caller, const ChannelLimits& limits = {})
      : channel_(gateway, caller, *this, limits) {}

  virtual void parse(BytesView bytes) = 0;
  /// Returns whether a result is still to come after the end of the input.
  virtual bool on_end() { return false; }
  /// Ends a connection that has lost its access.
  virtual void expel(const Error& error) { refuse(error); }
  /// Returns whether parse() can take more.
  virtual bool can_advance() const = 0;
  virtual bool has_backlog() const = 0;

  /// Returns whether further requests have to wait: until the client reads, or until its pause ends.
  bool output_full() const {
    if (guard().share().is_paused()) return true;
    return unread_bytes() >= (awaits_login() ? before_login_bytes_max : channel_.limits().output_pause_bytes);
  }

  /// Inserts a large value into `output_` without copying it.
  void splice_output(std::size_t at, Bytes value);

  Channel channel_;
  Bytes output_;
  bool closing_ = false;

 private:
  Splices splices_;      ///< of `output_`
  std::size_t taken_{};  ///< unwritten bytes outside `output_`
};

}  // namespace starling::gateway
