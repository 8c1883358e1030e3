#pragma once

#include <cstdint>
#include <optional>

#include "base/bytes.hpp"
#include "base/splices.hpp"
#include "security/tls.hpp"

namespace starling::runtime {

/// The TLS state of one Stream: the session, its buffers, and the conversion of ciphertext sizes to plaintext sizes.
class StreamTls {
 public:
  enum class Role : std::uint8_t { accepting, connecting };
  /// The most that one read takes during the handshake.
  static constexpr std::size_t handshake_piece_bytes = 4 * 1024;

  /// Creates no session yet, so that a connection that waits for its turn holds little memory.
  StreamTls(security::TlsContext context, Role role) : context_(std::move(context)), role_(role) {}

  bool is_accepting() const { return role_ == Role::accepting; }
  /// Returns whether this node has invested in the connection: it has dialled it, or begun its handshake.
  bool begun() const { return session_ || !is_accepting(); }
  const security::TlsSession* established() const { return established_ ? &*session_ : nullptr; }
  const Error* error() const { return error_ ? &*error_ : nullptr; }

  /// Keeps handshake bytes until take_held(). Returns false, with error() set, if the handshake is too long.
  bool hold(BytesView bytes);
  Bytes take_held();
  bool waits_for_turn() const { return held_.has_value(); }

  /// Appends to `plaintext` and ciphertext(). A failure sets error().
  void receive(BytesView bytes, Bytes& plaintext);
  /// Moves `plaintext` with its splices to ciphertext(), or appends close_notify if there is none and `closing`.
  /// Returns false, and does nothing, before the handshake is complete.
  bool encrypt(Bytes& plaintext, Splices& splices, bool closing);
  /// Returns the bytes to write. The stream removes what it has written or handed to libuv.
  Bytes& ciphertext() { return ciphertext_; }

  /// Returns the plaintext that the kernel has not taken, given that `waiting` bytes of ciphertext are in libuv.
  std::size_t unsent(std::size_t waiting) const;
  /// Returns the plaintext that the kernel has taken since the last call.
  std::size_t take_sent(std::size_t waiting);
  /// Returns the plaintext that has not arrived, given that `in_transit` bytes of ciphertext are in libuv or the
  /// kernel. It may count the framing of those bytes too, but no byte that it has reported as arrived.
  std::size_t unacknowledged(std::size_t in_transit);

 private:
  security::TlsContext context_;
  std::optional<security::TlsSession> session_;
  std::optional<Error> error_;
  std::optional<Bytes> held_;
  Bytes ciphertext_;
  std::size_t handshake_bytes_ = 0;
  std::size_t unsent_ = 0;          ///< plaintext that take_sent() has not returned
  std::size_t unacknowledged_ = 0;  ///< the last result of unacknowledged(), plus the plaintext encrypted since
  Role role_;
  bool established_ = false;
  bool closed_ = false;
};

}  // namespace starling::runtime
