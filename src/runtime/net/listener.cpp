#include "runtime/net/listener.hpp"

#include <unistd.h>

#include <cerrno>

#include "runtime/net/listen_error.hpp"
#include "runtime/net/sockaddr.hpp"

namespace starling::runtime {

namespace {
/// Long enough that a thousand clients may connect in one instant.
constexpr int backlog = 4096;

/// Gives the handle a socket with SO_REUSEPORT. Returns libuv's result.
int open_shared_socket(uv_tcp_t* tcp, int family) {
  const int fd = socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0), on = 1;
  if (fd < 0) return -errno;
  const int error = setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on) == 0 ? uv_tcp_open(tcp, fd) : -errno;
  if (error != 0) close(fd);
  return error;
}
}  // namespace

Listener::Listener(Loop& loop, OnReady on_ready)
    : on_ready_(std::move(on_ready)), tcp_([&loop](uv_tcp_t* tcp) { return uv_tcp_init(loop.get(), tcp); }) {
  tcp_->data = this;
}

Result<std::unique_ptr<Listener>> Listener::open(Loop& loop, const Address& at, std::string_view purpose,
                                                 OnReady on_ready, PortUse use) {
  std::unique_ptr<Listener> listener(new Listener(loop, std::move(on_ready)));
  int error = use == PortUse::shared ? open_shared_socket(listener->tcp_.get(), SockAddr(at).family()) : 0;
  if (error == 0) error = uv_tcp_bind(listener->tcp_.get(), SockAddr(at).get(), 0);
  if (error == 0) {
    error = uv_listen(listener->tcp_.as_stream(), backlog, [](uv_stream_t* stream, int status) {
      auto* self = static_cast<Listener*>(stream->data);
      if (self != nullptr && status == 0) self->on_ready_(stream);
    });
  }
  if (error != 0) return std::unexpected(cannot_listen(at, purpose, error));
  return listener;
}

}  // namespace starling::runtime
