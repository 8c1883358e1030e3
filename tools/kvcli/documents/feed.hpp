#pragma once

#include "kvcli/documents/atomic.hpp"
#include "kvcli/documents/keys.hpp"

/// The documents of `feed read`.
namespace starling::cli::documents {

/// Returns the value of a change if it is a Redis collection.
inline std::optional<api::AtomicValue> elements_of(const api::FeedChange& change) {
  if (change.type == api::AtomicType::string || change.values.empty()) return std::nullopt;
  return api::AtomicValue{.value = change.values.front().bytes, .type = change.type};
}

/// A change in the output of `feed read`.
struct FeedLine : Document {
  static void fields(Fields& visit, const api::FeedChange& change) {
    const auto elements = elements_of(change);
    const auto values = std::span(change.values).first(elements ? 0 : change.values.size());
    JSON_FIELD("bucket", Bytes, always, change.bucket, "The bucket");
    JSON_FIELD("collection", Bytes, unless_empty, change.collection, "Only for an item");
    JSON_FIELD("key", Bytes, always, change.key, "The key, or an item's sort key");
    JSON_FIELD("atomic", Flag, unless_empty, change.atomic, "It is an atomic key or item");
    JSON_FIELD("deleted", Flag, unless_empty, change.deleted, "It was deleted or has expired");
    JSON_FIELD("expired", Flag, unless_empty, change.expired,
               "With `deleted`: its time to live has ended. Absent where the cluster no longer knows that");
    JSON_FIELD("values", Array<ShownValue>, always, values,
               "One value, or siblings. Empty with `deleted`, `elements` or `--keys-only`");
    CollectionType::fields(visit, change.type);
    JSON_FIELD("elements", ShownContent, if_set, elements, "The elements of a Redis collection");
    JSON_FIELD("version", Number, unless_empty, change.version, "Of an atomic key or item that exists");
    JSON_FIELD("ttl_ms", Duration, unless_empty, change.ttl, "The time until the whole key is gone");
  }
};

/// The line that follows each batch of `feed read --positions`.
struct FeedPosition : Document {
  static void fields(Fields& visit, std::string_view position) {
    JSON_FIELD("position", Opaque, always, position, "For `--position`, once the lines before it are handled");
  }
};

/// A line of `feed read --markers`.
struct FeedMarker : Document {
  static void fields(Fields& visit, bool restart) {
    JSON_FIELD("restart", Flag, unless_empty, restart, "Discard all earlier changes: the keys that exist follow");
    JSON_FIELD("caught_up", Flag, unless_empty, !restart, "No further changes are waiting");
  }
};

}  // namespace starling::cli::documents
