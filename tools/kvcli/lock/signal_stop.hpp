#pragma once

#include <csignal>
#include <stop_token>
#include <thread>

namespace starling::cli {

/// Postpones the signals that would end the process until this object's end, and requests a stop when one arrives.
/// Other threads must block signals.
class SignalStop {
 public:
  explicit SignalStop(std::stop_source stop);
  ~SignalStop();
  SignalStop(const SignalStop&) = delete;
  SignalStop& operator=(const SignalStop&) = delete;

  /// Leaves the signals blocked and pending from now on, for the caller to take.
  void stop_listening();
  const sigset_t& mask_before() const { return mask_before_; }

 private:
  sigset_t mask_before_{};
  std::thread listener_;
};

}  // namespace starling::cli
