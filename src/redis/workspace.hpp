#pragma once

#include <cstdint>
#include <forward_list>
#include <utility>

#include "base/bytes.hpp"

namespace starling::redis {

/// The steps and the memory of a running program. A step is 5 to 10 ns.
class Workspace {
 public:
  std::int64_t steps_left{};

  /// Once this holds, loops may end early with a wrong result: the script or unit is discarded.
  bool exhausted() const { return steps_left < 0; }
  void charge(std::size_t steps) { steps_left -= static_cast<std::int64_t>(steps); }
  /// Charges for copying or comparing.
  void charge_bytes(std::size_t bytes) { charge(bytes / 32); }

  /// Returns a view that is valid until the program ends. Its price bounds the program's memory.
  BytesView keep(Bytes bytes) {
    if (bytes.empty()) return {};
    charge(12 + bytes.size() / 4);
    return kept_.emplace_front(std::move(bytes));
  }

 private:
  std::forward_list<Bytes> kept_;
};

}  // namespace starling::redis
