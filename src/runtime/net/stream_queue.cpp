#include "runtime/net/stream_queue.hpp"

#include <algorithm>
#include <array>

#include "base/ensure.hpp"
#include "runtime/net/stream.hpp"

namespace starling::runtime {

namespace {
/// The read buffer shared by one batch.
constexpr std::size_t buffer_size = 16 * StreamQueue::piece_max;
}  // namespace

StreamQueue::StreamQueue(Loop& loop, SocketCalls::Way way, Duration gathering_max)
    : loop_(loop),
      gathering_max_(gathering_max),
      calls_(way),
      buffer_(std::make_unique_for_overwrite<char[]>(buffer_size)),
      after_poll_([&loop](uv_check_t* check) { return uv_check_init(loop.get(), check); }),
      handshakes_(loop),
      no_waiting_([&loop](uv_idle_t* idle) { return uv_idle_init(loop.get(), idle); }) {
  after_poll_->data = this;
  uv_check_start(after_poll_.get(), [](uv_check_t* check) { static_cast<StreamQueue*>(check->data)->on_polled(); });
  uv_unref(after_poll_.as_handle());  // no reason to keep the loop alive
}

void StreamQueue::on_polled() {
  if (readable_.empty())
    busy_since_.reset();
  else if (gathering_.empty())
    busy_since_ = loop_.now();
  stop_gathering();
  process_batch(readable_, SocketCall::Kind::read);
}

void StreamQueue::stop_gathering() {
  writable_.insert(writable_.end(), gathering_.begin(), gathering_.end());
  gathering_.clear();
  uv_idle_stop(no_waiting_.get());
}

void StreamQueue::flush() {
  stop_gathering();
  process_batch(writable_, SocketCall::Kind::write);
}

void StreamQueue::flush_or_gather() {
  if (!busy_since_ || loop_.now() - *busy_since_ >= gathering_max_) return flush();
  std::erase_if(writable_, [this](Stream* stream) {
    if (stream->may_gather()) gathering_.push_back(stream);
    return stream->may_gather();
  });
  if (!gathering_.empty()) uv_idle_start(no_waiting_.get(), [](uv_idle_t*) {});
  process_batch(writable_, SocketCall::Kind::write);
}

void StreamQueue::write(Stream* stream) {
  std::erase(gathering_, stream);
  std::erase(writable_, stream);
  if (!stream->wants(SocketCall::Kind::write)) return;
  SocketCall call = stream->call(SocketCall::Kind::write, {});
  calls_.make({&call, 1});
  stream->called(call);
}

void StreamQueue::remove(Stream* stream) {
  std::erase(readable_, stream);
  std::erase(gathering_, stream);
  std::erase(writable_, stream);
  std::ranges::replace(busy_, stream, static_cast<Stream*>(nullptr));
}

void StreamQueue::process_batch(std::vector<Stream*>& queue, SocketCall::Kind kind) {
  ensure(busy_.empty(), "streams are read and written after each other");
  busy_.swap(queue);
  std::array<SocketCall, SocketCalls::calls_max> calls;
  std::array<std::size_t, SocketCalls::calls_max> places;
  // Iterate by index: a callback may destroy any stream, which nulls its entry.
  for (std::size_t next = 0; next < busy_.size();) {
    std::size_t wanting = 0;
    for (; next < busy_.size() && wanting < places.size(); ++next)
      if (Stream* stream = busy_[next]; stream != nullptr && stream->wants(kind)) places[wanting++] = next;
    const std::size_t capacity = std::min(StreamQueue::piece_max, buffer_size / std::max<std::size_t>(wanting, 1));
    std::size_t many = 0;
    for (std::size_t i = 0; i < wanting; ++i) {
      Stream* stream = busy_[places[i]];
      if (stream == nullptr) continue;
      calls[many] = stream->call(kind, {buffer_.get() + many * capacity, capacity});
      places[many++] = places[i];
    }
    calls_.make({calls.data(), many});
    if (kind == SocketCall::Kind::read) loop_.look_at_clock();  // the owners call lately()
    for (std::size_t i = 0; i < many; ++i) {
      Stream*& stream = busy_[places[i]];
      // A half-closed peer still reads its pending output.
      const bool has_ended = kind == SocketCall::Kind::read && calls[i].result == 0;
      if (stream != nullptr && has_ended && stream->may_gather()) write(stream);
      if (stream != nullptr) stream->called(calls[i]);
    }
  }
  busy_.clear();
}

}  // namespace starling::runtime
