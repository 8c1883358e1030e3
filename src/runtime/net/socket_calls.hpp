#pragma once

#include <sys/socket.h>

#include <cstddef>
#include <memory>
#include <span>

namespace starling::runtime {

/// A non-blocking socket read or write.
struct SocketCall {
  enum class Kind { read, write };
  Kind kind;
  int socket;
  char* data;
  std::size_t size;
  std::ptrdiff_t result = 0;  ///< a byte count, or a negative errno
  const msghdr* pieces{};     ///< if set, a write sends these instead of `data`
};

/// Batches socket calls through io_uring, falling back to one system call each.
class SocketCalls {
 public:
  enum class Way { together, one_by_one };
  explicit SocketCalls(Way way = Way::together);
  ~SocketCalls();
  SocketCalls(const SocketCalls&) = delete;
  SocketCalls& operator=(const SocketCalls&) = delete;

  static constexpr std::size_t calls_max = 64;
  /// Executes up to `calls_max` calls and fills in their results.
  void make(std::span<SocketCall> calls);
  /// Returns the mode in effect.
  Way way() const { return ring_ ? Way::together : Way::one_by_one; }

 private:
  struct Ring;
  std::unique_ptr<Ring> ring_;
};

}  // namespace starling::runtime
