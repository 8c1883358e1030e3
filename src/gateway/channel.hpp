#pragma once

#include <cstdint>

#include "gateway/tasks/scheduler.hpp"

/// Serves clients, without sockets. Each folder includes only those on the lines below it.
///
///     msgpack/ http/ text/ redis/   the protocols: bytes to operations, and results to bytes
///     handlers/                     decodes each method's parameters, and encodes its result
///     results/                      the encodings that methods share
///     this folder                   the entry point, and the choice of a task for each operation
///     large/ compat/                the tasks of large values, and those for older clients and members
///     tasks/                        runs an operation as core requests
///     guard/                        login, permissions and the audit log
///     state/                        the users, limits and memory budget that a node's connections share
///     operation/                    operations and their results, as plain values
namespace starling::gateway {

/// The entry point of the gateway, for one caller. Knows no method, and does no I/O.
class Channel : public Scheduler {
 public:
  Channel(Gateway& gateway, Caller caller, Receiver& receiver, const ChannelLimits& limits = {})
      : Scheduler(gateway, caller, receiver, limits) {}

  /// Authorises an operation, admits it against the node's budget, and runs it. The receiver gets the result.
  void submit(Operation&& operation, std::uint64_t tag = 0);
};

}  // namespace starling::gateway
