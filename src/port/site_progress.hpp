#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "ring/ring.hpp"
#include "storage/healing_commands.hpp"
#include "wire/site_messages.hpp"

namespace starling::port {

/// What a replica has heard of the progress of its cluster's consumers and links. It is kept only in memory, and
/// garbage waits for whatever is unknown.
class SiteProgress {
 public:
  /// Bounds the writes that a closed site may have got from this one, also by way of others. A write is later only if
  /// both parts say so, because its time may come from a wrong clock, and a replica may have missed its dot.
  struct Closing {
    std::uint64_t time_ms{};
    std::map<PartitionId, causal::VersionVector> dots{};  ///< of this node's replicas, from after that time
  };

  /// A consumer that is limited to buckets confirms each of them by itself.
  void confirm(const std::string& consumer, wire::Confirmation confirmation, Instant now, std::uint64_t now_ms,
               const std::optional<Bytes>& bucket = {});
  /// Records that this site has all writes that were done at `source` by `time_ms`, and so those of `upstream`.
  void deliver(ClusterId source, PartitionId partition, std::uint64_t time_ms, std::vector<wire::Delivery> upstream);
  void set_neighbours(ClusterId source, wire::Neighbours neighbours);
  /// Notes which sites can get no further writes. Call it about once a second.
  void poll(const ring::Sites& sites, WallTime now);
  /// Returns those of the partitions for which a closing up to `time_ms` has no dots yet.
  std::vector<PartitionId> without_closing_dots(std::vector<PartitionId> partitions, std::uint64_t time_ms) const;
  /// Takes the dots that a replica had after `time_ms`.
  void add_closing_dots(PartitionId partition, const causal::Seen& seen, std::uint64_t time_ms);
  /// Forgets the consumers, links and partitions that `self` no longer has.
  void on_ring(const ring::Ring& ring, NodeId self);

  /// Returns the consumer's last confirmation, or null.
  const wire::Confirmation* confirmation(const std::string& consumer, PartitionId partition) const;
  /// Does the same for any consumer: returns that of the bucket which lags most, or null if one has none.
  const wire::Confirmation* confirmation(const ring::Consumer& consumer, PartitionId partition) const;
  /// Returns the time of deliver(), or 0.
  std::uint64_t delivered_ms(ClusterId source, PartitionId partition) const;
  /// Returns how far the writes of the upstream sites have come, each by its fastest way.
  std::vector<wire::Delivery> deliveries(const ring::Ring& ring, PartitionId partition) const;

  /// Returns the confirmed dots of each consumer that is not suspended. An unknown one has confirmed none.
  std::vector<storage::Reap::Confirmed> witnesses(const ring::Ring& ring, PartitionId partition) const;
  /// Returns when the consumer's last confirmation came, for the bucket in which that is longest ago.
  std::optional<Instant> heard_at(const ring::Consumer& consumer, PartitionId partition) const;
  /// Returns the time up to which the consumer has been in steady contact, and so has told its homes, or 0.
  std::uint64_t contact_ms(const std::string& consumer, PartitionId partition) const;
  /// Returns null unless the site is closed, and the partition's dots are known.
  const Closing* closing(ClusterId site, PartitionId partition) const;
  /// Returns those of this site.
  wire::Neighbours neighbours(const ring::Ring& ring) const;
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
    Instant heard_at{};
    std::uint64_t heard_ms{};
    std::uint64_t heard_since_ms{};  ///< without a long gap
    std::uint64_t contact_ms{};
  };
  struct Delivered {
    std::uint64_t time_ms{};
    std::vector<wire::Delivery> upstream;
  };

  /// Returns null if there is none.
  const Confirmed* find(const std::string& consumer, PartitionId partition,
                        const std::optional<Bytes>& bucket = {}) const;
  /// Returns the entry with the lowest `rank` among the consumer's buckets, or null if one has none.
  const Confirmed* find_lowest(const ring::Consumer& consumer, PartitionId partition, const auto& rank) const;
  bool is_closed(const ring::Sites& sites, ClusterId site) const;

  std::map<std::tuple<PartitionId, std::string, std::optional<Bytes>>, Confirmed, std::less<>> confirmations_;
  std::map<std::pair<ClusterId, PartitionId>, Delivered> delivered_;
  std::map<ClusterId, wire::Neighbours> neighbours_;  ///< by source
  std::map<ClusterId, Closing> closings_;
  std::set<ClusterId> once_suspended_;
};

}  // namespace starling::port
