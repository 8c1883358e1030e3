#pragma once

#include "base/error.hpp"
#include "runtime/config/reload.hpp"

namespace starling::runtime {

/// Fails unless the keys and certificates that the settings name can be used.
Result<> check_credentials(const Settings& settings);

/// Runs a node until it is asked to stop. The error, if any, is a sentence for the operator: why
/// it could not start, or why it must not go on. `again`: for the operator who has changed the settings meanwhile.
Result<> serve(const Settings& settings, const ReadSettings& again);

}  // namespace starling::runtime
