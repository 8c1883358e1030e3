#pragma once

#include "kvcli/documents/document.hpp"

/// The documents about plain keys and items.
namespace starling::cli::documents {

/// The bytes of a value, or `{"size": N}` in place of a large one.
struct ShownValue {};

inline Json json_of(const api::AnyValue& value, ShownValue) {
  return value.is_large() ? Json{{"size", value.size}} : json_bytes(value.bytes);
}

/// Returns the values of a listed key, the large ones last.
inline Json json_of(const api::ScanItem& item, Array<ShownValue>) {
  Json values = Json::array();
  for (const std::string& value : item.values) values.push_back(json_bytes(value));
  for (const api::AnyValue& value : item.large) values.push_back(json_of(value, ShownValue()));
  return values;
}

/// Returns the milliseconds that each value has left, or 0 if it never expires.
inline std::vector<std::int64_t> ttls_of(const api::Holding& read) {
  std::vector<std::int64_t> ttls;
  for (const api::AnyValue& value : read.values) ttls.push_back(value.ttl.count());
  return ttls;
}

inline std::vector<std::int64_t> ttls_of(const api::ScanItem& item) {
  std::vector<std::int64_t> ttls;
  for (const std::chrono::milliseconds ttl : item.ttls) ttls.push_back(ttl.count());
  ttls.resize(item.values.size());
  for (const api::AnyValue& value : item.large) ttls.push_back(value.ttl.count());
  return ttls;
}

/// When a key and its values expire.
struct Expiry : Rows {
  static void fields(Fields& visit, std::chrono::milliseconds ttl, const std::vector<std::int64_t>& ttls) {
    JSON_FIELD("ttl_ms", Duration, unless_empty, ttl, "The time until the whole key is gone, if all its values expire");
    JSON_FIELD("ttls_ms", Array<OrNil<Duration>>, if_set, only_if(std::ranges::any_of(ttls, std::identity()), ttls),
               "The time left for each value, or null for never. Absent if none expires");
  }
};

/// Points to an atomic key that a command has not addressed.
struct AtomicNamesake : Rows {
  static void fields(Fields& visit, bool exists) {
    JSON_FIELD("other_kind", KeyKind, if_set, only_if(exists, "atomic"), "Only if an atomic key has the same name");
  }
};

/// A key and its values.
struct KeyValues : Rows {
  static void fields(Fields& visit, std::string_view key, const api::Holding& read) {
    JSON_FIELD("key", Bytes, always, key, "The key");
    JSON_FIELD("found", Flag, always, read.found(), "There is a value");
    JSON_FIELD("values", Array<ShownValue>, always, read.values, "One value, or siblings");
  }
};

/// The output of `get` and `item get`.
struct Get : Document {
  static void fields(Fields& visit, std::string_view key, const api::Holding& read, bool traced, bool other_kind) {
    KeyValues::fields(visit, key, read);
    JSON_FIELD("context", Opaque, always, read.context, "A write with this context replaces these values");
    JSON_FIELD("version", Number, if_set, read.version, "Only for an atomic item: its version, or 0 if it is absent");
    JSON_FIELD("origins", Array<Origin>, if_set, only_if(traced, read.origins), "With `--trace`: each value's write");
    JSON_FIELD("trace", Array<TraceStep>, if_set, only_if(traced, read.trace), "With `--trace`: the request's steps");
    Expiry::fields(visit, read.ttl, ttls_of(read));
    AtomicNamesake::fields(visit, other_kind);
  }
};

/// A line of `mget`.
struct MgetLine : Document {
  static void fields(Fields& visit, std::string_view key, const api::Holding& read, bool other_kind) {
    KeyValues::fields(visit, key, read);
    Expiry::fields(visit, read.ttl, ttls_of(read));
    AtomicNamesake::fields(visit, other_kind);
  }
};

/// The output of `siblings`.
struct Siblings : Document {
  static void fields(Fields& visit, std::string_view key, const api::Holding& read, bool other_kind) {
    JSON_FIELD("key", Bytes, always, key, "The key");
    JSON_FIELD("values", Array<ShownValue>, always, read.values, "The values, as `--pick` counts them");
    JSON_FIELD("context", Opaque, always, read.context, "A write with this context replaces these values");
    Expiry::fields(visit, read.ttl, ttls_of(read));
    AtomicNamesake::fields(visit, other_kind);
  }
};

/// The output of `put` and `delete`, and of `item put` and `item delete` without a condition.
struct Put : Document {
  static void fields(Fields& visit, const api::Written& written, bool other_kind) {
    JSON_FIELD("siblings", Number, always, written.siblings, "The number of values that the key has now");
    JSON_FIELD("context", Opaque, always, written.context, "For the next write. Empty if unseen values remain");
    JSON_FIELD("stand_ins", Array<Id>, always, written.stand_ins, "The fallback nodes that keep a sloppy write");
    JSON_FIELD("trace", Array<TraceStep>, unless_empty, written.trace, "With `--trace`: the request's steps");
    AtomicNamesake::fields(visit, other_kind);
  }
};

/// A line of `mput` and `item mput`.
struct MputLine : Document {
  static void fields(Fields& visit, std::string_view key, const api::Written& written) {
    JSON_FIELD("key", Bytes, always, key, "The key");
    JSON_FIELD("siblings", Number, always, written.siblings, "The number of values that the key has now");
  }
};

/// The output of `resolve`.
struct Resolve : Document {
  static void fields(Fields& visit, const api::Written& written, const api::AnyValue& value) {
    JSON_FIELD("siblings", Number, always, written.siblings, "The number of values that the key has now");
    JSON_FIELD("value", ShownValue, always, value, "The value that was written");
  }
};

/// The output of `touch` and `item touch`.
struct Touch : Document {
  static void fields(Fields& visit, bool found, bool other_kind) {
    JSON_FIELD("found", Flag, always, found, "The key exists");
    AtomicNamesake::fields(visit, other_kind);
  }
};

/// A line of `list`, `item list` and `item watch`.
struct ListLine : Document {
  static void fields(Fields& visit, const api::ScanItem& item, bool with_values) {
    JSON_FIELD("key", Bytes, always, item.key, "The key, or an item's sort key");
    JSON_FIELD("values", Array<ShownValue>, if_set, only_if(with_values, item), "With `--values`, and in a watch");
    JSON_FIELD("version", Number, unless_empty, item.version, "The version of an atomic item");
    JSON_FIELD("deleted", Flag, unless_empty, item.deleted, "In a watch: the item was deleted or has expired");
    Expiry::fields(visit, item.ttl, ttls_of(item));
  }
};

/// The line that follows each batch of `item watch`.
struct WatchPosition : Document {
  static void fields(Fields& visit, const api::ItemChanges& changes, bool markers) {
    JSON_FIELD("position", Opaque, always, changes.position, "For `--position`");
    JSON_FIELD("restart", Flag, unless_empty, markers && changes.restart,
               "With `--markers`: discard all earlier items");
    JSON_FIELD("caught_up", Flag, unless_empty, markers && !changes.restart && changes.caught_up(),
               "With `--markers`: no further changes are waiting");
  }
};

/// The output of `count`.
struct Count : Document {
  static void fields(Fields& visit, std::uint64_t keys, std::uint64_t atomic_keys) {
    JSON_FIELD("keys", Number, always, keys, "The number of selected keys");
    JSON_FIELD("atomic_keys", Number, always, atomic_keys, "The number of matching atomic keys, selected or not");
  }
};

/// The output of `delete --prefix` and `bucket clear`.
struct Clear : Document {
  static void fields(Fields& visit, std::uint64_t keys, std::uint64_t atomic_keys, std::uint64_t deleted,
                     std::uint64_t changed) {
    Count::fields(visit, keys, atomic_keys);
    JSON_FIELD("deleted", Number, always, deleted, "The number of deleted keys");
    JSON_FIELD("changed", Number, always, changed, "The number of keys that changed meanwhile, and may remain");
  }
};

/// The output of `item count` and `item clear`.
struct RangeCount : Document {
  static void fields(Fields& visit, std::optional<std::uint64_t> items, std::optional<std::uint64_t> deleted) {
    JSON_FIELD("items", Number, if_set, items, "The number of items in the range. Absent after a deletion");
    JSON_FIELD("deleted", Number, if_set, deleted, "Only from `item clear`: the number of deleted items");
  }
};

/// A line of `item collections`.
struct CollectionLine : Document {
  static void fields(Fields& visit, std::string_view name, std::optional<std::uint64_t> items) {
    JSON_FIELD("collection", Bytes, always, name, "The collection's name");
    JSON_FIELD("items", Number, if_set, items, "The number of its items. Absent with `--names`");
  }
};

}  // namespace starling::cli::documents
