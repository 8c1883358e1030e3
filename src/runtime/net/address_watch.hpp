#pragma once

#include <functional>

#include "runtime/config/advertised.hpp"
#include "runtime/net/host_names.hpp"

namespace starling::runtime {

/// Resolves the node's own host names again while it runs.
class AddressWatch {
 public:
  /// Receives the endpoints after an announced address has changed, or once the error of follow_endpoints().
  using Moved = std::function<void(const Result<Endpoints>&)>;

  AddressWatch(Loop& loop, const Settings& settings, Endpoints current, Moved moved);

 private:
  void on_answer(const os::Answer& answer);

  const Settings& settings_;
  Endpoints current_;
  Moved moved_;
  std::vector<std::string> watched_;
  Hosts hosts_;
  HostNames names_;
  Handle<uv_timer_t> timer_;
};

}  // namespace starling::runtime
