#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "sim/check/atomic_history.hpp"
#include "sim/connection.hpp"
#include "sim/world.hpp"

namespace starling::sim {

/// Sends operations on atomic keys to gateways, and records the answers.
class AtomicClients {
 public:
  using Listing = std::map<std::size_t, AtomicAnswer>;  ///< by key

  explicit AtomicClients(World& world) : world_(world) {}

  /// Atomic keys have the names of the plain ones, whose key space they must not touch.
  static ring::Key key_numbered(std::size_t key) { return *ring::Key::make_atomic("", History::key_name(key)); }

  /// Records an operation. The caller must attempt it at once.
  OpId record(AtomicOp op);
  /// Sends the operation, always under the same request id, and calls `then` when the attempt is over.
  /// A request may still apply after its client has hung up.
  void attempt(OpId id, HostIndex host, Duration hang_up, std::function<void()> then = {});
  /// Lists all atomic keys in small pages. Passes nothing on failure.
  void list(HostIndex host, bool keys_only, std::function<void(std::optional<Listing>)> then);

  const AtomicHistory& history() const { return history_; }

 private:
  gateway::Operation request_of(OpId id) const;

  World& world_;
  AtomicHistory history_;
};

}  // namespace starling::sim
