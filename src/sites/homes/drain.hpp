#pragma once

#include <functional>

#include "sites/runner/runner.hpp"

/// A write that is under way when its home stops ends in doubt. So the members first refuse new writes, and finish the
/// others. That is only a courtesy: the stop itself is what makes a move safe.
namespace starling::sites::homes {

/// Acts as atomic::Service::drain().
using Drain = std::function<bool(ring::Homes stopped, const port::View&)>;

/// Calls back once the members have drained the writes that the change would stop, or have had their time.
void drain_writes(Runner& runner, const ring::HomesChange& change, std::function<void()> then);

/// Answers wire::DrainWrites.
void serve_drains(Runner& runner, Drain drain);

}  // namespace starling::sites::homes
