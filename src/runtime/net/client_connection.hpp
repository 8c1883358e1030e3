#pragma once

#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "gateway/conversation.hpp"
#include "runtime/net/stream.hpp"

namespace starling::runtime {

class ClientConnection;

class ClientConnectionOwner {
 public:
  virtual ~ClientConnectionOwner() = default;
  virtual void on_asked(ClientConnection& connection, gateway::Asked&& asked) = 0;
  /// The client has closed its direction, or is being dismissed. This may be reported more than once.
  virtual void on_leaving(ClientConnection&) {}
  virtual void on_gone(ClientConnection& connection, std::string_view why) = 0;
  /// Returns the context for a client that begins TLS; none on an open node.
  virtual std::optional<security::TlsContext> tls_context() const = 0;
  /// Reports a client whose TLS failed or is not offered.
  virtual void on_tls_refused(ClientConnection& connection, std::string_view why) = 0;

  /// Empty. The connections take turns in using its memory.
  std::vector<gateway::Asked> request_buffer;
};

/// One client: a stream and the conversation that understands it. The conversation holds what it has to say
/// until the stream is about to write, so the answers of a turn leave together. While it is idle
/// a connection has no buffers at all.
class ClientConnection final : private StreamOwner {
 public:
  /// `may_use_tls`: the port's protocol can run over TLS.
  ClientConnection(Loop& loop, StreamQueue& queue, ClientConnectionOwner& owner,
                   std::unique_ptr<gateway::Conversation> conversation, bool may_use_tls);

  Result<> accept(uv_stream_t* listener);
  void reply(std::uint64_t id, port::ClientReply&& reply);
  /// One last error, then the connection closes.
  void refuse(const Error& error);
  /// As Conversation::wind_down().
  bool wind_down();
  void on_shutdown();
  /// Refuses a new connection. If the client may speak TLS, waits until it has, so that it can read the error.
  void turn_away(Error error);
  /// Applies a change of the gateway's access, after giving the requests in flight a moment to finish. `needs_tls`: the
  /// node is secured.
  void recheck(bool needs_tls);
  bool is_turned_away() const { return refusal_.has_value(); }
  bool awaits_login() const { return conversation_->awaits_login(); }
  bool holds_tls_session() const { return stream_.holds_tls_session(); }
  /// Returns whether the client has spoken without TLS, or was served without a login, on a port that has both.
  bool is_plain() const {
    return may_use_tls_ && heard_ && (!stream_.uses_tls() || conversation_->guard().is_anonymous());
  }
  bool closing() const { return stream_.closing(); }
  /// For one that is destroyed before the turn ends.
  void write_now() { stream_.write_now(); }
  /// Why it is to be cut off: answers that are not read. One whose message does not get whole is
  /// refused in words first. To be asked a few times per second.
  std::optional<std::string_view> overdue(Instant now);

  std::size_t unread_bytes() const { return conversation_->unread_bytes(); }
  std::uint64_t number() const { return number_; }
  void set_number(std::uint64_t number) { number_ = number; }
  Address remote() const { return stream_.remote(); }

 private:
  void on_bytes(BytesView bytes) override;
  bool on_end() override;
  bool outlives_peer() const override { return conversation_->outlives_client(); }
  void before_write(Bytes& output, Splices& splices) override;
  void on_taken(std::size_t bytes) override;
  void on_broken(std::string_view why) override;
  std::optional<security::TlsContext> tls_context() override;
  void on_secured() override;
  /// Returns the user whose valid certificate the client has, or "". Reports a certificate that is no login.
  std::string certified_user();
  void on_first_bytes(BytesView bytes);
  void recheck_now();
  void ask(std::vector<gateway::Conversation::Asked>& asked);
  void go_on();
  void after_change();

  Loop& loop_;
  ClientConnectionOwner& owner_;
  std::uint64_t number_ = 0;
  std::unique_ptr<gateway::Conversation> conversation_;
  const bool may_use_tls_;
  bool heard_ = false;     ///< a byte has arrived, or the TLS handshake is complete
  bool draining_ = false;  ///< nothing is read until the recheck
  bool feeding_ = false;
  bool has_ended_ = false;  ///< the client has closed its direction
  bool certified_ = false;  ///< the conversation has a certificate's user
  bool limited_ = false;    ///< paused by its user's limits until the next tick
  const Instant accepted_;
  std::optional<Instant> recheck_by_;
  std::optional<Error> refusal_;  ///< to be sent when the client has been heard
  Instant waiting_since_;         ///< for the rest of a message, or for the end of a goodbye
  std::size_t grown_by_ = 0;      ///< bytes that came since a message was last found to grow
  Stream stream_;
};

}  // namespace starling::runtime
