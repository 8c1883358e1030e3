#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/address.hpp"
#include "names/look_ups.hpp"
#include "runtime/handle.hpp"
#include "runtime/loop.hpp"

namespace starling::runtime {

/// Looks host names up for a loop: the answers come on its thread, and it never waits for one.
class HostNames {
 public:
  HostNames(Loop& loop, std::function<void(const names::Answer&)> on_answer);

  void ask(const std::string& host) { look_ups_.ask(host); }

 private:
  std::function<void(const names::Answer&)> on_answer_;
  Handle<uv_async_t> answered_;
  names::LookUps look_ups_;  ///< ends first, since it wakes the loop
};

/// The IP addresses of an answer, without a port. Those of one cable only are left out.
std::vector<Address> addresses_of(const names::Answer& answer);

}  // namespace starling::runtime
