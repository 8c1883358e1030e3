#include "runtime/net/shared_port.hpp"

#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>
#include <string>

#include "runtime/net/listen_error.hpp"
#include "runtime/net/sockaddr.hpp"

namespace starling::runtime {

namespace {

/// Binds a new socket, with libuv's options. Sets errno if it fails.
bool bind_socket(storage::Descriptor& into, const SockAddr& address, bool is_shared) {
  into = storage::Descriptor(socket(address.family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
  const auto set = [&](int level, int option, int value) {
    return setsockopt(into.number(), level, option, &value, sizeof value) == 0;
  };
  return into.number() >= 0 && set(SOL_SOCKET, SO_REUSEADDR, 1) && set(SOL_SOCKET, SO_REUSEPORT, is_shared) &&
         (address.family() != AF_INET6 || set(IPPROTO_IPV6, IPV6_V6ONLY, 0)) &&
         bind(into.number(), address.get(), sizeof(sockaddr_storage)) == 0;
}

}  // namespace

Result<SharedPort> claim_port(const Address& at, std::string_view purpose, const std::set<std::uint32_t>& nodes) {
  if (!at) return {};
  // An abstract name belongs to the network namespace, as a port does, and ends with its process.
  sockaddr_un name{.sun_family = AF_UNIX, .sun_path = {}};
  ("starling-port-" + to_string(at)).copy(name.sun_path + 1, sizeof name.sun_path - 1);
  SharedPort port{at, storage::Descriptor(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)), {}};
  storage::Descriptor probe;
  bool is_bound = port.claim.number() >= 0 &&
                  bind(port.claim.number(), reinterpret_cast<const sockaddr*>(&name), sizeof name) == 0 &&
                  bind_socket(probe, SockAddr(at), false);
  for (const std::uint32_t node : nodes) is_bound = is_bound && bind_socket(port.sockets[node], SockAddr(at), true);
  if (!is_bound) return std::unexpected(cannot_listen(at, purpose, -errno));
  return port;
}

}  // namespace starling::runtime
