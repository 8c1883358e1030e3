#pragma once

#include "protocol/cluster.hpp"

/// The methods about the cluster's policy: bucket defaults, users and the upgrade.
namespace starling::protocol {

inline constexpr std::size_t granted_max = std::size_t{256} * 1024;

// clang-format off
inline constexpr Option bucket_name{.name = "name", .type = Type::bytes, .since = "0.4.0", .help = "The bucket"};
inline constexpr Option conflicts{.name = "conflicts", .type = Type::choice, .since = "0.4.0",
    .help = "Whether the last write wins, or concurrent values stay as siblings", .choices = {"latest", "siblings"},
    .flag = "--conflicts"};
inline constexpr Option default_ttl_ms{.name = "ttl_ms", .type = Type::ttl, .since = "0.4.0",
    .help = "The time to live of values that are written without one", .max = ttl_ms_max, .flag = "--ttl"};
inline constexpr Option default_r{.name = "r", .type = Type::level_or_default, .since = "0.4.0",
    .help = "How many replicas must answer a read in this bucket, unless the request says otherwise", .flag = "-r"};
inline constexpr Option default_w{.name = "w", .type = Type::level_or_default, .since = "0.4.0",
    .help = "How many replicas must store a write in this bucket, unless the request says otherwise", .flag = "-w"};
inline constexpr Option item_kind{.name = "items", .type = Type::choice, .since = "0.6.0",
    .help = "The kind of the bucket's items. Atomic items allow conditional writes. The kind can change only while "
            "the bucket has no items", .choices = {"atomic", "plain"}, .flag = "--items", .feature = "item.atomic"};
inline constexpr Option compression{.name = "compression", .type = Type::choice, .since = "0.5.0",
    .help = "How new values are compressed. The default is zstd", .choices = {"zstd", "none"},
    .flag = "--compression"};
inline constexpr Option defaults_only{.name = "defaults_only", .type = Type::flag, .since = "0.4.0",
    .help = "Omit the sizes, and the buckets without defaults"};
inline constexpr Option user_name{.name = "name", .type = Type::bytes, .since = "0.4.0", .help = "The user"};
inline constexpr Option token_hash{.name = "token_hash", .type = Type::bytes, .since = "0.4.0",
    .help = "The BLAKE2b-256 hash of the user's token, in 64 hex digits"};
inline constexpr Option previous_token_hash{.name = "previous_token_hash", .type = Type::bytes, .since = "0.4.0",
    .help = "The hash of a second token that is valid too"};
inline constexpr Option keep_old{.name = "keep_old", .type = Type::flag, .since = "0.4.0",
    .help = "Keep the old token valid beside the new one", .flag = "--keep-old"};
inline constexpr Option token_expires_ms{.name = "expires_ms", .type = Type::number, .since = "0.5.0",
    .help = "When the token expires, in milliseconds since 1970", .feature = "user.expires"};
inline constexpr Option previous_expires_ms{.name = "previous_expires_ms", .type = Type::number, .since = "0.5.0",
    .help = "When the second token expires", .feature = "user.expires"};
inline constexpr Option if_current{.name = "if_current", .type = Type::flag, .since = "0.5.0",
    .help = "Only revoke the user's older token. The call fails unless token_hash belongs to the newest token"};
inline constexpr Option audited_action{.name = "action", .type = Type::choice, .since = "0.5.0",
    .help = "The bulk action that the caller is about to perform", .choices = {"clear", "import"}};
inline constexpr Option read_buckets{.name = "read", .type = Type::list, .since = "0.4.0",
    .help = "Permission to read these buckets", .max = granted_max, .flag = "--read"};
inline constexpr Option write_buckets{.name = "write", .type = Type::list, .since = "0.4.0",
    .help = "Permission to read and write these buckets", .max = granted_max, .flag = "--write"};
inline constexpr Option read_all{.name = "read_all", .type = Type::flag, .since = "0.4.0",
    .help = "Permission to read every bucket", .flag = "--read-all"};
inline constexpr Option write_all{.name = "write_all", .type = Type::flag, .since = "0.4.0",
    .help = "Permission to read and write every bucket", .flag = "--write-all"};
inline constexpr Option roles{.name = "roles", .type = Type::list, .since = "0.4.0",
    .help = "Any of monitor (see status and metrics), backup (back up and restore), link (pull all data as another "
            "site) and admin (everything)",
    .max = granted_max, .flag = "--role"};

inline constexpr Options grant_options{&read_buckets, &write_buckets, &read_all, &write_all, &roles, &timeout_ms};

inline constexpr Method policy_methods[]{
  {.name = "cluster.finish_upgrade", .since = "0.4.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::cluster, .help = "Enable the features that older releases cannot read", .options = {&timeout_ms},
   .result = "PolicyChange", .routes = {json_post("/v1/cluster/finish_upgrade")}},
  {.name = "bucket.list", .since = "0.4.0", .permission = Permission::login, .effect = Effect::reads,
   .target = Target::cluster, .help = "List the buckets with their sizes and defaults",
   .options = {&defaults_only, &timeout_ms}, .result = "BucketList",
   .routes = {json_get("/v1/bucket/list")}, .strict = true},
  {.name = "bucket.set", .since = "0.4.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::cluster, .help = "Change a bucket's defaults", .parameters = {&bucket_name},
   .options = {&conflicts, &default_ttl_ms, &default_r, &default_w, &compression, &item_kind, &timeout_ms},
   .result = "PolicyChange",
   .routes = {json_post("/v1/bucket/set")}, .strict = true},
  {.name = "bucket.audit", .since = "0.5.0", .permission = Permission::write, .effect = Effect::idempotent,
   .target = Target::cluster, .help = "Record in the audit log that the caller is clearing or importing a bucket",
   .parameters = {&audited_action}, .options = {&bucket, &prefix, &timeout_ms}, .result = "nil", .strict = true},
  {.name = "user.list", .since = "0.4.0", .permission = Permission::backup, .effect = Effect::reads,
   .target = Target::cluster, .help = "List the users, and when their tokens were last used", .result = "Users",
   .routes = {json_get("/v1/user/list")}, .manages_users = true},
  {.name = "user.add", .since = "0.4.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::cluster, .help = "Add a user", .parameters = {&user_name, &token_hash},
   .options = {{&token_expires_ms, &previous_token_hash, &previous_expires_ms}, grant_options},
   .result = "PolicyChange", .routes = {json_post("/v1/user/add")}, .manages_users = true},
  {.name = "user.grant", .since = "0.4.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::cluster, .help = "Give a user permissions", .parameters = {&user_name}, .options = grant_options,
   .result = "PolicyChange", .routes = {json_post("/v1/user/grant")}, .manages_users = true},
  {.name = "user.revoke", .since = "0.4.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::cluster, .help = "Take permissions from a user", .parameters = {&user_name},
   .options = grant_options, .result = "PolicyChange", .routes = {json_post("/v1/user/revoke")}, .manages_users = true},
  {.name = "user.rotate", .since = "0.4.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::cluster, .help = "Replace a user's token", .parameters = {&user_name, &token_hash},
   .options = {&keep_old, &token_expires_ms, &if_current, &timeout_ms}, .result = "PolicyChange",
   .routes = {json_post("/v1/user/rotate")}, .manages_users = true},
  {.name = "user.remove", .since = "0.4.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::cluster, .help = "Remove a user", .parameters = {&user_name}, .options = {&timeout_ms},
   .result = "PolicyChange", .routes = {json_post("/v1/user/remove")}, .manages_users = true},
};
// clang-format on

}  // namespace starling::protocol
