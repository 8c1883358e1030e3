#pragma once

#include <cstdint>
#include <memory>

#include "sites/homes/saved_position.hpp"
#include "sites/runner/runner.hpp"

/// A copy replaces whatever the key holds. After a failover, or if the home has lost writes, that may be an
/// acknowledged write of which no other trace exists. It is then kept for the operator (format/discarded_writes.hpp).
namespace starling::sites::homes {

/// Only a first pass can discard writes: if it follows a loss, or in the buckets that have had a failover.
struct Suspicion {
  bool is_first_pass{};
  HomeLoss loss{};
  std::uint64_t copied_ms{};  ///< this site had all earlier writes of that home
  bool is_deleted{};          ///< the home has a tombstone for the key, and does not merely lack it
  std::uint64_t swept_max{};  ///< bounds the versions of the keys that this site has deleted and swept
};

/// Reads the key of a first pass's copy, and keeps its state if the copy would discard a write. `then` learns whether
/// it has.
void keep_if_discarded(Runner& runner, std::shared_ptr<const port::AtomicRequest> copy, Suspicion suspicion,
                       Callback<bool> then);

void log_discarded(Runner& runner, std::uint64_t writes);

/// Finds out whether any kept write is left.
void find_discarded(Runner& runner, Callback<bool> then);

}  // namespace starling::sites::homes
