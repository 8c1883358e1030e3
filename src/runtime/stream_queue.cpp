#include "runtime/stream_queue.hpp"

#include <algorithm>
#include <array>

#include "base/ensure.hpp"
#include "runtime/stream.hpp"

namespace starling::runtime {

namespace {
/// What the streams of one system call share.
constexpr std::size_t buffer_size = 16 * StreamQueue::piece_max;
}  // namespace

StreamQueue::StreamQueue(Loop& loop, SocketCalls::Way way)
    : loop_(loop),
      calls_(way),
      buffer_(std::make_unique_for_overwrite<char[]>(buffer_size)),
      after_poll_([&loop](uv_check_t* check) { return uv_check_init(loop.get(), check); }) {
  after_poll_->data = this;
  uv_check_start(after_poll_.get(), [](uv_check_t* check) {
    auto* self = static_cast<StreamQueue*>(check->data);
    self->work_through(self->readable_, SocketCall::Kind::read);
  });
  uv_unref(after_poll_.as_handle());  // no reason to keep the loop alive
}

void StreamQueue::write(Stream* stream) {
  std::erase(writable_, stream);
  if (!stream->wants(SocketCall::Kind::write)) return;
  SocketCall call = stream->call(SocketCall::Kind::write, {});
  calls_.make({&call, 1});
  stream->called(call);
}

void StreamQueue::remove(Stream* stream) {
  std::erase(readable_, stream);
  std::erase(writable_, stream);
  std::ranges::replace(busy_, stream, static_cast<Stream*>(nullptr));
}

void StreamQueue::work_through(std::vector<Stream*>& queue, SocketCall::Kind kind) {
  ensure(busy_.empty(), "streams are read and written after each other");
  busy_.swap(queue);
  std::array<SocketCall, SocketCalls::calls_max> calls;
  std::array<std::size_t, SocketCalls::calls_max> places;
  // By index: whenever an owner is called, it may destroy any stream, which leaves a null in its place.
  for (std::size_t next = 0; next < busy_.size();) {
    std::size_t wanting = 0;
    for (; next < busy_.size() && wanting < places.size(); ++next)
      if (Stream* stream = busy_[next]; stream != nullptr && stream->wants(kind)) places[wanting++] = next;
    const std::size_t room = std::min(StreamQueue::piece_max, buffer_size / std::max<std::size_t>(wanting, 1));
    std::size_t many = 0;
    for (std::size_t i = 0; i < wanting; ++i) {
      Stream* stream = busy_[places[i]];
      if (stream == nullptr) continue;
      calls[many] = stream->call(kind, {buffer_.get() + many * room, room});
      places[many++] = places[i];
    }
    calls_.make({calls.data(), many});
    if (kind == SocketCall::Kind::read) loop_.now();  // their owners ask lately()
    for (std::size_t i = 0; i < many; ++i)
      if (Stream* stream = busy_[places[i]]) stream->called(calls[i]);
  }
  busy_.clear();
}

}  // namespace starling::runtime
