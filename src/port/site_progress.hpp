#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "ring/ring.hpp"
#include "wire/site_messages.hpp"

namespace starling::port {

/// What a replica has heard of the progress of its cluster's consumers and links. It is kept only in memory, and
/// garbage waits for whatever is unknown.
class SiteProgress {
 public:
  void confirm(const std::string& consumer, wire::Confirmation confirmation, std::uint64_t now_ms);
  /// Records that this site has all writes that were done at `source` by `time_ms`.
  void deliver(ClusterId source, PartitionId partition, std::uint64_t time_ms);
  /// Forgets the consumers, links and partitions that `self` no longer has.
  void on_ring(const ring::Ring& ring, NodeId self);

  /// Returns the consumer's last confirmation, or null.
  const wire::Confirmation* confirmation(const std::string& consumer, PartitionId partition) const;
  /// Returns the time of deliver(), or 0.
  std::uint64_t delivered_ms(ClusterId source, PartitionId partition) const;

  /// Returns the confirmed dots of each consumer that is not suspended. An unknown one has confirmed none.
  std::vector<causal::Seen> witnesses(const ring::Ring& ring, PartitionId partition) const;
  /// Returns the time up to which every link that is not suspended has delivered, or UINT64_MAX without such links.
  std::uint64_t delivered_by_all_ms(const ring::Ring& ring, PartitionId partition) const;

 private:
  /// A site confirms the dots of atomic writes before it has copied them. It has done so once it has delivered past the
  /// time of that confirmation.
  struct Confirmed {
    wire::Confirmation last{};
    causal::Seen copied{};
    causal::Seen copying{};
    std::uint64_t copying_since_ms{};
  };

  std::map<std::pair<std::string, PartitionId>, Confirmed> confirmations_;
  std::map<std::pair<ClusterId, PartitionId>, std::uint64_t> delivered_ms_;
};

}  // namespace starling::port
