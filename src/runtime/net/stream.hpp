#pragma once

#include <uv.h>

#include <span>
#include <string>

#include "base/address.hpp"
#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/time.hpp"
#include "links/packet_loss.hpp"
#include "runtime/handle.hpp"
#include "runtime/loop.hpp"
#include "runtime/net/stream_queue.hpp"

namespace starling::runtime {

class Stream;

/// What the owner of a Stream hears. The stream may be destroyed in any of these calls.
class StreamOwner {
 public:
  virtual ~StreamOwner() = default;
  virtual void on_connected() {}
  /// Valid during the call only: the buffer is shared by every stream of the loop. Loop::lately() is when they came.
  virtual void on_bytes(BytesView bytes) = 0;
  /// The stream is about to write: the last moment to put something into its output.
  virtual void before_write(Bytes&) {}
  /// The kernel has taken so many bytes.
  virtual void on_taken(std::size_t) {}
  /// So much of its output buffer the stream keeps from one write to the next. Most connections are idle.
  virtual std::size_t kept_output_bytes() const { return 2 * 1024; }
  /// Output of fewer bytes than this may wait for that of the next turns: see StreamQueue::flush_or_gather().
  virtual std::size_t gathered_bytes() const { return 0; }
  /// The other side sends no more. True: it is still to be told something, and then the stream closes.
  virtual bool on_end() { return false; }
  /// No more will come, and nothing more can be sent. Told once, never from within a call of the owner.
  virtual void on_broken(std::string_view why) = 0;
};

/// One TCP connection. Bytes to send are gathered by appending to `output()` and marking it with
/// `touch()`; they go to the kernel at the end of the turn, without waiting for the socket to be
/// reported writable. Only what the kernel does not take waits in libuv.
class Stream {
 public:
  Stream(Loop& loop, StreamQueue& queue, StreamOwner& owner);
  ~Stream();

  Result<> accept(uv_stream_t* listener);
  Result<> connect(const Address& to);
  /// Stop and go on taking bytes: a peer that floods waits in its own kernel.
  void pause();
  void resume();

  Bytes& output() { return output_; }
  void touch();
  /// Not at the end of the turn: for a stream that will be gone by then.
  void write_now() { queue_.write(this); }
  /// Bytes that the other side has not taken.
  std::size_t unsent() const { return output_.size() + waiting_bytes(); }
  /// Those, and what the kernel has sent without hearing that it arrived.
  std::size_t unacknowledged() const;
  links::Packets packets() const;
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
  struct Waiting;

  /// Whether the queue is to make a call of this kind; then which, with room for what is read; and what became of it.
  bool wants(SocketCall::Kind kind);
  SocketCall call(SocketCall::Kind kind, std::span<char> room);
  void called(const SocketCall& call);
  bool may_gather() const { return output_.size() < owner_.gathered_bytes(); }

  void configure();
  Result<> start_reading();
  void on_readable();
  bool has_output();
  void on_read(const char* bytes, std::ptrdiff_t result);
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
  std::size_t last_waiting_bytes_ = 0;
  Instant last_progress_;
  int socket_ = -1;
  bool readable_ = false;  ///< the queue knows that it is to be read
  bool dirty_ = false;     ///< the queue knows that it is to be written
  bool open_ = false;
  bool paused_ = false;
  bool closing_ = false;
  bool said_goodbye_ = false;
  bool ended_ = false;  ///< the other side sends no more, and still reads
  bool broken_ = false;
};

}  // namespace starling::runtime
