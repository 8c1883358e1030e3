#include "runtime/net/listen_error.hpp"

#include <fmt/format.h>

#include <string>

#include "runtime/loop/loop.hpp"

namespace starling::runtime {

namespace {

std::string cause_and_remedy(const Address& at, std::string_view key, int uv_error) {
  switch (uv_error) {
    case UV_EADDRINUSE:
      return fmt::format(
          "the port is in use by another process: `ss -lntup 'sport = :{}'` names it. A second node on this machine "
          "needs a directory and two ports of its own: --node.data_dir, --listen.client and --listen.peer",
          at.port);
    case UV_EADDRNOTAVAIL:  // usually the public address of a NAT
      return fmt::format(
          "this machine has no such address. Behind NAT or in a container, listen on 0.0.0.0:{}, and name {} in the "
          "[announce] section",
          at.port, to_string(at));
    case UV_EACCES: return fmt::format("a port below 1024 needs root: choose a higher one for {}", key);
    default: return fmt::format("{}: choose another address for {}", describe(uv_error), key);
  }
}

}  // namespace

Error cannot_listen(const Address& at, std::string_view purpose, int uv_error) {
  const std::string_view key = purpose == "clients"         ? "listen.client"
                               : purpose == "HTTP"          ? "listen.http"
                               : purpose == "plain text"    ? "listen.text"
                               : purpose == "Redis clients" ? "listen.redis"
                                                            : "listen.peer";
  return {ErrorCode::invalid,
          fmt::format("cannot listen on {} for {}: {}", to_string(at), purpose, cause_and_remedy(at, key, uv_error))};
}

}  // namespace starling::runtime
