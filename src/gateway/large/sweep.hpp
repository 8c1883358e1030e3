#pragma once

#include "gateway/tasks/task.hpp"

namespace starling::gateway::large {

/// An upload that is not committed within this time is abandoned.
inline constexpr Duration upload_lifetime = 24h;
/// The time from marking to deleting. By then every commit that has not seen the mark has ended.
inline constexpr Duration sweep_grace = 1h;

/// Deletes the chunks of abandoned uploads and of replaced values, one request at a time, and finishes the task.
///
/// One sweep marks an unreferenced upload, and a later one deletes it. Both read all replicas of the value's key, so
/// nothing is decided while one is down. Concurrent sweeps are safe.
///
/// An `urgent` sweep also deletes a replaced value at once, if its entry is final and a majority agrees that the key
/// has lost it. A `count` changes nothing. Both update Gateway::unreferenced.
void sweep(Task& task, op::Sweep request);

}  // namespace starling::gateway::large
