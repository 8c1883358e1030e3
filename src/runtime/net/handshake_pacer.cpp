#include "runtime/net/handshake_pacer.hpp"

#include <algorithm>

#include "runtime/net/stream.hpp"

namespace starling::runtime {

namespace {
/// A queue begins no further step in an iteration after this time. The most expensive step takes about as long.
constexpr Duration handshake_share = 300us;
}  // namespace

HandshakePacer::HandshakePacer(Loop& loop)
    : loop_(loop), idle_([&loop](uv_idle_t* idle) { return uv_idle_init(loop.get(), idle); }) {
  idle_->data = this;
}

void HandshakePacer::add(Stream* stream, bool peer, bool begun) {
  queues_[(peer ? 0 : 2) + (begun ? 0 : 1)].push_back(stream);
  uv_idle_start(idle_.get(), [](uv_idle_t* idle) { static_cast<HandshakePacer*>(idle->data)->run(); });
}

void HandshakePacer::remove(Stream* stream) {
  for (auto& queue : queues_) std::erase(queue, stream);
}

void HandshakePacer::run() {
  for (auto& queue : queues_) {
    for (const Instant start = loop_.now(); !queue.empty() && loop_.now() - start < handshake_share;) {
      Stream* stream = queue.front();
      queue.pop_front();
      stream->continue_handshake();
    }
  }
  if (std::ranges::all_of(queues_, [](const auto& queue) { return queue.empty(); })) uv_idle_stop(idle_.get());
}

}  // namespace starling::runtime
