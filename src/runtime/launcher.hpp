#pragma once

#include "runtime/config/reload.hpp"
#include "runtime/machine/layout.hpp"

namespace starling::runtime {

/// Runs each node of the layout in a child process, until all have left the cluster or the process is asked to stop.
/// Restarts nodes that crash or freeze, passes signals on, and reports to the service manager for all of them.
/// Fails if a node cannot start, or does not stop cleanly.
Result<> launch_nodes(const Settings& settings, const Layout& layout, const ReadSettings& again);

}  // namespace starling::runtime
