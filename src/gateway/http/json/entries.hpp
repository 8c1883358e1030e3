#pragma once

#include "gateway/http/json/documents.hpp"
#include "gateway/http/json/entry_views.hpp"
#include "protocol/results/status.hpp"

/// The answers under /v2. A key has the same members wherever it appears, and however many values it has.
namespace starling::gateway::http::documents {

using results::AtomicContent, results::AtomicType, results::Decimal, results::Duration, results::Id, results::IdOrNone,
    results::MemberState, results::Opaque, results::Origin, results::TraceStep;

/// One value. It has exactly one of `text`, `base64` and `path`.
struct Content : Document {
  static void fields(auto& visit, const ContentView& value) {
    JSON_FIELD("size", Number, always, value.size, "Its size in bytes");
    JSON_FIELD("text", Text, if_set, value.text, "The value, if it is UTF-8");
    JSON_FIELD("base64", Opaque, unless_empty, value.binary, "The value, if it is not UTF-8");
    JSON_FIELD("truncated", Flag, unless_empty, value.truncated, "The parameter `preview` has cut it short");
    JSON_FIELD("path", Text, unless_empty, value.path,
               "For a large value: the path at which any node serves its bytes");
    JSON_FIELD("content_type", Text, unless_empty, value.type, "The type that it was written with");
    JSON_FIELD("ttl_ms", Duration, unless_empty, value.ttl_ms,
               "The time left. An atomic key has it beside its version");
  }
};

/// The state of a plain key or an item.
struct EntryState : Rows {
  static void fields(auto& visit, const EntryView& entry) {
    JSON_FIELD("found", Flag, always, entry.found, "The key exists");
    JSON_FIELD("values", Array<Content>, always, entry.values, "No value, one value, or siblings");
    JSON_FIELD("context", Opaque, always, entry.context, "A write with this context replaces these values");
    JSON_FIELD("version", Number, if_set, entry.version, "Only for an atomic item: its version, or 0 if it is absent");
  }
};

/// A plain key or an item that was read.
struct Entry : Document {
  static void fields(auto& visit, const EntryView& entry) {
    EntryState::fields(visit, entry);
    OtherKind::fields(visit, entry.other_kind);
  }
};

/// A put or delete that is done.
struct EntryWritten : Document {
  static void fields(auto& visit, const WrittenView& written) {
    JSON_FIELD("siblings", Number, always, written.reply.siblings, "The number of values that the key has now");
    JSON_FIELD("context", Opaque, unless_empty, written.reply.context,
               "For the next write. Absent if the writer has not seen all the values");
    JSON_FIELD("version", Number, if_set, written.reply.version,
               "Only for an atomic item: its version, or 0 if it is absent");
    JSON_FIELD("stand_ins", Array<Id>, unless_empty, written.reply.stand_ins,
               "The fallback nodes that keep a sloppy write");
    JSON_FIELD("warning", Text, unless_empty, written.warning, "Says that the condition was not checked atomically");
    OtherKind::fields(visit, written.other_kind);
  }
};

/// A plain key or an item in a listing. With the parameter `keys`, its values and context are empty.
struct ListedEntry : Document {
  static void fields(auto& visit, const EntryView& entry) {
    JSON_FIELD("collection", Bytes, unless_empty, entry.collection, "Only in a scan of items");
    JSON_FIELD("key", Bytes, always, entry.key, "The key, an item's sort key, or the name of a listed collection");
    EntryState::fields(visit, entry);
  }
};

/// A page of plain keys or items.
struct EntryPage : Document {
  static void fields(auto& visit, std::optional<BytesView> bucket, const EntryViews& entries, BytesView cursor) {
    JSON_FIELD("bucket", Bytes, if_set, bucket, "The bucket, if the query names one");
    JSON_FIELD("items", Array<ListedEntry>, always, entries, "The keys or items");
    JSON_FIELD("after", Opaque, always, cursor, "For the next page; empty after the last");
    OtherKind::fields(visit, entries.call.other_kind);
  }
};

/// The changes that a watch has found.
struct EntryChanges : Document {
  static void fields(auto& visit, const EntryViews& entries, const port::ScanReply& reply) {
    JSON_FIELD("items", Array<ListedEntry>, always, entries,
               "The present state of each changed item. One that was deleted or has expired is not `found`");
    JSON_FIELD("position", Opaque, always, reply.cursor, "For the next watch");
    JSON_FIELD("more", Flag, always, reply.more, "Further changes are waiting");
  }
};

/// The present state of a changed key or item. Its `bucket`, `collection`, `key` and `atomic` together identify it.
struct FeedEntry : Document {
  static void fields(auto& visit, const FeedEntryView& change) {
    JSON_FIELD("bucket", Bytes, always, change.bucket, "The bucket");
    JSON_FIELD("collection", Bytes, unless_empty, change.entry.collection, "Only for an item");
    JSON_FIELD("key", Bytes, always, change.entry.key, "The key, or an item's sort key");
    JSON_FIELD("atomic", Flag, always, change.atomic, "It is an atomic key or item");
    JSON_FIELD("found", Flag, always, change.entry.found, "False if it was deleted or has expired");
    JSON_FIELD("expired", Flag, unless_empty, change.expired,
               "Its time to live has ended. Absent where the cluster no longer knows that");
    JSON_FIELD("values", Array<Content>, always, change.entry.values,
               "No value, one value, or siblings. Empty with the parameter `keys`, and for a Redis collection");
    JSON_FIELD("context", Opaque, always, change.entry.context,
               "A write with this context replaces these values. Empty for an atomic key");
    JSON_FIELD("version", Number, if_set, change.entry.version, "With `atomic`: its version, or 0 if it is absent");
    JSON_FIELD("ttl_ms", Duration, unless_empty, change.ttl_ms, "The time until the whole key is gone");
    JSON_FIELD("type", AtomicType, unless_empty, change.redis.type, "Only for a Redis collection");
    JSON_FIELD("elements", AtomicContent, if_set, change.redis.elements, "The elements of a Redis collection");
    JSON_FIELD("length", Number, unless_empty, change.redis.length, "Their number, including those beyond a `preview`");
  }
};

/// The next changes of the feed.
struct EntryFeed : Document {
  static void fields(auto& visit, const std::vector<FeedEntryView>& changes, const port::FeedReply& reply) {
    JSON_FIELD("changes", Array<FeedEntry>, always, changes, "In no order. A key appears at most once");
    JSON_FIELD("position", Opaque, always, reply.position, "For the body of the next request");
    JSON_FIELD("more", Flag, always, reply.more, "Further changes may be waiting");
    JSON_FIELD("token", Opaque, unless_empty, reply.token,
               "Can stand for the position in the next request to this node. Never store it");
    JSON_FIELD("appends", Flag, unless_empty, reply.appends,
               "Only after a request with a token: `position` is to be appended to the previous one");
  }
};

/// A key that a batch has read.
struct BatchEntry : Document {
  static void fields(auto& visit, const auto& item, const EntryView& entry, const port::GetReply& read) {
    BatchKey::fields(visit, item);
    Entry::fields(visit, entry);
    JSON_FIELD("origins", Array<Origin>, unless_empty, read.origins, "With `trace`: the write that made each value");
    JSON_FIELD("trace", Array<TraceStep>, unless_empty, read.trace, "With `trace`: the request's steps");
  }
};

/// A key that a batch has written or deleted.
struct BatchEntryWritten : Document {
  static void fields(auto& visit, const auto& item, const WrittenView& written) {
    BatchKey::fields(visit, item);
    EntryWritten::fields(visit, written);
  }
};

/// The state of an atomic key.
struct AtomicEntry : Document {
  static void fields(auto& visit, const AtomicEntryView& entry) {
    JSON_FIELD("found", Flag, always, entry.found, "The key exists");
    JSON_FIELD("value", OrNil<Content>, always, entry.value, "Null if the key is absent, or is a Redis collection");
    JSON_FIELD("version", Number, always, entry.version, "0 if the key is absent");
    JSON_FIELD("ttl_ms", Duration, unless_empty, entry.ttl_ms, "The time left");
    JSON_FIELD("type", AtomicType, unless_empty, entry.type, "Only for a Redis collection");
    JSON_FIELD("elements", AtomicContent, if_set, entry.elements, "The elements of a Redis collection");
    JSON_FIELD("length", Number, unless_empty, entry.length, "Their number, including those beyond a `preview`");
    OtherKind::fields(visit, entry.other_kind);
  }
};

/// An atomic key in a listing. With the parameter `keys`, it has no value and no elements.
struct ListedAtomicEntry : Document {
  static void fields(auto& visit, const AtomicEntryView& entry) {
    JSON_FIELD("key", Bytes, always, entry.key, "The key");
    AtomicEntry::fields(visit, entry);
  }
};

/// A page of atomic keys.
struct AtomicEntryPage : Document {
  static void fields(auto& visit, std::optional<BytesView> bucket, const AtomicEntryViews& entries, BytesView cursor) {
    JSON_FIELD("bucket", Bytes, if_set, bucket, "The bucket, if the query names one");
    JSON_FIELD("items", Array<ListedAtomicEntry>, always, entries, "The keys");
    JSON_FIELD("after", Opaque, always, cursor, "For the next page; empty after the last");
  }
};

/// A put or delete of an atomic key that is done.
struct AtomicEntryWritten : Document {
  static void fields(auto& visit, const port::AtomicReply& reply, std::string_view other_kind) {
    JSON_FIELD("applied", Flag, always, reply.applied, "False if a delete has found no key");
    JSON_FIELD("version", Number, always, reply.version, "The key's version, or 0 if it is absent");
    OtherKind::fields(visit, other_kind);
  }
};

/// A counter after an addition.
struct Sum : Document {
  static void fields(auto& visit, std::int64_t sum, const port::AtomicReply& reply) {
    JSON_FIELD("value", Decimal, always, sum, "The sum");
    JSON_FIELD("version", Number, always, reply.version, "The key's new version");
    JSON_FIELD("ttl_ms", Duration, unless_empty, reply.ttl_ms, "The time left");
  }
};

/// The error `CONDITION_FAILED` for a plain key or an item.
struct ConditionFailed : Document {
  static void fields(auto& visit, const auto& error, const EntryView& current) {
    Error::fields(visit, error, results::unused);
    JSON_FIELD("current", Entry, always, current, "The state that has failed the condition");
  }
};

/// The error `CONDITION_FAILED` for an atomic key.
struct AtomicConditionFailed : Document {
  static void fields(auto& visit, const auto& error, const AtomicEntryView& current) {
    Error::fields(visit, error, results::unused);
    JSON_FIELD("current", AtomicEntry, always, current, "The state that has failed the condition");
  }
};

/// A member of the ring, as the answering node sees it.
struct HttpMember : Document {
  static void fields(auto& visit, const auto& member) {
    JSON_FIELD("id", Id, always, member.update.node, "Its id");
    JSON_FIELD("name", Text, always, member.update.name, "Its name");
    JSON_FIELD("zone", Text, always, member.update.zone, "Its zone");
    JSON_FIELD("state", MemberState, always, member.update.state, "Whether it runs");
    JSON_FIELD("self", Flag, always, member.self, "It is the answering node");
    JSON_FIELD("url", OrNil<Text>, always, member.url,
               "Its scheme, host and port, which the nodes of a machine share. Null if none is known for this client");
  }
};

/// The nodes that an HTTP client can ask.
struct HttpMembers : Document {
  static void fields(auto& visit, ClusterId cluster, const auto& members) {
    JSON_FIELD("cluster_id", IdOrNone, always, cluster, "The cluster");
    JSON_FIELD("members", Array<HttpMember>, always, members, "Empty before the cluster is founded");
  }
};

}  // namespace starling::gateway::http::documents
