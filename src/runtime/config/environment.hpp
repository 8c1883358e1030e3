#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/error.hpp"
#include "runtime/config/settings.hpp"

namespace starling::runtime {

using Variables = std::map<std::string, std::string>;

/// Returns this process's environment variables that begin with KVNODE_.
Variables setting_variables();
/// Applies variables such as KVNODE_LISTEN_CLIENT. Fails on an invalid value.
Result<> read_variables(Settings& settings, const Variables& variables);
/// Returns a warning for each variable that is no setting. It is no error, because a start script may own it, and
/// Kubernetes injects such variables for a service named kvnode.
std::vector<std::string> variable_warnings(const Variables& variables);

}  // namespace starling::runtime
