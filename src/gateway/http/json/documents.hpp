#pragma once

#include "gateway/http/json/results.hpp"

/// The answers over HTTP that differ from their method's result. protocol/results/field.hpp explains the lists.
namespace starling::gateway::http::documents {

using results::Array, results::Bytes, results::Document, results::Error, results::Flag, results::KeyKind,
    results::LargeValue, results::Number, results::OrNil, results::Rows, results::Text, results::Word;

/// The end of an answer that has found no key, including an error.
struct OtherKind : Document {
  static void fields(auto& visit, std::string_view kind) {
    JSON_FIELD("other_kind", KeyKind, unless_empty, kind, "The key is absent, but a key of this kind has its name");
  }
};

/// Names an item of a batch.
struct BatchKey : Rows {
  static void fields(auto& visit, const auto& item) {
    JSON_FIELD("bucket", Bytes, if_set, item.bucket, "The bucket, if the item names one");
    JSON_FIELD("key", Bytes, always, item.key, "The item's key");
  }
};

/// An item that a batch has read.
struct BatchRead : Document {
  static void fields(auto& visit, const auto& item, const ReadView& read, std::string_view other_kind) {
    BatchKey::fields(visit, item);
    results::Read::fields(visit, read, results::unused);
    OtherKind::fields(visit, other_kind);
  }
};

/// An item that a batch has written or deleted.
struct BatchWritten : Document {
  static void fields(auto& visit, const auto& item, const WrittenView& written, std::string_view other_kind) {
    BatchKey::fields(visit, item);
    results::Written::fields(visit, written, results::unused);
    OtherKind::fields(visit, other_kind);
  }
};

/// An item of a batch that has failed.
struct BatchFailure : Document {
  static void fields(auto& visit, const auto& item, const port::Failure& failure) {
    BatchKey::fields(visit, item);
    JSON_FIELD("error", Error, always, failure, "Why it has failed");
  }
};

/// A new upload.
struct UploadBegun : Document {
  static void fields(auto& visit, std::string_view url) {
    JSON_FIELD("upload", Text, always, url, "The address for its further requests");
  }
};

/// How far an upload has come.
struct UploadOffset : Document {
  static void fields(auto& visit, std::uint64_t offset) {
    JSON_FIELD("offset", Number, always, offset, "Where the next piece begins");
  }
};

/// How the routes of smaller stores write bytes.
struct Encoding : Word {
  static constexpr std::array words{"string", "binary"};
};

/// A key or value in the routes of smaller stores.
struct Encoded : Document {
  static void fields(auto& visit, bool is_binary, std::string_view data) {
    JSON_FIELD("encoding", Encoding, always, is_binary, "Answers use `string` for printable UTF-8");
    JSON_FIELD("data", Text, always, data, "The text, or binary data in base64");
  }
};

/// Chooses the encoding.
void write_as(JsonText& out, Encoded, BytesView bytes);
/// Repeats a key as the client wrote it.
inline void write_as(JsonText& out, Encoded, const Json& key) { out.text += to_text(key); }

/// One value of a key, in `/fetch` and `/set`.
struct EncodedPair : Document {
  static void fields(auto& visit, const auto& key, std::optional<BytesView> value,
                     const std::optional<LargeView>& large) {
    JSON_FIELD("key", Encoded, always, key, "The key");
    JSON_FIELD("value", OrNil<Encoded>, always, value, "Null if the key is absent, or the value is large");
    JSON_FIELD("large", LargeValue, if_set, large, "Only for a large value");
  }
};

/// A key in the answer to `/query`.
struct KeyPresence : Document {
  static void fields(auto& visit, const Json& key, bool exists) {
    JSON_FIELD("key", Encoded, always, key, "The key");
    JSON_FIELD("value", Flag, always, exists, "The key exists");
  }
};

/// The answer to `/set`.
struct PairsAdded : Document {
  static void fields(auto& visit, std::size_t added, const std::vector<Json>& failed) {
    JSON_FIELD("keys_added", Number, always, added, "The number of pairs that were written");
    JSON_FIELD("keys_failed", Array<Encoded>, always, failed, "The keys of the other pairs");
  }
};

}  // namespace starling::gateway::http::documents
