#pragma once

#include "base/error.hpp"
#include "causal/baselines.hpp"
#include "storage/engine.hpp"

namespace starling::storage {

/// Skips damaged records. Peers replace an update of which both are damaged.
Result<causal::Baselines> load_baselines(Engine& engine);

}  // namespace starling::storage
