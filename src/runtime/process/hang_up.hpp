#pragma once

#include <functional>

#include "runtime/loop/handle.hpp"
#include "runtime/loop/loop.hpp"

namespace starling::runtime {

/// Installs the handler for SIGHUP, which means a reload or a closed terminal. A signal that arrives while no HangUp
/// exists is kept for the next one.
void install_sighup_handler();
/// Returns whether the signal has arrived since the last call.
bool take_hang_up();

class HangUp {
 public:
  HangUp(Loop& loop, std::function<void()> heard);
  ~HangUp();
  HangUp(const HangUp&) = delete;
  HangUp& operator=(const HangUp&) = delete;

 private:
  void poll();

  std::function<void()> heard_;
  Handle<uv_async_t> waker_;
};

}  // namespace starling::runtime
