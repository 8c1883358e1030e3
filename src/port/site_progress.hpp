#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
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
  /// Records which sites may pull from `source` at present.
  void set_served(ClusterId source, std::vector<ClusterId> sites);
  /// Notes which sites can get no further writes. Call it about once a second.
  void poll(const ring::Sites& sites, WallTime now);
  /// Forgets the consumers, links and partitions that `self` no longer has.
  void on_ring(const ring::Ring& ring, NodeId self);

  /// Returns the consumer's last confirmation, or null.
  const wire::Confirmation* confirmation(const std::string& consumer, PartitionId partition) const;
  /// Returns the time of deliver(), or 0.
  std::uint64_t delivered_ms(ClusterId source, PartitionId partition) const;

  /// Returns the confirmed dots of each consumer that is not suspended. An unknown one has confirmed none.
  std::vector<causal::Seen> witnesses(const ring::Ring& ring, PartitionId partition) const;
  /// Returns the time of the consumer's last confirmation, or 0.
  std::uint64_t heard_ms(const std::string& consumer, PartitionId partition) const;
  /// Returns the time up to which the consumer has been in steady contact, and so has told its homes, or 0.
  std::uint64_t contact_ms(const std::string& consumer, PartitionId partition) const;
  /// Returns a time since which the site has got no write from this one, also by way of others, or UINT64_MAX.
  std::uint64_t closed_ms(ClusterId site) const;
  /// Returns whether this process has ever seen the consumer suspended.
  bool was_suspended(ClusterId consumer) const { return once_suspended_.contains(consumer); }

 private:
  /// A site confirms the dots of atomic writes before it has copied them. It has done so once it has delivered past the
  /// time of that confirmation.
  struct Confirmed {
    wire::Confirmation last{};
    causal::Seen copied{};
    causal::Seen copying{};
    std::uint64_t copying_since_ms{};
    std::uint64_t heard_ms{};
    std::uint64_t heard_since_ms{};  ///< without a long gap
    std::uint64_t contact_ms{};
  };

  bool is_closed(const ring::Sites& sites, ClusterId site) const;

  std::map<std::pair<std::string, PartitionId>, Confirmed> confirmations_;
  std::map<std::pair<ClusterId, PartitionId>, std::uint64_t> delivered_ms_;
  std::map<ClusterId, std::vector<ClusterId>> served_;
  std::map<ClusterId, std::uint64_t> closed_ms_;
  std::set<ClusterId> once_suspended_;
};

}  // namespace starling::port
