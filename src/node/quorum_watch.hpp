#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "port/outbox.hpp"
#include "port/peers.hpp"

namespace starling::node {

/// The partitions without a reachable majority.
struct LostQuorums {
  std::uint32_t partitions{};
  std::vector<NodeId> missing;  ///< their unreachable replicas, sorted
};
LostQuorums lost_quorums(const ring::Ring& ring, const port::Peers& peers);

/// Logs the loss and the return of quorums.
class QuorumWatch {
 public:
  using NameOf = std::function<std::string(NodeId)>;

  /// Checks the quorums. Ignores a loss seen in only one poll, which is usually a reconnect.
  void poll(const ring::Ring& ring, const port::Peers& peers, const NameOf& name_of, port::Outbox& out);

 private:
  std::uint32_t told_{};  ///< partitions last reported
  bool was_lost_{};       ///< at the last poll
};

}  // namespace starling::node
