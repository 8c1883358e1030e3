#pragma once

#include <optional>

#include "base/time.hpp"
#include "format/key.hpp"
#include "wire/atomic_operation.hpp"

/// Requests about atomic keys (part of port/client.hpp).
namespace starling::port {

/// Two fields of the reply to an earlier run of the same query.
struct EarlierRead {
  std::uint64_t digest{};  ///< 0: there is none
  std::uint64_t expires{};
};

/// Runs one linearizable operation. A failure other than `in_doubt` means that this attempt had no effect.
struct AtomicRequest {
  ring::Key key;  ///< from ring::Key::make_atomic()
  wire::AtomicOperation operation{};
  std::optional<Duration> timeout{};
  /// get: waits until the key has another version than this. At the timeout the reply is the unchanged state.
  std::optional<std::uint64_t> watched_version{};
  /// query: if the key is unchanged since, the reply may have nothing but the same digest.
  EarlierRead earlier{};
};

using AtomicReply = wire::AtomicResult;

}  // namespace starling::port
