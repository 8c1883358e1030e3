#pragma once

#include "base/time.hpp"

namespace starling::bench {

/// Wakes an open loop when its requests are due. The time-out of a poll would do that up to a millisecond late, and a
/// response time counts from when its request was due.
class Metronome {
 public:
  /// Throws std::system_error where the process has no file descriptors left.
  Metronome();
  ~Metronome();
  Metronome(const Metronome&) = delete;
  Metronome& operator=(const Metronome&) = delete;

  /// A beat for each request, and 10,000 a second at most.
  static Duration period_for(double rate);

  /// `rate`: requests a second, from now on.
  void start(double rate);
  /// Readable from a beat until take_beats().
  int descriptor() const { return descriptor_; }
  void take_beats();

 private:
  int descriptor_;
};

}  // namespace starling::bench
