#pragma once

#include "protocol/results/field.hpp"

/// Errors, and the results about plain keys and items.
namespace starling::protocol::results {

/// A kind of key.
struct KeyKind : Word {
  static constexpr std::array words{"plain", "atomic"};
};

/// The bytes of a value, or a `LargeValue` in their place.
struct Value {};

/// One thing that was done for a request.
struct TraceStep : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("after_us", Microseconds, always, "0.2.0", from.after, to.after,
          "The time since the asked node got the request");
    FIELD("node", IdOrNone, always, "0.2.0", from.node, to.node, "The node that did it");
    FIELD("what", Text, always, "0.2.0", from.what, to.what, "What it did");
  }
};

/// An error map.
struct Error : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("code", Number, always, "0.1.0", from.code, unused, "The error's number");
    FIELD("name", Text, always, "0.1.0", from.name, to.name, "The error's name");
    FIELD("message", Text, always, "0.1.0", from.message, to.message, "An explanation for people");
    FIELD("retryable", Flag, always, "0.1.0", from.retryable, unused,
          "Nothing happened, and a later attempt may succeed");
    FIELD("acked", Array<Id>, always, "0.1.0", from.acked, to.acked,
          "With `IN_DOUBT`: the nodes that are known to have the write");
    FIELD("retry_after_ms", Duration, unless_empty, "0.6.0", from.retry_after_ms, to.retry_after_ms,
          "With `OVERLOADED`: how long to wait before the next attempt");
    RPC_FIELD("trace", Array<TraceStep>, unless_empty, "0.2.0", from.trace, unused,
              "With the option `trace`: the request's steps");
  }
};

/// The write that made a value.
struct Origin : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("writer", IdOrNone, always, "0.2.0", from.dot.actor, to.writer, "The id under which a replica wrote it");
    FIELD("write", Number, always, "0.2.0", from.dot.n, to.write, "Its number among the writes of that id");
    FIELD("written_ms", Time, always, "0.2.0", from.written_ms, to.written,
          "By the clock of the node that took the write");
  }
};

/// A value that is too large for one response.
struct LargeValue : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("size", Number, always, "0.2.0", from.size, to.size, "Its size in bytes");
    RPC_FIELD("read", Opaque, always, "0.2.0", from.handle, to.handle, "The handle for `kv.read`");
    HTTP_FIELD("path", Text, always, "0.2.0", from.handle, unused, "The path that serves its bytes");
    RPC_FIELD("content_type", Bytes, unless_empty, "0.3.0", from.content_type, to.content_type, "Its content type");
    HTTP_FIELD("type", Bytes, unless_empty, "0.2.0", from.content_type, unused, "Its content type");
    RPC_FIELD("ttl_ms", Duration, unless_empty, "0.4.0", from.ttl_ms, to.ttl, "In a listing: the time left");
    RPC_FIELD("expires_ms", Time, if_set, "0.4.0", from.expires_ms, to.expires_ms, "With `ttl_ms`: the deadline");
  }
};

/// The values of a key or an item.
struct Read : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("other_kind", KeyKind, unless_empty, "0.5.0", from.other_kind, to.other_kind,
          "The key is absent, but a key of this kind has its name");
    RPC_FIELD("found", Flag, always, "0.1.0", !from.reply.values.empty(), unused, "There is a value");
    FIELD("item_version", Number, if_set, "0.6.0", from.reply.version, to.version,
          "Only for an atomic item: its version, or 0 if it is absent");
    FIELD("values", Array<Value>, always, "0.1.0", from.values, to.values, "One value, or siblings");
    FIELD("context", Opaque, always, "0.1.0", from.reply.context, to.context,
          "A write with this context replaces these values");
    FIELD("content_types", Array<Bytes>, if_set, "0.3.0", from.content_types, to.content_types,
          "The type of each value. Absent if none has one");
    FIELD("ttls_ms", Array<OrNil<Duration>>, unless_empty, "0.4.0", from.reply.ttls_ms, to.ttls,
          "The time left for each value, or nil for never. Absent if none expires");
    FIELD("ttl_ms", Duration, unless_empty, "0.4.0", from.ttl_ms, to.ttl,
          "The time until the whole key is gone, if all its values expire");
    FIELD("origins", Array<Origin>, if_set, "0.2.0", from.origins, to.origins,
          "With the option `trace`: the write that made each value");
    FIELD("trace", Array<TraceStep>, unless_empty, "0.2.0", from.reply.trace, to.trace,
          "With the option `trace`: the request's steps");
  }
};

/// A put or delete that is done.
struct Written : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("other_kind", KeyKind, unless_empty, "0.5.0", from.other_kind, to.other_kind,
          "A delete found no key, but a key of this kind has its name");
    RPC_FIELD("item_version", Number, if_set, "0.6.0", from.reply.version, unused,
              "Only for an atomic item: its version, or 0 if it is absent");
    FIELD("siblings", Number, always, "0.1.0", from.reply.siblings, to.siblings,
          "The number of values that the key has now");
    HTTP_FIELD("item_version", Number, if_set, "0.6.0", from.reply.version, unused,
               "Only for an atomic item: its version, or 0 if it is absent");
    FIELD("context", Opaque, unless_empty, "0.1.0", from.reply.context, to.context,
          "For the next write. Absent if the writer has not seen all the values");
    RPC_FIELD("trace", Array<TraceStep>, unless_empty, "0.2.0", from.reply.trace, to.trace,
              "With the option `trace`: the request's steps");
    FIELD("stand_ins", Array<Id>, unless_empty, "0.1.0", from.reply.stand_ins, to.stand_ins,
          "The fallback nodes that keep a sloppy write");
    HTTP_FIELD("warning", Text, unless_empty, "0.6.0", from.warning, unused,
               "Says that the condition on a plain key or item was not checked atomically");
  }
};

/// The result of changing when a key expires.
struct Touched : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("other_kind", KeyKind, unless_empty, "0.5.0", from.other_kind, unused,
          "The key is absent, but a key of this kind has its name");
    FIELD("found", Flag, always, "0.4.0", from.reply.siblings > 0, to, "The key exists");
  }
};

/// A plain key or an item in a listing.
struct ListedKey : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    RPC_FIELD("bucket", Bytes, if_set, "0.2.0", from.bucket, to.bucket, "Only in a listing of all buckets");
    FIELD("collection", Bytes, unless_empty, "0.5.0", from.item.collection, to.collection, "Only in a scan of items");
    FIELD("key", Bytes, always, "0.1.0", from.key, to.key,
          "The key, an item's sort key, or the name of a listed collection");
    FIELD("deleted", Flag, unless_empty, "0.5.0", from.item.deleted, to.deleted,
          "In a watch: the item was deleted or has expired");
    FIELD("item_version", Number, unless_empty, "0.6.0", from.version, to.version,
          "With `context`: the version of an atomic item");
    FIELD("values", Array<Value>, if_set, "0.1.0", from.values, to.values,
          "Absent with `keys_only`. Only HTTP has the large values among them");
    FIELD("context", Opaque, if_set, "0.1.0", from.context, to.context,
          "Absent with `keys_only`, unless `versions` is set");
    FIELD("content_types", Array<Bytes>, if_set, "0.3.0", from.content_types, to.content_types,
          "The type of each of `values`. Absent if no value of the key has one");
    FIELD("ttls_ms", Array<OrNil<Duration>>, if_set, "0.4.0", from.ttls_ms, to.ttls,
          "The time left for each of `values`, or nil for never. Absent if no value of the key expires");
    RPC_FIELD("expires_ms", Array<OrNil<Time>>, if_set, "0.4.0", from.expires_ms, to.expires_ms,
              "With `ttls_ms`: the deadlines, by the cluster's clock");
    FIELD("ttl_ms", Duration, unless_empty, "0.4.0", from.ttl_ms, to.ttl,
          "The time until the whole key is gone, if all its values expire");
    RPC_FIELD("large", Array<LargeValue>, unless_empty, "0.2.0", from.large, to.large, "The key's large values");
  }
};

/// A page of plain keys or items.
struct Page : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("other_kind", KeyKind, unless_empty, "0.5.0", from.other_kind, unused,
          "The bucket has no such keys, but it has keys of this kind");
    HTTP_FIELD("bucket", Bytes, if_set, "0.2.0", from.bucket, unused, "The bucket, if the query names one");
    FIELD("items", Array<ListedKey>, always, "0.1.0", from.items, to.items, "The keys or items");
    RPC_FIELD("cursor", Opaque, always, "0.1.0", from.reply.cursor, to.cursor,
              "For the next page; empty after the last");
    HTTP_FIELD("after", Opaque, always, "0.2.0", from.reply.cursor, unused, "For the next page; empty after the last");
  }
};

/// The changes that a watch has found.
struct ItemChanges : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    HTTP_FIELD("bucket", Bytes, if_set, "0.5.0", from.bucket, unused, "The bucket, if the query names one");
    FIELD("items", Array<ListedKey>, always, "0.5.0", from.items, to.items, "The present state of each changed item");
    FIELD("position", Opaque, always, "0.5.0", from.reply.cursor, to.position, "For the next watch");
    FIELD("more", Flag, unless_empty, "0.5.0", from.reply.more, to.more, "Further changes are waiting");
    HTTP_FIELD("caught_up", Flag, unless_empty, "0.6.0", !from.reply.more, unused, "No further changes are waiting");
  }
};

/// The number of items in a part of a range.
struct ItemCount : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("count", Number, always, "0.5.0", from.count, to.items, "The items of this part");
    RPC_FIELD("cursor", Opaque, always, "0.5.0", from.cursor, to.next, "For the next part; empty after the last");
    HTTP_FIELD("after", Opaque, always, "0.5.0", from.cursor, unused, "For the next part; empty after the last");
  }
};

/// The deletion of a part of a range.
struct ItemsDeleted : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("deleted", Number, always, "0.5.0", from.count, to.items, "The items of this part");
    RPC_FIELD("cursor", Opaque, always, "0.5.0", from.cursor, to.next, "For the next part; empty after the last");
    HTTP_FIELD("after", Opaque, always, "0.5.0", from.cursor, unused, "For the next part; empty after the last");
  }
};

}  // namespace starling::protocol::results
