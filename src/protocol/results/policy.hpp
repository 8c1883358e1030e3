#pragma once

#include "protocol/results/field.hpp"

/// The results about the cluster's policy: bucket defaults and users.
namespace starling::protocol::results {

/// Whether concurrent values stay as siblings, or the last write wins.
struct Conflicts : Word {
  static constexpr std::array words{"siblings", "latest"};
};

/// How new values are compressed.
struct Compression : Word {
  static constexpr std::array words{"zstd", "none"};
};

/// A permission that is not limited to buckets.
struct Role : Word {
  static constexpr std::array words{"monitor", "backup", "admin", "link"};
};

/// The BLAKE2b-256 hash of a token: a string of 64 hex digits.
struct TokenHash {};

/// A change that a majority has stored.
struct PolicyChange : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("epoch", Number, always, "0.4.0", from.epoch, to.epoch, "The epoch of a ring that has the change");
    FIELD("changed", Flag, always, "0.4.0", from.changed, to.changed, "False if the cluster had it already");
    FIELD("unaware", Array<Text>, always, "0.4.0", from.unaware, to.unaware,
          "The names of the members that have not confirmed it");
    FIELD("warnings", Array<Text>, unless_empty, "0.7.0", from.warnings, to.warnings, "Matters to check");
  }
};

/// A bucket's defaults, and the approximate size of one copy of its data.
struct Bucket : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("name", Bytes, always, "0.4.0", from.name, to.name, "Its name");
    FIELD("keys", Number, if_set, "0.4.0", from.keys, to.keys, "The number of keys. Absent with `defaults_only`");
    FIELD("bytes", Number, if_set, "0.4.0", from.bytes, to.bytes, "Their size. Absent with `defaults_only`");
    FIELD("items", Number, unless_empty, "0.5.0", from.items, to.items, "The items among the keys");
    FIELD("conflicts", Conflicts, always, "0.4.0", from.defaults.replace, to.defaults.replace,
          "What becomes of concurrent writes");
    FIELD("ttl_ms", Duration, unless_empty, "0.4.0", from.defaults.ttl_ms, to.defaults.ttl, "The default time to live");
    FIELD("r", Level, unless_empty, "0.4.0", from.defaults.r, to.defaults.r, "The default level of reads");
    FIELD("w", Level, unless_empty, "0.4.0", from.defaults.w, to.defaults.w, "The default level of writes");
    FIELD("compression", Compression, unless_empty, "0.5.0", !from.defaults.compress, to.defaults.compress,
          "Absent for the default, `zstd`");
    FIELD("atomic_items", Flag, unless_empty, "0.6.0", from.defaults.atomic_items, to.defaults.atomic_items,
          "Its items are atomic");
  }
};

/// The buckets that have data or defaults.
struct BucketList : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("warning", Text, unless_empty, "0.4.0", from.warning, to.warning, "Why the list is incomplete");
    FIELD("buckets", Array<Bucket>, always, "0.4.0", from.buckets, to.buckets, "Ordered by name");
  }
};

/// A user's name and permissions.
struct UserGrants : Rows {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("name", Text, always, "0.4.0", from.name, to.name, "The user's name");
    FIELD("read", Array<Bytes>, always, "0.4.0", from.grants.read, to.grants.read,
          "The buckets that the user may read");
    FIELD("write", Array<Bytes>, always, "0.4.0", from.grants.write, to.grants.write,
          "The buckets that the user may read and write");
    FIELD("read_all", Flag, always, "0.4.0", from.grants.read_all, to.grants.read_all,
          "The user may read every bucket");
    FIELD("write_all", Flag, always, "0.4.0", from.grants.write_all, to.grants.write_all,
          "The user may read and write every bucket");
    FIELD("roles", Array<Role>, always, "0.4.0", from.roles, to.grants.roles, "The user's roles");
  }
};

/// A user, with permissions and tokens.
struct User : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    UserGrants::fields(visit, from, to);
    FIELD("token_hash", TokenHash, always, "0.4.0", from.token, to.token_hash, "The hash of the newest token");
    FIELD("previous_token_hash", TokenHash, if_set, "0.4.0", from.previous_token, to.previous_token_hash,
          "The hash of an older token, if one was kept");
    FIELD("expires_ms", Time, unless_empty, "0.5.0", from.expires_ms, to.expires_ms, "When the newest token expires");
    FIELD("last_used_ms", Time, unless_empty, "0.5.0", from.last_used_ms, to.last_used_ms, "When it was last used");
    FIELD("previous_expires_ms", Time, unless_empty, "0.5.0", from.previous_expires_ms, to.previous_expires_ms,
          "When the older token expires");
    FIELD("previous_last_used_ms", Time, unless_empty, "0.5.0", from.previous_last_used_ms, to.previous_last_used_ms,
          "When it was last used");
  }
};

/// The users that the answering node knows.
struct Users : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("unreported", Array<Text>, always, "0.5.0", from.unreported, to.unreported,
          "The names of the members that may know of later uses");
    FIELD("users", Array<User>, always, "0.4.0", from.users, to.users, "Ordered by name");
  }
};

}  // namespace starling::protocol::results
