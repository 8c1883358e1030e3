#pragma once

#include <functional>
#include <map>
#include <vector>

#include "sim/check/atomic_history.hpp"
#include "sim/world/connection.hpp"
#include "sim/world/world.hpp"

namespace starling::sim {

/// A scan of all atomic keys.
struct AtomicListing {
  Instant began;
  Instant ended;
  std::map<std::size_t, AtomicAnswer> items{};  ///< by key
  bool partial{};                               ///< a page of a watch, which says nothing of the other keys

  /// Returns what it says of one key.
  AtomicOp read_of(std::size_t key) const {
    return {.key = key,
            .attempts = {{any_host, began, ended, Outcome::done}},
            .answer = items.contains(key) ? items.at(key) : AtomicAnswer{.found = false},
            .listed = true};
  }
};

/// Sends operations on atomic keys to gateways, and records the answers.
class AtomicClients {
 public:
  /// The clients from `first_redis_client` on send Redis commands, which need the bucket `redis_bucket`.
  AtomicClients(World& world, BytesView bucket, std::size_t first_redis_client)
      : world_(world), bucket_(bucket), first_redis_client_(first_redis_client) {}

  /// Atomic keys have the names of the plain ones, whose key space they must not touch.
  ring::Key key_numbered(std::size_t key) const;
  /// Makes the keys the items of a collection, if the cluster takes the declaration. Call it first.
  void use_items();
  bool uses_items() const { return range_.has_value(); }
  bool uses_redis(std::size_t client) const { return client >= first_redis_client_; }

  /// Records an operation. The caller must attempt it at once.
  OpId record(AtomicOp op);
  /// Sends the operation, always under the same request id, and calls `then` when the attempt is over.
  /// A request may still apply after its client has hung up.
  void attempt(OpId id, HostIndex host, Duration hang_up, std::function<void()> then = {});
  /// Stops waiting for the last attempt, if it is under way. Its `then` is not called.
  void hang_up(OpId id);
  /// Lists all atomic keys in small pages. Records the listing if it succeeds.
  void list(std::size_t client, HostIndex host, bool keys_only);
  /// Applies the next page of a watch of the items to a copy, and calls `then` whatever the outcome.
  void watch(HostIndex host, std::function<void()> then);
  /// Returns whether the copy has the versions that a listing shows.
  bool copy_equals(const AtomicListing& listing) const;

  const AtomicHistory& history() const { return history_; }
  const std::vector<AtomicListing>& listings() const { return listings_; }

 private:
  gateway::Operation request_of(OpId id) const;

  World& world_;
  Bytes bucket_;
  std::size_t first_redis_client_;
  AtomicHistory history_;
  std::vector<AtomicListing> listings_;
  std::optional<ring::ItemRange> range_;
  Bytes position_;
  std::map<std::size_t, std::uint64_t> copy_;  ///< versions by key
};

}  // namespace starling::sim
