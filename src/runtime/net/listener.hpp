#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "base/address.hpp"
#include "base/error.hpp"
#include "runtime/loop/handle.hpp"
#include "runtime/loop/loop.hpp"

namespace starling::runtime {

/// A TCP port that others connect to.
class Listener {
 public:
  /// Called for each connection that waits; takes it with Stream::accept().
  using OnReady = std::function<void(uv_stream_t* listener)>;

  /// `purpose` is for the error text: "clients", "peers".
  static Result<std::unique_ptr<Listener>> open(Loop& loop, const Address& at, std::string_view purpose,
                                                OnReady on_ready);
  /// Listens on a duplicate of a bound socket. Returns null if that fails.
  static std::unique_ptr<Listener> adopt(Loop& loop, int socket, OnReady on_ready);

 private:
  Listener(Loop& loop, OnReady on_ready);
  /// Returns libuv's result.
  int listen();

  OnReady on_ready_;
  Handle<uv_tcp_t> tcp_;
};

}  // namespace starling::runtime
