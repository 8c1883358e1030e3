#include "client/connection.hpp"

#include <sys/ioctl.h>

#include "base/ensure.hpp"

namespace starling::client {
namespace {

/// An answer may carry many siblings of large values; beyond this the other side is no node.
constexpr std::size_t answer_bytes_max = 1024 * 1024 * 1024;

struct PendingWrite {
  uv_write_t request{};
  Bytes bytes;
};

/// False for a name.
bool to_sockaddr(const std::string& host, std::uint16_t port, sockaddr_storage& address) {
  return uv_ip4_addr(host.c_str(), port, reinterpret_cast<sockaddr_in*>(&address)) == 0 ||
         uv_ip6_addr(host.c_str(), port, reinterpret_cast<sockaddr_in6*>(&address)) == 0;
}

}  // namespace

/// Outlives the connection if it is closed meanwhile; then `owner` is null.
struct Connection::Connecting {
  uv_connect_t request{};
  Connection* owner{};
};

Connection::Connection(Loop& loop, Listener& listener)
    : loop_(loop), listener_(listener), scan_({.bytes_max = answer_bytes_max}) {}

Connection::~Connection() { close(); }

void Connection::open(const std::string& host, std::uint16_t port, std::optional<Tls> tls) {
  ensure(!socket_ && !looking_up_, "a connection is opened once at a time");
  port_ = port;
  tls_ = std::move(tls);
  if (sockaddr_storage numeric; to_sockaddr(host, port, numeric)) return on_resolved({host, {host}, {}});
  looking_up_ = true;
  loop_.resolver().resolve(*this, host);
}

void Connection::on_resolved(const os::Answer& answer) {
  looking_up_ = false;
  if (answer.numeric.empty()) return on_broken("its name cannot be looked up: " + answer.why);
  hosts_ = answer.numeric;
  untried_ = hosts_.size();
  connect();
}

void Connection::connect() {
  sockaddr_storage address{};
  to_sockaddr(hosts_[turn_ % hosts_.size()], port_, address);
  socket_.reset(new uv_tcp_t{});
  uv_tcp_init(loop_.raw(), socket_.get());
  socket_->data = this;
  uv_tcp_nodelay(socket_.get(), 1);
  connecting_ = new Connecting{.owner = this};
  connecting_->request.data = connecting_;
  auto on_connected = [](uv_connect_t* request, int status) {
    std::unique_ptr<Connecting> connecting(static_cast<Connecting*>(request->data));
    if (!connecting->owner) return;
    connecting->owner->connecting_ = nullptr;
    if (status != 0) return connecting->owner->on_not_connected(status);
    connecting->owner->start_reading();
  };
  const int status =
      uv_tcp_connect(&connecting_->request, socket_.get(), reinterpret_cast<sockaddr*>(&address), on_connected);
  if (status == 0) return;
  delete std::exchange(connecting_, nullptr);
  on_not_connected(status);
}

void Connection::on_not_connected(int status) {
  ++turn_;
  if (--untried_ == 0) return on_broken(uv_strerror(status));
  connect();
}

void Connection::start_reading() {
  auto give_buffer = [](uv_handle_t* handle, std::size_t, uv_buf_t* buffer) {
    std::span<char> shared = static_cast<Connection*>(handle->data)->loop_.read_buffer();
    *buffer = uv_buf_init(shared.data(), static_cast<unsigned>(shared.size()));
  };
  uv_read_start(stream(), give_buffer, [](uv_stream_t* stream, ssize_t count, const uv_buf_t* buffer) {
    static_cast<Connection*>(stream->data)->on_read(count, buffer->base);
  });
  if (!tls_) return on_ready();
  session_ = security::TlsSession::connect(tls_->context, encrypted_, tls_->hosts);
  write(encrypted_);
}

void Connection::on_ready() {
  open_ = true;
  listener_.on_open(*this);
}

void Connection::on_read(ssize_t count, const char* bytes) {
  if (count < 0) {
    const std::string why = count == UV_EOF ? "the node closed the connection" : uv_strerror(static_cast<int>(count));
    return on_broken(open_ ? why : why + " during the TLS handshake");
  }
  const BytesView received(bytes, static_cast<std::size_t>(count));
  received_ += received.size();
  if (session_) return decrypt(received);
  on_bytes(received);
}

void Connection::decrypt(BytesView ciphertext) {
  decrypted_.clear();
  const Result<> result = session_->receive(ciphertext, decrypted_, encrypted_);
  if (!encrypted_.empty()) write(encrypted_);
  if (socket_ && !open_ && session_->established()) on_ready();
  if (socket_) on_bytes(decrypted_);
  if (!socket_) return;
  if (result) return session_->ended() ? on_broken("the node closed the connection") : void();
  if (result.error().code == ErrorCode::malformed) return on_broken(result.error().message);
  close();
  listener_.on_refused(*this, result.error().message);
}

std::size_t Connection::bytes_to_go() const {
  uv_os_fd_t descriptor{};
  int in_system = 0;
  if (!open_ || uv_fileno(reinterpret_cast<uv_handle_t*>(socket_.get()), &descriptor) != 0) return 0;
  if (ioctl(descriptor, TIOCOUTQ, &in_system) != 0) in_system = 0;
  return uv_stream_get_write_queue_size(stream()) + static_cast<std::size_t>(in_system);
}

void Connection::send(std::uint32_t msgid, const Request& request) {
  append_request(out_, msgid, request);
  if (!std::exchange(dirty_, true)) loop_.flush_later(*this);
}

void Connection::send_clock(std::uint64_t connected_ms) { append_clock(out_, connected_ms); }

void Connection::flush() {
  dirty_ = false;
  if (!open_ || out_.empty()) return;
  if (!session_) return write(out_);
  if (const Result<> sent = session_->send(out_, encrypted_); !sent) return on_broken(sent.error().message);
  out_.clear();
  write(encrypted_);
}

void Connection::write(Bytes& bytes) {
  uv_buf_t buffer = uv_buf_init(bytes.data(), static_cast<unsigned>(bytes.size()));
  int written = uv_try_write(stream(), &buffer, 1);
  if (written < 0 && written != UV_EAGAIN) return on_broken(uv_strerror(written));
  std::size_t sent = written < 0 ? 0 : static_cast<std::size_t>(written);
  if (sent < bytes.size()) {
    auto* rest = new PendingWrite{.bytes = bytes.substr(sent)};
    rest->request.data = rest;
    uv_buf_t rest_buffer = uv_buf_init(rest->bytes.data(), static_cast<unsigned>(rest->bytes.size()));
    // A failed write shows as a failed read too; that is where it is told.
    uv_write(&rest->request, stream(), &rest_buffer, 1,
             [](uv_write_t* request, int) { delete static_cast<PendingWrite*>(request->data); });
  }
  written_ += bytes.size();
  bytes.clear();
}

void Connection::on_bytes(BytesView bytes) {
  if (partial_.empty()) {
    std::size_t used = consume(bytes);
    if (socket_) partial_.assign(bytes.substr(used));
    return;
  }
  partial_.append(bytes);
  std::size_t used = consume(partial_);
  if (socket_) partial_.erase(0, used);
}

std::size_t Connection::consume(BytesView bytes) {
  std::size_t used = 0;
  while (used < bytes.size()) {
    Result<std::optional<std::size_t>> end = scan_.advance(bytes.substr(used));
    if (!end) {
      on_broken("the other side does not speak the client protocol: " + end.error().message);
      return used;
    }
    if (scan_.declared_bytes() > answer_limit_) {
      on_broken("its answer is longer than the " + std::to_string(answer_limit_) + " bytes that were expected at most");
      return used;
    }
    if (!*end) return used;
    scan_.restart();
    if (!deliver(bytes.substr(used, **end))) return used;
    used += **end;
  }
  return used;
}

bool Connection::deliver(BytesView message) {
  wire::Reader reader(message);
  std::size_t items = reader.array();
  std::uint64_t kind = reader.natural();
  if (reader.ok() && kind == 2 && items == 3) return true;  // a notification, which we never asked for
  auto msgid = static_cast<std::uint32_t>(reader.natural(UINT32_MAX));
  wire::Reader error(reader.skip());
  wire::Reader result(reader.skip());
  if (kind != 1 || items != 4 || !reader.finished()) {
    on_broken("the other side answers with something that is no MessagePack-RPC answer");
    return false;
  }
  bool failed = !error.nil();
  listener_.on_answer(*this, {msgid, failed, failed ? error : result});
  return socket_ != nullptr;
}

void Connection::on_broken(const std::string& why) {
  close();
  listener_.on_broken(*this, why);
}

void Connection::close() {
  if (std::exchange(looking_up_, false)) loop_.resolver().cancel(*this);
  if (connecting_) {
    std::exchange(connecting_, nullptr)->owner = nullptr;
    ++turn_;  // it took too long
  }
  if (std::exchange(dirty_, false)) loop_.forget(*this);
  socket_.reset();
  session_.reset();
  open_ = false;
  encrypted_.clear();
  out_.clear();
  partial_.clear();
  scan_.restart();
}

}  // namespace starling::client
