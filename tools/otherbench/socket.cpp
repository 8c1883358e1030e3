#include "otherbench/socket.hpp"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <system_error>

namespace starling::otherbench {
namespace {

[[noreturn]] void throw_errno(int error, const char* what) {
  throw std::system_error(error, std::generic_category(), what);
}

bool must_wait() { return errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR; }

}  // namespace

Socket::Socket(const Target& target) : descriptor_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
  if (descriptor_ < 0) throw_errno(errno, "no socket");
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(target.port);
  int last_error = inet_pton(AF_INET, target.host.c_str(), &address.sin_addr) == 1 ? 0 : EINVAL;
  if (last_error == 0 && connect(descriptor_, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    last_error = errno;
  if (last_error != 0) {
    close(descriptor_);
    throw_errno(last_error, "the server cannot be reached");
  }
  const int yes = 1;
  setsockopt(descriptor_, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
  fcntl(descriptor_, F_SETFL, O_NONBLOCK);
}

Socket::~Socket() { close(descriptor_); }

void Socket::send() {
  if (out.empty()) return;
  const ssize_t sent = ::send(descriptor_, out.data(), out.size(), MSG_NOSIGNAL);
  if (sent < 0 && !must_wait()) throw_errno(errno, "the server hung up");
  if (sent > 0) out.erase(0, static_cast<std::size_t>(sent));
}

bool Socket::receive() {
  static std::array<char, 256 << 10> bytes;
  const ssize_t received = recv(descriptor_, bytes.data(), bytes.size(), 0);
  if (received == 0) throw_errno(ECONNRESET, "the server hung up");
  if (received < 0 && !must_wait()) throw_errno(errno, "the server hung up");
  if (received > 0) in.append(bytes.data(), static_cast<std::size_t>(received));
  return received > 0;
}

}  // namespace starling::otherbench
