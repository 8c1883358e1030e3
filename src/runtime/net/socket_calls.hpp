#pragma once

#include <cstddef>
#include <memory>
#include <span>

namespace starling::runtime {

/// A read or a write of a socket that does not wait: it takes or gives what is possible at once.
struct SocketCall {
  enum class Kind { read, write };
  Kind kind;
  int socket;
  char* data;
  std::size_t size;
  std::ptrdiff_t result = 0;  ///< bytes, or an error of the system as a negative number
};

/// Makes many such calls with one entry into the kernel, through io_uring. Where the kernel has none, or a container
/// does not allow it, each call enters the kernel by itself.
class SocketCalls {
 public:
  enum class Way { together, one_by_one };
  explicit SocketCalls(Way way = Way::together);
  ~SocketCalls();
  SocketCalls(const SocketCalls&) = delete;
  SocketCalls& operator=(const SocketCalls&) = delete;

  static constexpr std::size_t calls_max = 64;
  /// At most `calls_max`. All have their results when it returns.
  void make(std::span<SocketCall> calls);
  /// What became of the wish for `together`.
  Way way() const { return ring_ ? Way::together : Way::one_by_one; }

 private:
  struct Ring;
  std::unique_ptr<Ring> ring_;
};

}  // namespace starling::runtime
