#include "runtime/net/port_claim.hpp"

#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>
#include <string>

#include "runtime/net/listen_error.hpp"
#include "runtime/net/sockaddr.hpp"

namespace starling::runtime {

Result<storage::Descriptor> claim_port(const Address& at, std::string_view purpose) {
  if (!at) return storage::Descriptor();
  // An abstract name belongs to the network namespace, as a port does, and ends with its process.
  sockaddr_un name{.sun_family = AF_UNIX, .sun_path = {}};
  ("starling-port-" + to_string(at)).copy(name.sun_path + 1, sizeof name.sun_path - 1);
  storage::Descriptor claim(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));

  const SockAddr address(at);
  const storage::Descriptor probe(socket(address.family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int on = 1;
  if (claim.number() < 0 || probe.number() < 0 ||
      bind(claim.number(), reinterpret_cast<const sockaddr*>(&name), sizeof name) != 0 ||
      setsockopt(probe.number(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
      bind(probe.number(), address.get(), sizeof(sockaddr_storage)) != 0)
    return std::unexpected(cannot_listen(at, purpose, -errno));
  return claim;
}

}  // namespace starling::runtime
