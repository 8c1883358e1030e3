#pragma once

#include <uv.h>

#include <memory>
#include <optional>
#include <vector>

#include "base/bytes.hpp"
#include "runtime/loop/handle.hpp"
#include "runtime/loop/loop.hpp"
#include "runtime/net/handshake_pacer.hpp"
#include "runtime/net/socket_calls.hpp"

namespace starling::runtime {

class Stream;

/// Batches the socket I/O of one loop iteration. Each readable stream gets one bounded read after the poll, so a
/// flooding client cannot starve others. flush() does the writes.
class StreamQueue {
 public:
  explicit StreamQueue(Loop& loop, SocketCalls::Way way = SocketCalls::Way::together, Duration gathering_max = 200us);

  void to_read(Stream* stream) { readable_.push_back(stream); }
  void to_write(Stream* stream) { writable_.push_back(stream); }
  /// Forgets a stream that is being destroyed.
  void remove(Stream* stream);
  /// Writes all pending output, reporting failures to the streams' owners.
  void flush();
  /// Flushes, but defers small peer output while input keeps arriving, because a packet costs more than a request.
  /// Deferred output is written by the first iteration that has no input or ends after `gathering_max`.
  void flush_or_gather();
  /// Writes immediately.
  void write(Stream* stream);
  bool has_to_write() const { return !writable_.empty(); }
  void count_client_bytes(std::size_t bytes) { client_bytes_ += bytes; }
  /// Returns the bytes written to clients' sockets, including TLS.
  std::uint64_t client_bytes() const { return client_bytes_; }
  HandshakePacer& handshakes() { return handshakes_; }
  /// Returns the buffer into which every stream decrypts.
  Bytes& plaintext() { return plaintext_; }

  /// Bytes read per stream and iteration.
  static constexpr std::size_t piece_max = 256 * 1024;

 private:
  void on_polled();
  void stop_gathering();
  void process_batch(std::vector<Stream*>& queue, SocketCall::Kind kind);

  Loop& loop_;
  Duration gathering_max_;
  SocketCalls calls_;
  std::vector<Stream*> readable_, writable_;
  std::vector<Stream*> busy_;  ///< the list being processed
  /// Shared, so idle streams hold no buffer. Untouched pages take no memory.
  std::unique_ptr<char[]> buffer_;
  Handle<uv_check_t> after_poll_;
  HandshakePacer handshakes_;
  Bytes plaintext_;
  std::uint64_t client_bytes_{};

  std::vector<Stream*> gathering_;     ///< streams with deferred output
  std::optional<Instant> busy_since_;  ///< start of the first iteration with deferred output
  Handle<uv_idle_t> no_waiting_;       ///< makes the poll non-blocking while active
};

}  // namespace starling::runtime
