#pragma once

#include <uv.h>

#include <memory>
#include <optional>
#include <vector>

#include "runtime/handle.hpp"
#include "runtime/loop.hpp"
#include "runtime/net/socket_calls.hpp"

namespace starling::runtime {

class Stream;

/// The streams that a turn of the loop has to do with. Those that have something to read are read after the poll, each
/// once and a piece at most, so that a client that floods holds up no other. Those that have something to write are
/// written with flush(). Many streams cost one system call.
class StreamQueue {
 public:
  explicit StreamQueue(Loop& loop, SocketCalls::Way way = SocketCalls::Way::together, Duration gathering_max = 200us);

  void to_read(Stream* stream) { readable_.push_back(stream); }
  void to_write(Stream* stream) { writable_.push_back(stream); }
  /// The stream goes away.
  void remove(Stream* stream);
  /// Writes all; what breaks meanwhile is told to its owner.
  void flush();
  /// The same, but after a turn that had input, small output for other nodes waits for the next turn. That begins at
  /// once and may add to it: a packet costs more than a request in it. The first turn that finds no input writes it,
  /// and so does the first that ends more than `gathering_max` after the gathering began.
  void flush_or_gather();
  /// Not at the end of the turn.
  void write(Stream* stream);
  bool has_to_write() const { return !writable_.empty(); }

  /// So much of a stream is read in a turn.
  static constexpr std::size_t piece_max = 256 * 1024;

 private:
  void on_polled();
  void stop_gathering();
  void work_through(std::vector<Stream*>& queue, SocketCall::Kind kind);

  Loop& loop_;
  Duration gathering_max_;
  SocketCalls calls_;
  std::vector<Stream*> readable_, writable_;
  std::vector<Stream*> busy_;  ///< one of the two, while it is worked through
  /// One for all: a stream that is idle holds none. What is never used of it takes no memory.
  std::unique_ptr<char[]> buffer_;
  Handle<uv_check_t> after_poll_;

  std::vector<Stream*> gathering_;     ///< to be written, but not in this turn
  std::optional<Instant> busy_since_;  ///< when the first of the turns began whose output is gathered
  Handle<uv_idle_t> no_waiting_;       ///< while it is active the poll returns at once
};

}  // namespace starling::runtime
