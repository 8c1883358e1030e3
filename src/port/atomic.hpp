#pragma once

#include <optional>

#include "base/time.hpp"
#include "ring/key.hpp"
#include "wire/atomic_operation.hpp"

/// Requests about atomic keys (part of port/client.hpp).
namespace starling::port {

/// Runs one linearizable operation. A failure other than `in_doubt` means that this attempt had no effect.
struct AtomicRequest {
  ring::Key key;  ///< from ring::Key::make_atomic()
  wire::AtomicOperation operation{};
  std::optional<Duration> timeout{};
};

using AtomicReply = wire::AtomicResult;

}  // namespace starling::port
