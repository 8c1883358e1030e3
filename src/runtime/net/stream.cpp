#include "runtime/net/stream.hpp"

#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <climits>
#include <memory>
#include <utility>
#include <vector>

#include "base/release.hpp"
#include "runtime/net/packets.hpp"
#include "runtime/net/sockaddr.hpp"

namespace starling::runtime {

namespace {

/// How long the other end may take none of the bytes that it was sent before the kernel gives it up.
constexpr unsigned user_timeout_ms = 30'000;
constexpr unsigned keepalive_s = 15;

Stream* stream_of(const uv_handle_t* handle) { return static_cast<Stream*>(handle->data); }

/// Returns the pieces of an output, without its first `skipped` bytes.
std::vector<uv_buf_t> pieces_of(BytesView output, const Splices& splices, std::size_t skipped) {
  std::vector<uv_buf_t> pieces;
  splices.for_each_piece(output, [&](BytesView piece) {
    const std::size_t from = std::min(skipped, piece.size());
    skipped -= from;
    if (from < piece.size()) pieces.push_back({const_cast<char*>(piece.data()) + from, piece.size() - from});
  });
  return pieces;
}

}  // namespace

struct Stream::Pieces {
  std::vector<uv_buf_t> buffers;
  msghdr message{};
};

/// A write that the kernel did not take at once; it owns its bytes, since it may outlive the stream.
struct Stream::Waiting {
  uv_write_t request{};
  Bytes bytes;
  Splices splices;
  std::size_t taken{};  ///< of them, by the first attempt
};

Stream::Stream(Loop& loop, StreamQueue& queue, StreamOwner& owner)
    : loop_(loop), queue_(queue), owner_(owner), tcp_([&loop](uv_tcp_t* tcp) { return uv_tcp_init(loop.get(), tcp); }) {
  tcp_->data = this;
}

Stream::~Stream() {
  queue_.remove(this);
  if (tls_ && tls_->waits_for_turn()) queue_.handshakes().remove(this);
  if (destroyed_ != nullptr) *destroyed_ = true;
}

Result<> Stream::accept(uv_stream_t* listener) {
  if (const int error = uv_accept(listener, tcp_.as_stream()); error != 0)
    return fail(ErrorCode::connection_lost, describe(error));
  before_first_byte_ = true;
  configure();
  return start_reading();
}

Result<> Stream::connect(const Address& to, std::optional<security::TlsContext> tls) {
  if (tls) tls_ = std::make_unique<StreamTls>(*std::move(tls), StreamTls::Role::connecting);
  auto request = std::make_unique<uv_connect_t>();
  const int error = uv_tcp_connect(request.get(), tcp_.get(), SockAddr(to).get(), [](uv_connect_t* done, int status) {
    std::unique_ptr<uv_connect_t> owned(done);
    Stream* self = stream_of(reinterpret_cast<uv_handle_t*>(done->handle));
    if (self == nullptr) return;
    if (status != 0) return self->broke(describe(status));
    self->configure();
    if (auto reading = self->start_reading(); !reading) return self->broke(reading.error().message);
    if (self->tls_) return self->await_handshake({});
    self->owner_.on_connected();
  });
  if (error != 0) return fail(ErrorCode::connection_lost, describe(error));
  (void)request.release();  // the callback owns it
  return {};
}

void Stream::configure() {
  open_ = true;
  last_progress_ = loop_.now();
  uv_tcp_nodelay(tcp_.get(), 1);
  if (!owner_.is_peer()) uv_tcp_keepalive(tcp_.get(), 1, keepalive_s);  // links send their own pings
  if (uv_fileno(tcp_.as_handle(), &socket_) == 0)
    setsockopt(socket_, IPPROTO_TCP, TCP_USER_TIMEOUT, &user_timeout_ms, sizeof user_timeout_ms);
  if (!output_.empty()) touch();
}

/// libuv says when there is something to read. It is given no buffer, so that the queue can read many streams at once.
Result<> Stream::start_reading() {
  const int error = uv_read_start(
      tcp_.as_stream(),
      [](uv_handle_t* handle, std::size_t, uv_buf_t* buffer) {
        *buffer = uv_buf_init(nullptr, 0);
        if (Stream* self = stream_of(handle)) self->on_readable();
      },
      [](uv_stream_t*, ssize_t, const uv_buf_t*) {});
  if (error != 0) return fail(ErrorCode::connection_lost, describe(error));
  return {};
}

void Stream::on_readable() {
  if (std::exchange(readable_, true)) return;
  queue_.to_read(this);
}

void Stream::on_read(const char* bytes, std::ptrdiff_t result) {
  if (result == 0) return on_end();
  if (result == UV_EAGAIN) return;
  if (result < 0) return owner_.outlives_peer() ? on_end() : broke(describe(static_cast<int>(result)));
  const BytesView received(bytes, static_cast<std::size_t>(result));
  if (before_first_byte_) begin_tls(received);
  if (!tls_) return owner_.on_bytes(received);
  tls() != nullptr ? decrypt(received) : await_handshake(received);
}

void Stream::begin_tls(BytesView first_bytes) {
  before_first_byte_ = false;
  if (closing_ || !security::starts_tls(first_bytes.front())) return;
  if (auto context = owner_.tls_context())
    tls_ = std::make_unique<StreamTls>(*std::move(context), StreamTls::Role::accepting);
}

/// Reads nothing more until the pacer calls continue_handshake().
void Stream::await_handshake(BytesView bytes) {
  const bool begun = tls_->begun();
  if (!tls_->hold(bytes)) return fail_tls();
  uv_read_stop(tcp_.as_stream());
  queue_.handshakes().add(this, owner_.is_peer(), begun);
}

void Stream::continue_handshake() {
  const Bytes held = tls_->take_held();
  if (!open_) return;
  if (auto reading = paused_ ? Result<>() : start_reading(); !reading) return broke(reading.error().message);
  touch();
  decrypt(held);
}

void Stream::decrypt(BytesView bytes) {
  const bool was_established = tls() != nullptr;
  Bytes& plaintext = queue_.plaintext();
  plaintext.clear();
  tls_->receive(bytes, plaintext);
  if (!tls_->ciphertext().empty()) touch();

  bool destroyed = false;
#pragma GCC diagnostic push
#if !defined(__clang__)
#pragma GCC diagnostic ignored "-Wdangling-pointer"  // it is reset below, unless the stream is gone
#endif
  destroyed_ = &destroyed;
#pragma GCC diagnostic pop
  if (!was_established && tls() != nullptr) tls_->is_accepting() ? owner_.on_secured() : owner_.on_connected();
  if (!destroyed && open_ && !plaintext.empty()) owner_.on_bytes(plaintext);
  if (destroyed) return;
  destroyed_ = nullptr;
  if (tls_error() != nullptr) return fail_tls();
  if (open_ && tls() != nullptr && tls()->ended()) on_end();
}

/// Sends the alert if the kernel takes it at once, so that the other side can name the cause too.
void Stream::fail_tls() {
  Bytes& alert = tls_->ciphertext();
  const uv_buf_t buffer = uv_buf_init(alert.data(), static_cast<unsigned>(alert.size()));
  if (!alert.empty()) uv_try_write(tcp_.as_stream(), &buffer, 1);
  broke(tls_error()->message);
}

void Stream::on_end() {
  uv_read_stop(tcp_.as_stream());
  ended_ = closing_ ? !said_goodbye_ : owner_.on_end();
  if (!ended_) broke("the other side closed the connection");
}

void Stream::pause() {
  if (paused_ || !open_) return;
  paused_ = true;
  uv_read_stop(tcp_.as_stream());
}

void Stream::resume() {
  if (!paused_ || !open_ || ended_) return;
  paused_ = false;
  if (tls_ && tls_->waits_for_turn()) return;
  if (auto reading = start_reading(); !reading) broke(reading.error().message);
}

void Stream::touch() {
  if (dirty_) return;
  dirty_ = true;
  queue_.to_write(this);
}

bool Stream::wants(SocketCall::Kind kind) {
  if (kind == SocketCall::Kind::write) return has_output();
  readable_ = false;
  return open_ && !paused_;
}

SocketCall Stream::call(SocketCall::Kind kind, std::span<char> room) {
  if (tls_ && tls() == nullptr) room = room.first(std::min(room.size(), StreamTls::handshake_piece_bytes));
  if (kind == SocketCall::Kind::write && !tls_ && !splices_.empty()) {
    pieces_ = std::make_unique<Pieces>(pieces_of(output_, splices_, 0));
    pieces_->message.msg_iov = reinterpret_cast<iovec*>(pieces_->buffers.data());  // libuv documents this cast
    pieces_->message.msg_iovlen = std::min<std::size_t>(pieces_->buffers.size(), IOV_MAX);
    return {.kind = kind, .socket = socket_, .data = nullptr, .size = 0, .pieces = &pieces_->message};
  }
  const std::span<char> bytes = kind == SocketCall::Kind::write ? std::span(wire()) : room;
  return {.kind = kind, .socket = socket_, .data = bytes.data(), .size = bytes.size()};
}

void Stream::called(const SocketCall& call) {
  if (call.kind == SocketCall::Kind::write)
    on_written(call.result);
  else
    on_read(call.data, call.result);
}

void Stream::close_when_sent() {
  resume();
  closing_ = true;
  touch();
}

bool Stream::has_output() {
  dirty_ = false;
  if (!open_ || waiting_bytes() > 0) return false;  // on_waited() comes back to it
  owner_.before_write(output_, splices_);
  if (tls_ && tls_->encrypt(output_, splices_, closing_) && output_.capacity() > owner_.kept_output_bytes())
    release(output_);
  if (!wire().empty()) return true;
  if (closing_) say_goodbye();
  return false;
}

void Stream::on_written(std::ptrdiff_t result) {
  pieces_.reset();
  const bool failed = result < 0 && result != UV_EAGAIN;
  if (failed && !owner_.outlives_peer()) return broke(describe(static_cast<int>(result)));
  Bytes& written = wire();
  const std::size_t size = tls_ ? written.size() : output_bytes();
  const auto taken = failed ? size : static_cast<std::size_t>(std::max<std::ptrdiff_t>(result, 0));
  if (!owner_.is_peer()) queue_.count_client_bytes(size);
  if (taken < size) return wait_for_socket(taken);
  written.clear();
  if (!tls_ && !splices_.empty()) splices_.clear();
  if (written.capacity() > owner_.kept_output_bytes()) release(written);
  owner_.on_taken(plaintext_taken(taken));
  if (!closing_ || dirty_) return;  // the owner may just have made its last output
  tls_ ? touch() : say_goodbye();   // TLS may have yet to write its close_notify
}

std::size_t Stream::plaintext_taken(std::size_t bytes) { return tls_ ? tls_->take_sent(waiting_bytes()) : bytes; }

void Stream::say_goodbye() {
  if (said_goodbye_) return;
  said_goodbye_ = true;
  auto request = std::make_unique<uv_shutdown_t>();
  const int error = uv_shutdown(request.get(), tcp_.as_stream(), [](uv_shutdown_t* done, int) {
    std::unique_ptr<uv_shutdown_t> owned(done);
    Stream* self = stream_of(reinterpret_cast<uv_handle_t*>(done->handle));
    if (self != nullptr && self->ended_) self->broke("both sides closed the connection");
  });
  if (error != 0) return broke(describe(error));
  (void)request.release();  // the callback owns it
}

void Stream::wait_for_socket(std::size_t taken) {
  auto waiting = std::make_unique<Waiting>();
  waiting->taken = taken;
  waiting->bytes.swap(wire());
  if (!tls_) std::swap(waiting->splices, splices_);
  waiting->request.data = waiting.get();
  const std::vector<uv_buf_t> pieces = pieces_of(waiting->bytes, waiting->splices, taken);
  const auto on_done = [](uv_write_t* request, int status) {
    std::unique_ptr<Waiting> owned(static_cast<Waiting*>(request->data));
    Stream* self = stream_of(reinterpret_cast<uv_handle_t*>(request->handle));
    if (self != nullptr) self->on_waited(status, owned->bytes.size() + owned->splices.bytes() - owned->taken);
  };
  const int error =
      uv_write(&waiting->request, tcp_.as_stream(), pieces.data(), static_cast<unsigned>(pieces.size()), on_done);
  if (error != 0) return broke(describe(error));
  (void)waiting.release();  // the callback owns it
  last_waiting_bytes_ = waiting_bytes();
  last_progress_ = loop_.now();
  if (taken > 0) owner_.on_taken(plaintext_taken(taken));
}

std::size_t Stream::unacknowledged() const {
  int in_kernel = 0;
  if (ioctl(socket_, SIOCOUTQ, &in_kernel) != 0) in_kernel = 0;
  if (tls_) return output_bytes() + tls_->unacknowledged(waiting_bytes() + static_cast<std::size_t>(in_kernel));
  return unsent() + static_cast<std::size_t>(in_kernel);
}

transport::Packets Stream::packets() const { return socket_ >= 0 ? packets_of(socket_) : transport::Packets(); }

Duration Stream::stalled(Instant now) {
  // The kernel takes more only when much of its buffer is free, so a slow reader shows only in what it acknowledges.
  const std::size_t waiting = waiting_bytes() == 0 ? 0 : unacknowledged();
  if (waiting != last_waiting_bytes_ || waiting == 0) {
    last_waiting_bytes_ = waiting;
    last_progress_ = now;
  }
  return now - last_progress_;
}

void Stream::on_waited(int status, std::size_t bytes) {
  if (status != 0 && !owner_.outlives_peer()) return broke(describe(status));
  loop_.look_at_clock();  // the owner may go on with bytes that it had held back
  owner_.on_taken(plaintext_taken(bytes));
  touch();
}

void Stream::broke(std::string_view why) {
  if (broken_) return;
  broken_ = true;
  if (open_) uv_read_stop(tcp_.as_stream());
  open_ = false;
  owner_.on_broken(why);
}

Address Stream::remote() const {
  sockaddr_storage storage{};
  int size = sizeof storage;
  if (uv_tcp_getpeername(tcp_.get(), reinterpret_cast<sockaddr*>(&storage), &size) != 0) return {};
  return to_address(reinterpret_cast<const sockaddr*>(&storage));
}

}  // namespace starling::runtime
