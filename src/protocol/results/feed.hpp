#pragma once

#include "protocol/results/atomic.hpp"

/// The result of the change feed.
namespace starling::protocol::results {

/// The present state of a changed key or item. Its `bucket`, `collection`, `key` and `atomic` together identify it.
struct FeedChange : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("bucket", Bytes, always, "0.6.0", from.state.key.bucket(), to.bucket, "The bucket");
    FIELD("collection", Bytes, unless_empty, "0.6.0", from.state.key.collection(), to.collection, "Only for an item");
    FIELD("key", Bytes, always, "0.6.0", from.state.key.key(), to.key, "The key, or an item's sort key");
    FIELD("atomic", Flag, unless_empty, "0.6.0", from.atomic, to.atomic, "It is an atomic key or item");
    FIELD("deleted", Flag, unless_empty, "0.6.0", from.state.deleted, to.deleted, "It was deleted or has expired");
    FIELD("expired", Flag, unless_empty, "0.7.0", from.state.expired, to.expired,
          "With `deleted`: its time to live has ended. Absent where the cluster no longer knows that");
    FIELD("values", Array<Value>, always, "0.6.0", from, to.values,
          "One value, or siblings. Empty if it is deleted, and with `keys_only`");
    FIELD("context", Opaque, always, "0.6.0", from.state.context, to.context,
          "A write with this context replaces these values. Empty for an atomic key");
    FIELD("version", Number, unless_empty, "0.6.0", from.state.version, to.version,
          "Of an atomic key or item that exists");
    FIELD("type", AtomicType, unless_empty, "0.6.0", from.state.type, to.type, "Only for a Redis collection");
    FIELD("content_types", Array<Bytes>, if_set, "0.6.0", from.content_types, to.content_types,
          "The type of each value. Absent if none has one");
    FIELD("ttls_ms", Array<OrNil<Duration>>, unless_empty, "0.6.0", from.state.ttls_ms, to.ttls,
          "The time left for each value, or nil for never. Absent if none expires");
    FIELD("ttl_ms", Duration, unless_empty, "0.6.0", from.ttl_ms, to.ttl,
          "The time until the whole key is gone, if all its values expire");
  }
};

/// The next changes of the feed.
struct FeedBatch : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("changes", Array<FeedChange>, always, "0.6.0", from.changes, to.changes,
          "In no order. A key appears at most once");
    FIELD("position", Opaque, always, "0.6.0", from.reply.position, to.position, "For the next request");
    FIELD("more", Flag, always, "0.6.0", from.reply.more, to.more, "Further changes may be waiting");
    FIELD("token", Opaque, unless_empty, "0.7.0", from.reply.token, to.token,
          "Can stand for the position in the next request to this node. Never store it");
    FIELD("appends", Flag, unless_empty, "0.7.0", from.reply.appends, to.appends,
          "Only after a request with a token: `position` is to be appended to the previous one");
  }
};

}  // namespace starling::protocol::results
