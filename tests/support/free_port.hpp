#pragma once

#include <arpa/inet.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <cstdint>
#include <fstream>
#include <random>
#include <string>

#include "base/ensure.hpp"

namespace starling {

/// The ports that no outgoing connection is given: those outside of the kernel's ephemeral range. A process claims
/// them by the block, as tools/python/lab/ports.py does.
class QuietPorts {
 public:
  QuietPorts() {
    std::ifstream("/proc/sys/net/ipv4/ip_local_port_range") >> first_ephemeral_ >> last_ephemeral_;
    next_ = lowest + std::random_device()() % (highest - lowest + 1) / block * block;
  }

  std::uint16_t next() {
    for (std::uint32_t tries = 0; tries <= highest - lowest; ++tries) {
      const std::uint32_t port = next_;
      next_ = next_ == highest ? lowest : next_ + 1;
      const bool ephemeral = first_ephemeral_ <= port && port <= last_ephemeral_;
      if (port % block == 0) claimed_ = !ephemeral && claim(port);
      if (claimed_ && !ephemeral && is_free(static_cast<std::uint16_t>(port))) return static_cast<std::uint16_t>(port);
    }
    ensure(false, "no port is free outside of the ephemeral range");
    return 0;
  }

 private:
  static constexpr std::uint32_t lowest = 10'000;
  static constexpr std::uint32_t highest = 65'499;
  static constexpr std::uint32_t block = 100;

  /// False if another process has the block. The claim is an abstract socket's name, so it ends with the process.
  static bool claim(std::uint32_t first) {
    const std::string name = '\0' + ("starling-ports-" + std::to_string(first));
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    const std::size_t size = offsetof(sockaddr_un, sun_path) + name.copy(address.sun_path, name.size());
    const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (bind(fd, reinterpret_cast<sockaddr*>(&address), static_cast<socklen_t>(size)) == 0) return true;
    close(fd);
    return false;
  }

  static bool is_free(std::uint16_t port) {
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    sockaddr_in in{};
    in.sin_family = AF_INET;
    in.sin_port = htons(port);
    in.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    const bool bound = bind(fd, reinterpret_cast<sockaddr*>(&in), sizeof in) == 0;
    close(fd);
    return bound;
  }

  std::uint32_t first_ephemeral_{};
  std::uint32_t last_ephemeral_{};
  std::uint32_t next_{};
  bool claimed_ = false;
};

/// A free port on the loopback address, each of them once. No other test is given it while this process runs.
inline std::uint16_t free_port() {
  static QuietPorts ports;
  return ports.next();
}

}  // namespace starling
