#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "sites/homes/source.hpp"
#include "sites/runner/runner.hpp"

namespace starling::sites::homes {

/// A move without loss: the home stops, the copies catch up, and the home names its successor. Both changes are
/// conditional and made at the old home, so of two competing moves, or a move and its cancellation, only one succeeds.
///
/// Before the home stops, the copies are compared with it, and repaired if they differ.
struct Handover {
  Source home;
  std::vector<Bytes> buckets;  ///< empty: all
  Duration timeout{};
  bool ignores_skew{};
  /// Runs once the copies are complete, and before the home stops. Its error ends the move.
  std::function<void(Callback<void>)> check_copies{};
};

struct HandedOver {
  ring::Homes homes;        ///< that this site may adopt
  bool is_sample{};         ///< there was no time to compare all copies
  std::int64_t skew_ms{};   ///< as in wire::LinkReport
  bool carries_receipts{};  ///< release 0.6.0 does not
};

/// Runs the move. It fails with `invalid` if trying again will not help, and otherwise with the cause alone.
void hand_over(Runner& runner, Handover handover, Callback<HandedOver> then);

/// Asks the pullers, and returns the time and the epoch that the copies of all partitions have reached, their
/// highest version and age, and the greatest skew.
void ask_progress(Runner& runner, ClusterId source, const std::function<void(wire::Copied)>& then);

}  // namespace starling::sites::homes
