#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "health/judge/quorums.hpp"
#include "port/outbox.hpp"
#include "port/peers.hpp"

namespace starling::health {

/// Logs the loss and the return of quorums.
class QuorumWatch {
 public:
  using NameOf = std::function<std::string(NodeId)>;

  /// Checks the quorums. Ignores a loss seen in only one poll, which is usually a reconnect.
  void poll(const ring::Ring& ring, const Impairments& impairments, const NameOf& name_of, port::Outbox& out);
  /// Returns whether most partitions have lacked a quorum for some seconds.
  bool has_lost_most() const { return polls_without_most_ >= 3; }

 private:
  std::uint32_t told_{};  ///< partitions last reported
  bool was_lost_{};       ///< at the last poll
  std::uint64_t polls_without_most_{};
};

}  // namespace starling::health
