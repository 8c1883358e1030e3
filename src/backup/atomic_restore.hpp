#pragma once

#include <functional>

#include "backup/core/fate.hpp"
#include "backup/environment.hpp"
#include "starling/atomic.hpp"

namespace starling::backup {

/// When a saved value replaces another value of an atomic key.
enum class Overwrite : std::uint8_t {
  never,
  if_older,  ///< only versions of one cluster are comparable
  always,
};

/// Restores an atomic key by compare-and-set. Whatever its fate, the key's later versions exceed the saved one. Calls
/// `done` on the client's thread. If the cluster refuses the receipts, calls `receipts_refused` there and writes the
/// key without them.
void restore_atomic(const Environment& environment, Overwrite overwrite, api::AtomicItem saved,
                    std::function<void(api::Result<Fate>)> done, std::function<void()> receipts_refused = {});

}  // namespace starling::backup
