#pragma once

#include <uv.h>

#include <array>
#include <deque>

#include "runtime/loop/handle.hpp"
#include "runtime/loop/loop.hpp"

namespace starling::runtime {

class Stream;

/// Bounds the time that each iteration of the loop spends on TLS handshakes, so that a flood of new connections delays
/// established ones by a few milliseconds at most. Peers and clients have separate queues, as have new handshakes and
/// begun ones, and each queue has its own share: none waits for another's backlog.
class HandshakePacer {
 public:
  explicit HandshakePacer(Loop& loop);

  /// Schedules one call of Stream::continue_handshake().
  void add(Stream* stream, bool peer, bool begun);
  void remove(Stream* stream);

 private:
  void run();

  Loop& loop_;
  std::array<std::deque<Stream*>, 4> queues_;  ///< peers first
  Handle<uv_idle_t> idle_;
};

}  // namespace starling::runtime
