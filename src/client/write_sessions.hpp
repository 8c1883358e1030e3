#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/random.hpp"
#include "base/request_name.hpp"

namespace starling::client {

/// Numbers atomic writes that run one after another. A key keeps one receipt per session, however many writes it has.
struct WriteSession {
  std::uint64_t name{};
  std::uint64_t number{};  ///< of the present write, from 1

  std::string request_id() const {
    return std::string(session_id_prefix) + std::to_string(name) + ':' + std::to_string(number);
  }
};

/// A client's idle sessions. The one used last is used next, so that keys see as few as possible.
class WriteSessions {
 public:
  /// Returns a session that has no other write in flight, advanced to its next number.
  WriteSession take(Random& random) {
    if (idle_.empty()) return {random.next(), 1};
    const WriteSession last = idle_.back();
    idle_.pop_back();
    return {last.name, last.number + 1};
  }
  /// Takes back a session whose write will not be attempted again.
  void keep(WriteSession session) { idle_.push_back(session); }

 private:
  std::vector<WriteSession> idle_;
};

}  // namespace starling::client
