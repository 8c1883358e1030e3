#pragma once

#include <cstdint>

#include "base/time.hpp"
#include "common/load/histogram.hpp"
#include "common/load/tally.hpp"

namespace starling::bench {

/// Says on standard error how each stretch of a run went, while the run goes on: what happens to a cluster shows there.
class Stretches {
 public:
  /// A length of zero: says nothing. `json`: an object a line, with all response times in it, to be added up.
  Stretches(Duration length, bool json) : length_(length), json_(json) {}

  void begin(Instant now);
  void add(bool read, Duration response) { (read ? reads_ : writes_).add(response); }
  void on_tick(Instant now, const Tally& tally);

 private:
  void tell(Duration passed, std::uint64_t failed) const;
  void tell_json(Duration passed, std::uint64_t failed) const;

  Duration length_;
  bool json_;
  Instant begun_;
  Instant ends_;
  std::uint64_t failed_before_{};
  Histogram reads_, writes_;
};

}  // namespace starling::bench
