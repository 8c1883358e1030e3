#pragma once

#include <cstdint>
#include <functional>

#include "base/error.hpp"
#include "storage/engine.hpp"

namespace starling::storage {

struct Copied {
  std::uint64_t rows{};
  std::uint64_t hints{};
};

/// Receives the number of rows copied or verified so far, after each batch.
using CopyProgress = std::function<void(std::uint64_t rows)>;

/// Returns whether `to` is empty or holds a full or partial copy of the current contents of `from`.
Result<bool> can_be_copied_to(Engine& from, Engine& to);

/// Copies and verifies everything, resuming after any interruption, including power loss. `to` gets its identity last,
/// so that no node can boot from a partial copy. `from` is only read; if it is damaged the result is `storage_failed`.
Result<Copied> copy_engine(Engine& from, Engine& to, const CopyProgress& progress);

}  // namespace starling::storage
