#pragma once

#include "client/options.hpp"
#include "kvcli/documents/document.hpp"

/// The documents about buckets, users, key files and the cluster.
namespace starling::cli::documents {

using results::Home, results::Link;

// A bucket's defaults in words, for its document and for the table.
struct BucketWords {
  explicit BucketWords(const api::BucketDefaults& defaults)
      : conflicts(word_of(Conflicts(), defaults.replace == true)),
        compression(word_of(Compression(), defaults.compress == false)),
        r(client::level_name(defaults.r.value_or(api::Level()))),
        w(client::level_name(defaults.w.value_or(api::Level()))) {}

  std::string conflicts, compression, r, w;
};

/// A line of `bucket list`.
struct BucketLine : Document {
  static void fields(Fields& visit, const api::BucketInfo& bucket) {
    const BucketWords words(bucket.defaults);
    JSON_FIELD("name", Bytes, always, bucket.name, "The bucket's name");
    JSON_FIELD("keys", Number, always, bucket.keys, "The approximate number of keys");
    JSON_FIELD("bytes", Number, always, bucket.bytes, "The approximate size of one copy");
    JSON_FIELD("conflicts", Conflicts, always, words.conflicts, "What becomes of concurrent writes");
    JSON_FIELD("r", Text, always, words.r, "The default level of reads, or `default` for the node's");
    JSON_FIELD("w", Text, always, words.w, "The default level of writes, or `default` for the node's");
    JSON_FIELD("compression", Compression, always, words.compression, "How new values are compressed");
    JSON_FIELD("items", Number, unless_empty, bucket.items, "The items among the keys");
    JSON_FIELD("atomic_items", Flag, unless_empty, bucket.defaults.atomic_items, "Its items are atomic");
    JSON_FIELD("ttl_ms", Duration, unless_empty, bucket.defaults.ttl, "The default time to live");
  }
};

/// A line of `user list`.
struct UserLine : Document {
  static void fields(Fields& visit, const api::User& user, bool old_token_valid) {
    results::UserGrants::fields(visit, results::unused, user);
    JSON_FIELD("old_token_valid", Flag, always, old_token_valid, "An older token was kept, and has not expired");
    JSON_FIELD("expires_ms", OrNil<Time>, always, user.expires_ms, "When the newest token expires");
    JSON_FIELD("last_used_ms", OrNil<Time>, always, user.last_used_ms, "When it was last used");
    JSON_FIELD("old_token_expires_ms", OrNil<Time>, always, user.previous_expires_ms, "When the older token expires");
    JSON_FIELD("old_token_last_used_ms", OrNil<Time>, always, user.previous_last_used_ms, "When it was last used");
  }
};

struct PolicySubject {
  std::optional<std::string_view> bucket{}, user{}, file{};
  const std::vector<std::string>* warnings{};
};

/// The output of `bucket set`, `cluster upgrade finish` and the commands that change a user, link or consumer.
struct PolicyReport : Document {
  static void fields(Fields& visit, const PolicySubject& subject, const api::PolicyReport& report) {
    JSON_FIELD("name", Bytes, if_set, subject.bucket, "Only from `bucket set`: the bucket");
    JSON_FIELD("user", Text, if_set, subject.user, "Only from the commands of `user`: the user");
    JSON_FIELD("file", Bytes, if_set, subject.file, "With a new token: its login file");
    JSON_FIELD("warnings", Array<Bytes>, if_set, subject.warnings, "Only from `user grant` and `user revoke`");
    results::PolicyChange::fields(visit, results::unused, report);
  }
};

struct FileFacts {
  std::optional<std::string_view> public_file{}, fingerprint{};
  std::optional<bool> changed{};
};

/// A line for each key, login or certificate that `backup keygen` or a command of `security` writes, and for the
/// directory that `backup rotate` writes.
struct WrittenFile : Document {
  static void fields(Fields& visit, std::string_view path, const FileFacts& facts = {}) {
    JSON_FIELD("file", Bytes, always, path, "The file's path");
    JSON_FIELD("public_file", Bytes, if_set, facts.public_file, "Only for a backup key: the path of its public key");
    JSON_FIELD("fingerprint", Text, if_set, facts.fingerprint, "Only for a key: its fingerprint");
    JSON_FIELD("changed", Flag, if_set, facts.changed, "Only for an existing login: it was rewritten");
  }
};

/// The output of `security ca` without `--split`.
struct Authorities : Document {
  static void fields(Fields& visit, std::string_view pem) {
    JSON_FIELD("ca", Bytes, always, pem, "The certificates, in PEM");
  }
};

/// The output of `ring` for one key or collection.
struct Placement : Document {
  static void fields(Fields& visit, std::string_view name, bool is_collection, std::string_view token,
                     std::uint64_t partition, const std::vector<std::string>& replicas) {
    JSON_FIELD("key", Bytes, if_set, only_if(!is_collection, name), "The key, if one was named");
    JSON_FIELD("collection", Bytes, if_set, only_if(is_collection, name), "The collection, if one was named");
    JSON_FIELD("token", Text, always, token, "Its place on the ring");
    JSON_FIELD("partition", Number, always, partition, "The number of its partition");
    JSON_FIELD("replicas", Array<Text>, always, replicas, "The name of each replica, or its id if it has none");
  }
};

/// The output of `link list` and `feed list`.
struct LinkList : Document {
  static void fields(Fields& visit, const api::Status& status) {
    JSON_FIELD("links", Array<Link>, always, status.links, "The links and consumers");
    JSON_FIELD("homes", Array<Home>, always, status.homes, "The homes of atomic keys; empty from `feed list`");
  }
};

/// The output of `reclaim --erase`.
struct Erase : Document {
  static void fields(Fields& visit, bool complete, const api::Erasure& erasure) {
    JSON_FIELD("complete", Flag, always, complete, "Every member has erased what was deleted before the command");
    results::Erasure::fields(visit, results::unused, erasure);
  }
};

/// The output of `reclaim`.
struct Reclaim : Document {
  static void fields(Fields& visit, std::uint64_t large_values, const api::Status& status) {
    results::Reclaimed::fields(visit, results::unused, large_values);
    JSON_FIELD("garbage", Array<Garbage>, always, status.garbage, "The garbage that remains");
    JSON_FIELD("warnings", Array<Text>, always, status.warnings, "The warnings of the cluster's status");
  }
};

/// The output of `repair now`, once it has found the replicas equal.
struct Verified : Document {
  static void fields(Fields& visit, std::uint64_t copies) {
    JSON_FIELD("verified", Number, always, copies, "The number of verified copies");
  }
};

}  // namespace starling::cli::documents
