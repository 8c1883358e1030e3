#pragma once

#include <string>

#include "otherbench/plan.hpp"

namespace starling::otherbench {

/// A buffered, non-blocking connection to a server.
class Socket {
 public:
  /// Connects synchronously. Throws std::system_error.
  explicit Socket(const Target& target);
  ~Socket();
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;

  int descriptor() const { return descriptor_; }
  /// Sends as much as possible. Throws on disconnect.
  void send();
  /// Returns false if nothing is readable. Throws on disconnect.
  bool receive();

  std::string in, out;

 private:
  int descriptor_ = -1;
};

}  // namespace starling::otherbench
