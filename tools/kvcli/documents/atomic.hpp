#pragma once

#include "kvcli/documents/document.hpp"
#include "redis/encoding/value_json.hpp"

/// The documents about atomic keys.
namespace starling::cli::documents {

/// The bytes of an atomic key, or an array of the elements of a Redis collection.
struct ShownContent {};

inline Json json_of(const api::AtomicValue& state, ShownContent) {
  return redis::json_of_value(client::stored_type(state.type), state.value);
}

/// The type of a value that is not a string.
struct CollectionType : Rows {
  static void fields(Fields& visit, api::AtomicType type) {
    JSON_FIELD("type", AtomicType, if_set, only_if(type != api::AtomicType::string, word_of(AtomicType(), type)),
               "Only for a Redis collection");
  }
};

/// Points to a plain key that a command has not addressed.
struct PlainNamesake : Rows {
  static void fields(Fields& visit, bool exists) {
    JSON_FIELD("other_kind", KeyKind, if_set, only_if(exists, "plain"), "Only if a plain key has the same name");
  }
};

/// The state of an atomic key.
struct KeyState : Rows {
  static void fields(Fields& visit, const api::AtomicValue& state) {
    JSON_FIELD("found", Flag, always, state.found(), "The key exists");
    JSON_FIELD("value", OrNil<ShownContent>, always, only_if(state.found(), state), "Null if the key is absent");
    CollectionType::fields(visit, state.type);
    JSON_FIELD("version", Number, always, state.version, "0 if the key is absent");
    JSON_FIELD("ttl_ms", Duration, unless_empty, state.ttl, "The time left");
  }
};

/// The output of `atomic get`, and a line of `atomic watch`.
struct AtomicGet : Document {
  static void fields(Fields& visit, std::string_view key, const api::AtomicValue& state, bool other_kind = false) {
    JSON_FIELD("key", Bytes, always, key, "The key");
    KeyState::fields(visit, state);
    PlainNamesake::fields(visit, other_kind);
  }
};

/// The output of `atomic put`, and of `item put` with a condition, if it has written.
struct AtomicPut : Document {
  static void fields(Fields& visit, const api::AtomicWritten& written) {
    JSON_FIELD("applied", Flag, always, written.applied, "True");
    JSON_FIELD("version", Number, always, written.version, "The key's new version");
  }
};

/// The output of `atomic put` and `item put` if the condition does not hold.
struct AtomicConflict : Document {
  static void fields(Fields& visit, const api::AtomicWritten& written) {
    JSON_FIELD("applied", Flag, always, written.applied, "False");
    KeyState::fields(visit, written);
  }
};

/// The output of `atomic delete`, and of `item delete` with a condition.
struct AtomicDelete : Document {
  static void fields(Fields& visit, const api::AtomicWritten& removed, bool other_kind) {
    JSON_FIELD("applied", Flag, always, removed.applied, "The key was deleted");
    PlainNamesake::fields(visit, other_kind);
  }
};

/// The output of `atomic add`.
struct AtomicAdd : Document {
  static void fields(Fields& visit, const api::AtomicCount& count) {
    results::Counter::fields(visit, results::unused, count);
  }
};

/// A line of `atomic list`.
struct AtomicLine : Document {
  static void fields(Fields& visit, const api::AtomicItem& item, bool with_value) {
    const api::AtomicValue& state = item;
    JSON_FIELD("key", Bytes, always, item.key, "The key");
    JSON_FIELD("version", Number, always, state.version, "Its version");
    JSON_FIELD("value", ShownContent, if_set, only_if(with_value, state), "With `--values`");
    CollectionType::fields(visit, state.type);
    JSON_FIELD("ttl_ms", Duration, unless_empty, state.ttl, "The time left");
  }
};

}  // namespace starling::cli::documents
