#pragma once

#include <uv.h>

#include <memory>
#include <optional>
#include <span>
#include <string>

#include "base/address.hpp"
#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/splices.hpp"
#include "base/time.hpp"
#include "runtime/loop/handle.hpp"
#include "runtime/loop/loop.hpp"
#include "runtime/net/stream_queue.hpp"
#include "runtime/net/stream_tls.hpp"
#include "transport/packet_loss.hpp"

namespace starling::runtime {

class Stream;

/// What the owner of a Stream hears. The stream may be destroyed in any of these calls.
class StreamOwner {
 public:
  virtual ~StreamOwner() = default;
  /// Reports that a dial has succeeded, including its TLS handshake if it has one.
  virtual void on_connected() {}
  /// Returns the context for an accepted connection whose first byte begins TLS. Without one, the bytes reach
  /// on_bytes() as those of any plain connection. An owner that demands TLS refuses bytes while Stream::tls() is null.
  virtual std::optional<security::TlsContext> tls_context() { return {}; }
  /// Reports that the TLS handshake of an accepted connection is complete. It precedes the first on_bytes().
  virtual void on_secured() {}
  /// Returns whether this is the peer port, whose handshakes do not wait for those of clients.
  virtual bool is_peer() const { return false; }
  /// Valid during the call only: the buffer is shared by every stream of the loop. Loop::lately() is when they came.
  virtual void on_bytes(BytesView bytes) = 0;
  /// The stream is about to write: the last moment to put something into its output.
  virtual void before_write(Bytes&, Splices&) {}
  /// The kernel has taken so many bytes.
  virtual void on_taken(std::size_t) {}
  /// So much of its output buffer the stream keeps from one write to the next. Most connections are idle.
  virtual std::size_t kept_output_bytes() const { return 2 * 1024; }
  /// Output of fewer bytes than this may wait for that of the next turns: see StreamQueue::flush_or_gather().
  virtual std::size_t gathered_bytes() const { return 0; }
  /// The other side sends no more. True: it is still to be told something, and then the stream closes.
  virtual bool on_end() { return false; }
  /// True: after a reset, the output is dropped and the input is still read to its end.
  virtual bool outlives_peer() const { return false; }
  /// No more will come, and nothing more can be sent. Told once, never from within a call of the owner.
  virtual void on_broken(std::string_view why) = 0;
};

/// One TCP connection. Bytes to send are gathered by appending to `output()` and marking it with
/// `touch()`; they go to the kernel at the end of the turn, without waiting for the socket to be
/// reported writable. Only what the kernel does not take waits in libuv.
///
/// With TLS, owners see only plaintext, and all sizes count plaintext. Output waits for the end of the handshake.
class Stream {
 public:
  Stream(Loop& loop, StreamQueue& queue, StreamOwner& owner);
  ~Stream();

  Result<> accept(uv_stream_t* listener);
  Result<> connect(const Address& to, std::optional<security::TlsContext> tls = {});
  /// Returns the established TLS session, with the proven node id and key; null if plain or during the handshake.
  const security::TlsSession* tls() const { return tls_ ? tls_->established() : nullptr; }
  /// Returns whether the connection has begun TLS, whatever became of it.
  bool uses_tls() const { return tls_ != nullptr; }
  /// Returns whether the connection holds the memory of a TLS session.
  bool holds_tls_session() const { return tls_ && tls_->begun(); }
  /// Returns the TLS failure that on_broken() has reported; null for any other cause.
  const Error* tls_error() const { return tls_ ? tls_->error() : nullptr; }
  /// Stop and go on taking bytes: a peer that floods waits in its own kernel.
  void pause();
  void resume();

  Bytes& output() { return output_; }
  /// The values that belong into output(), which must not be empty then.
  Splices& splices() { return splices_; }
  void touch();
  /// Not at the end of the turn: for a stream that will be gone by then.
  void write_now() { queue_.write(this); }
  /// Bytes that the other side has not taken.
  std::size_t unsent() const { return output_bytes() + (tls_ ? tls_->unsent(waiting_bytes()) : waiting_bytes()); }
  /// Those, and what the kernel has sent without hearing that it arrived.
  std::size_t unacknowledged() const;
  transport::Packets packets() const;
  /// Returns the socket, or -1 before it is connected.
  int descriptor() const { return socket_; }
  /// For how long the other side has taken nothing although something waits. To be asked now and then.
  Duration stalled(Instant now);
  /// Sends what is there, then says that nothing follows, and reads on until the other side closes
  /// too: closing at once, with input unread, would destroy a last word on its way.
  /// on_broken() comes in the end; the owner sees to it that this does not take for ever.
  void close_when_sent();
  bool closing() const { return closing_; }

  Address remote() const;

 private:
  friend class StreamQueue;
  friend class HandshakePacer;
  struct Waiting;
  struct Pieces;

  /// Whether the queue is to make a call of this kind; then which, with room for what is read; and what became of it.
  bool wants(SocketCall::Kind kind);
  SocketCall call(SocketCall::Kind kind, std::span<char> room);
  void called(const SocketCall& call);
  std::size_t output_bytes() const { return output_.size() + splices_.bytes(); }
  bool may_gather() const { return output_bytes() < owner_.gathered_bytes(); }

  void configure();
  Result<> start_reading();
  void on_readable();
  bool has_output();
  void on_read(const char* bytes, std::ptrdiff_t result);
  void begin_tls(BytesView first_bytes);
  void await_handshake(BytesView bytes);
  void continue_handshake();
  void decrypt(BytesView bytes);
  void fail_tls();
  /// Returns the buffer that is written to the socket.
  Bytes& wire() { return tls_ ? tls_->ciphertext() : output_; }
  std::size_t plaintext_taken(std::size_t bytes);
  void on_written(std::ptrdiff_t result);
  void wait_for_socket(std::size_t taken);
  void on_waited(int status, std::size_t bytes);
  void say_goodbye();
  void on_end();
  std::size_t waiting_bytes() const { return uv_stream_get_write_queue_size(tcp_.as_stream()); }
  void broke(std::string_view why);

  Loop& loop_;
  StreamQueue& queue_;
  StreamOwner& owner_;
  Handle<uv_tcp_t> tcp_;
  Bytes output_;
  Splices splices_;
  std::unique_ptr<Pieces> pieces_;  ///< of a write with splices, while it is made
  std::unique_ptr<StreamTls> tls_;
  bool* destroyed_ = nullptr;  ///< set by the destructor, for a caller that makes several calls of the owner
  std::size_t last_waiting_bytes_ = 0;
  Instant last_progress_;
  int socket_ = -1;
  bool readable_ = false;  ///< the queue knows that it is to be read
  bool dirty_ = false;     ///< the queue knows that it is to be written
  bool open_ = false;
  bool before_first_byte_ = false;  ///< of an accepted connection
  bool paused_ = false;
  bool closing_ = false;
  bool said_goodbye_ = false;
  bool ended_ = false;  ///< the other side sends no more, and still reads
  bool broken_ = false;
};

}  // namespace starling::runtime
