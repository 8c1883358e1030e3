#pragma once

#include "gateway/redis/job.hpp"

namespace starling::gateway::redis {

// Scripts are atomic keys of the bucket "redis-scripts", named by their SHA-1, so that every node can run them.

/// SCRIPT.
StartJob manage_scripts;
/// Returns a job that brings a script into the node's cache. Its reply is empty, or an error such as NOSCRIPT.
std::unique_ptr<Job> fetch_script(Connection& connection, BytesView name);
/// Makes the script of an EVAL known: at once to this node, and soon to the others.
void remember_script(Connection& connection, BytesView source);

}  // namespace starling::gateway::redis
