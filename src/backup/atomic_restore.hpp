#pragma once

#include <functional>

#include "backup/environment.hpp"
#include "starling/atomic.hpp"

namespace starling::backup {

/// When a saved value replaces another value of an atomic key.
enum class Overwrite : std::uint8_t {
  never,
  if_older,  ///< only versions of one cluster are comparable
  always,
};

enum class AtomicFate : std::uint8_t {
  written,
  unchanged,
  kept,  ///< the key has another value
  expired,
};

/// Restores an atomic key by compare-and-set. Whatever its fate, the key's later versions exceed the saved one. Calls
/// `done` on the client's thread.
void restore_atomic(const Environment& environment, Overwrite overwrite, api::AtomicItem saved,
                    std::function<void(api::Result<AtomicFate>)> done);

}  // namespace starling::backup
