#include "runtime/net/listener.hpp"

#include <unistd.h>

#include "runtime/net/listen_error.hpp"
#include "runtime/net/sockaddr.hpp"

namespace starling::runtime {

namespace {
/// Long enough that a thousand clients may connect in one instant.
constexpr int backlog = 4096;
}  // namespace

Listener::Listener(Loop& loop, OnReady on_ready)
    : on_ready_(std::move(on_ready)), tcp_([&loop](uv_tcp_t* tcp) { return uv_tcp_init(loop.get(), tcp); }) {
  tcp_->data = this;
}

Result<std::unique_ptr<Listener>> Listener::open(Loop& loop, const Address& at, std::string_view purpose,
                                                 OnReady on_ready) {
  std::unique_ptr<Listener> listener(new Listener(loop, std::move(on_ready)));
  int error = uv_tcp_bind(listener->tcp_.get(), SockAddr(at).get(), 0);
  if (error == 0) error = listener->listen();
  if (error != 0) return std::unexpected(cannot_listen(at, purpose, error));
  return listener;
}

std::unique_ptr<Listener> Listener::adopt(Loop& loop, int socket, OnReady on_ready) {
  const int own = dup(socket);
  if (own < 0) return nullptr;
  std::unique_ptr<Listener> listener(new Listener(loop, std::move(on_ready)));
  ensure(uv_tcp_open(listener->tcp_.get(), own) == 0, "libuv could not take a socket");
  return listener->listen() == 0 ? std::move(listener) : nullptr;
}

int Listener::listen() {
  return uv_listen(tcp_.as_stream(), backlog, [](uv_stream_t* stream, int status) {
    auto* self = static_cast<Listener*>(stream->data);
    if (self != nullptr && status == 0) self->on_ready_(stream);
  });
}

}  // namespace starling::runtime
