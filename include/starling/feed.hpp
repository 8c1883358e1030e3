#pragma once

#include <chrono>
#include <cstdint>
#include <iterator>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "starling/bindings.hpp"
#include "starling/watch.hpp"

/// The change feed: the keys and items of a whole cluster, and then each change. docs/develop/feed.md is the guide.
namespace starling::api {

struct FeedOptions {
  std::string position{};  ///< of an earlier batch; empty: begin with the keys that exist
  bool from_now{};         ///< without a position: skip the keys that exist. The first batch then comes at once
  std::optional<std::string> bucket{};   ///< unset: all buckets
  std::string consumer{};                ///< from `kvcli feed add`: the cluster keeps the deletes after its position
  std::optional<std::uint64_t> limit{};  ///< the most changes of one batch; it never has more than 1,000
  bool keys_only{};                      ///< omit the values
  std::chrono::milliseconds timeout{};   ///< how long one request waits: 30 s by default, and at most a minute
  std::stop_token stop{};                ///< ends the feed
  std::uint32_t worker{};                ///< which of the `workers` this reader is, counting from 0
  std::uint32_t workers{};               ///< if set, so many readers share the partitions, each with its own position

  using Bindings =
      BoundMembers<&FeedOptions::position, &FeedOptions::from_now, &FeedOptions::bucket, &FeedOptions::consumer,
                   &FeedOptions::limit, &FeedOptions::keys_only, &FeedOptions::timeout, &FeedOptions::stop>;
};

/// The present state of a changed key or item. Its first four members together identify it.
struct FeedChange {
  std::string bucket{};
  std::string collection{};  ///< empty unless it is an item
  std::string key{};         ///< or the item's sort key
  bool atomic{};
  bool deleted{};                   ///< or expired
  std::vector<AnyValue> values{};   ///< one value, or siblings; Client::read() fetches a large one
  std::string context{};            ///< empty for an atomic key
  std::uint64_t version{};          ///< of an atomic key or item
  AtomicType type{};                ///< of an atomic key
  std::chrono::milliseconds ttl{};  ///< as in a Reading
  bool expired{};                   ///< with `deleted`, where the cluster still knows that its time to live has ended

  using Bindings = BoundMembers<&FeedChange::bucket, &FeedChange::collection, &FeedChange::key, &FeedChange::atomic,
                                &FeedChange::deleted, &FeedChange::values, &FeedChange::context, &FeedChange::version,
                                &FeedChange::type, &FeedChange::ttl>;
};

/// Some changes, or none. A key may be delivered again, and its intermediate values may be skipped.
struct FeedBatch {
  std::vector<FeedChange> changes{};
  std::string position{};  ///< opaque bytes; save them after handling `changes`, and before reading on
  bool more{};             ///< if false, the batches so far have every write that was done before this request

  using Bindings = BoundMembers<&FeedBatch::changes, &FeedBatch::position, &FeedBatch::more>;
};

/// The successive batches of the feed. Use it from one thread at a time. The client must outlive it.
///
///     for (const auto& batch : Feed(*client, {.position = load(), .consumer = "search"})) {
///       if (!batch) return batch.error();
///       for (const FeedChange& change : batch->changes) index(change);
///       save(batch->position);
///     }
///
/// After `position_expired`, discard what the feed has delivered, and start another without a position.
class Feed {
 public:
  explicit Feed(Client& client, FeedOptions options = {}) : impl_(client.impl_.get()), options_(std::move(options)) {}

  /// Returns the next batch once there are changes, or an empty one by the timeout. In an outage the call fails one
  /// ClientOptions::timeout after that, and can be repeated.
  Result<FeedBatch> poll();
  /// Like poll(), but waits through outages of any length. Fails with `timed_out` once stopped.
  Result<FeedBatch> next();
  /// Replaces these two options for the following requests.
  void set_bounds(std::optional<std::uint64_t> limit, std::chrono::milliseconds timeout) {
    options_.limit = limit;
    options_.timeout = timeout;
  }

  using Iterator = of_client::WatchIterator<Feed, FeedBatch>;
  Iterator begin() { return Iterator(*this); }
  static std::default_sentinel_t end() { return {}; }

 private:
  Client::Impl* impl_;
  FeedOptions options_;
  std::string token_;  ///< of the last batch
};

}  // namespace starling::api
