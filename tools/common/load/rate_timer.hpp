#pragma once

#include "base/time.hpp"

namespace starling::bench {

/// Wakes an open-loop benchmark when a request is due. A poll timeout would be up to 1 ms late, which would count as
/// latency.
class RateTimer {
 public:
  /// Throws std::system_error if the process is out of file descriptors.
  RateTimer();
  ~RateTimer();
  RateTimer(const RateTimer&) = delete;
  RateTimer& operator=(const RateTimer&) = delete;

  /// Returns the period for one tick per request, at most 10,000 a second.
  static Duration period_for(double rate);

  /// Starts ticking for `rate` requests a second.
  void start(double rate);
  /// Returns a descriptor that is readable from a tick until drain().
  int descriptor() const { return descriptor_; }
  void drain();

 private:
  int descriptor_;
};

}  // namespace starling::bench
