#pragma once

#include "base/error.hpp"
#include "runtime/config/reload.hpp"

namespace starling::runtime {

struct Launch;

/// Fails unless the keys and certificates that the settings name can be used.
Result<> check_credentials(const Settings& settings);
/// Also fails if the data directory is secured and the settings are not.
Result<> check_start(const Settings& settings);

/// Runs a node until it is asked to stop. The error, if any, is a sentence for the operator: why
/// it could not start, or why it must not go on. `again`: for the operator who has changed the settings meanwhile.
/// `launch` is null unless the node is one of several.
Result<> serve(const Settings& settings, const ReadSettings& again, const Launch* launch = nullptr);

}  // namespace starling::runtime
