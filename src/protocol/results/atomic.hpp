#pragma once

#include "protocol/results/plain.hpp"

/// The results about atomic keys.
namespace starling::protocol::results {

/// The type of an atomic key's value.
struct AtomicType : Word {
  static constexpr std::array words{"string", "hash", "set", "zset", "list"};
};

/// The bytes of an atomic key. In JSON, a Redis collection may be an array of its elements.
struct AtomicContent {};

/// The state of an atomic key.
struct AtomicState : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("other_kind", KeyKind, unless_empty, "0.5.0", from.other_kind, unused,
          "The key is absent, but a key of this kind has its name");
    FIELD("found", Flag, always, "0.4.0", from.value.has_value(), unused, "The key exists");
    FIELD("value", OrNil<AtomicContent>, always, "0.4.0", from.value, to.value, "Nil if the key is absent");
    FIELD("type", AtomicType, if_set, "0.5.0", from.type, to.type, "Only for a Redis collection");
    FIELD("version", Number, always, "0.4.0", from.version, to.version, "0 if the key is absent");
    FIELD("ttl_ms", Duration, unless_empty, "0.4.0", from.ttl_ms, to.ttl, "The time left");
    RPC_FIELD("expires_ms", Time, if_set, "0.5.0", from.expires_ms, unused, "With `ttl_ms`, in a backup: the deadline");
    RPC_FIELD("receipts", Opaque, unless_empty, "0.6.0", from.receipts, unused, "In a backup: the key's receipts");
  }
};

/// The result of a conditional write. One that was not applied has the key's present state.
struct AtomicWritten : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("other_kind", KeyKind, unless_empty, "0.5.0", from.other_kind, to.other_kind,
          "A delete found no key, but a key of this kind has its name");
    FIELD("applied", Flag, always, "0.4.0", from.applied, to.applied, "The key has changed");
    FIELD("found", Flag, if_set, "0.4.0", from.found, unused, "With `value`: the key exists");
    FIELD("value", OrNil<AtomicContent>, if_set, "0.4.0", from.value, to.value,
          "Only if the write was not applied. Absent if `atomic.delete` finds no key");
    FIELD("type", AtomicType, if_set, "0.5.0", from.state.type, to.type, "With `value`, only for a Redis collection");
    FIELD("version", Number, if_set, "0.4.0", from.version, to.version,
          "The key's version, or 0 if it is absent. `atomic.delete` has it only with `value`");
    FIELD("ttl_ms", Duration, unless_empty, "0.4.0", from.state.ttl_ms, to.ttl, "With `value`: the time left");
    RPC_FIELD("expires_ms", Time, if_set, "0.5.0", from.state.expires_ms, to.expires_ms,
              "With `ttl_ms`, in a restore: the deadline");
    RPC_FIELD("receipts", Opaque, unless_empty, "0.6.0", from.state.receipts, unused,
              "Reserved: only `backup.atomic_get` returns receipts");
  }
};

/// A counter after an addition.
struct Counter : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("value", Integer, always, "0.4.0", from.sum, to.value, "The sum");
    FIELD("version", Number, always, "0.4.0", from.reply.version, to.version, "The key's new version");
    FIELD("ttl_ms", Duration, unless_empty, "0.4.0", from.reply.ttl_ms, to.ttl, "The time left");
  }
};

/// An atomic key in a listing.
struct ListedAtomicKey : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    RPC_FIELD("bucket", Bytes, if_set, "0.4.0", from.bucket, to.bucket, "Only in a listing of all buckets");
    RPC_FIELD("collection", Bytes, unless_empty, "0.6.0", from.item.collection, to.collection,
              "Only for an atomic item, in a backup");
    FIELD("key", Bytes, always, "0.4.0", from.key, to.key, "The key");
    FIELD("value", AtomicContent, if_set, "0.4.0", from.value, to.value, "Absent with `keys_only`");
    FIELD("type", AtomicType, if_set, "0.5.0", from.type, to.type, "With `version`, only for a Redis collection");
    FIELD("version", Number, unless_empty, "0.4.0", from.version, to.version,
          "Absent with `keys_only`, unless `versions` is set");
    FIELD("ttl_ms", Duration, unless_empty, "0.4.0", from.ttl_ms, to.ttl, "With `version`: the time left");
    RPC_FIELD("expires_ms", Time, if_set, "0.4.0", from.expires_ms, to.expires_ms, "With `ttl_ms`: the deadline");
    RPC_FIELD("receipts", Opaque, unless_empty, "0.5.0", from.item.receipts, to.receipts,
              "With the option `receipts`: the key's receipts");
  }
};

/// A page of atomic keys.
struct AtomicPage : Map {
  // Nodes send it by the list of Page, so it has no `from` column.
  static void fields(auto& visit, const auto&, auto& to) {
    HTTP_FIELD("bucket", Bytes, if_set, "0.4.0", unused, unused, "The bucket, if the query names one");
    FIELD("items", Array<ListedAtomicKey>, always, "0.4.0", unused, to.items, "The keys");
    RPC_FIELD("cursor", Opaque, always, "0.4.0", unused, to.cursor, "For the next page; empty after the last");
    HTTP_FIELD("after", Opaque, always, "0.4.0", unused, unused, "For the next page; empty after the last");
  }
};

}  // namespace starling::protocol::results
