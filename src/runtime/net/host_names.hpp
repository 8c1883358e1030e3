#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/address.hpp"
#include "os/look_ups.hpp"
#include "runtime/loop/handle.hpp"
#include "runtime/loop/loop.hpp"

namespace starling::runtime {

/// Resolves host names asynchronously and delivers the results on the event loop.
class HostNames {
 public:
  HostNames(Loop& loop, std::function<void(const os::Answer&)> on_answer);

  void ask(const std::string& host) { look_ups_.ask(host); }

 private:
  std::function<void(const os::Answer&)> on_answer_;
  Handle<uv_async_t> answered_;
  os::LookUps look_ups_;  ///< destroyed first, since it wakes the loop
};

/// Returns an answer's addresses without ports, omitting link-local ones.
std::vector<Address> addresses_of(const os::Answer& answer);

}  // namespace starling::runtime
