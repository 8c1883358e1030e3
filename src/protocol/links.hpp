#pragma once

#include "protocol/cluster.hpp"

/// The methods about linked sites and the consumers of the change feed.
namespace starling::protocol {

// clang-format off
inline constexpr Option site_payload{.name = "payload", .type = Type::opaque, .since = "0.6.0",
    .help = "A request of another site, in an internal format"};
inline constexpr Option site_name{.name = "name", .type = Type::bytes, .since = "0.6.0",
    .help = "This cluster's name for the other site, or for a consumer of the feed", .max = 64};
inline constexpr Option site_addresses{.name = "addresses", .type = Type::list, .since = "0.6.0",
    .help = "Client addresses of the other site, as HOST:PORT", .max = 32};
inline constexpr Option site_login{.name = "login", .type = Type::bytes, .since = "0.6.0",
    .help = "The text of a login file of the other site, for a user with the role link"};
inline constexpr Option first_home{.name = "home", .type = Type::bytes, .since = "0.6.0",
    .help = "The site that keeps its atomic keys in buckets where both have some: the link's name, or 'here'",
    .max = 64, .flag = "--home"};
inline constexpr Option force_link{.name = "force", .type = Type::flag, .since = "0.7.0",
    .help = "Go on although the link would delete or replace a site's own data", .flag = "--force"};
inline constexpr Option link_direction{.name = "direction", .type = Type::choice, .since = "0.6.0",
    .help = "Only the link from that site, or only the link to it", .choices = {"from", "to"}, .flag = "--direction"};
inline constexpr Option link_cursor{.name = "cursor", .type = Type::bytes, .since = "0.6.0",
    .help = "Continue from this cursor, which the previous call returned"};
inline constexpr Option repair_link{.name = "repair", .type = Type::flag, .since = "0.6.0",
    .help = "Start a resync of each partition that differs", .flag = "--repair"};
inline constexpr Option promoted_buckets{.name = "buckets", .type = Type::list, .since = "0.6.0",
    .help = "The buckets whose home moves here", .max = 1000};
inline constexpr Option promote_all{.name = "all", .type = Type::flag, .since = "0.6.0",
    .help = "Move the home of every bucket, also of future ones", .flag = "--all"};
inline constexpr Option promote_from{.name = "from", .type = Type::bytes, .since = "0.6.0",
    .help = "Move every home that is at this site", .max = 64, .flag = "--from"};
inline constexpr Option force_promotion{.name = "force", .type = Type::flag, .since = "0.6.0",
    .help = "Take over from a home that cannot be reached, and lose its writes that have not crossed",
    .flag = "--force"};
inline constexpr Option consumer_user{.name = "user", .type = Type::bytes, .since = "0.6.0",
    .help = "Only this user may read as the consumer", .max = 64, .flag = "--user"};
inline constexpr Option consumer_buckets{.name = "buckets", .type = Type::list, .since = "0.7.0",
    .help = "Keep only the deletes of these buckets; by default those of all", .max = 16};

inline constexpr Method link_methods[]{
  {.name = "link.call", .since = "0.6.0", .permission = Permission::link, .effect = Effect::idempotent,
   .target = Target::member, .help = "Serve a site that pulls from this cluster", .parameters = {&site_payload},
   .options = {&timeout_ms}, .result = "Opaque", .strict = true},
  {.name = "link.add", .since = "0.6.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::cluster, .help = "Begin to pull the data of another site",
   .parameters = {&site_name, &site_addresses}, .options = {&site_login, &first_home, &force_link},
   .result = "LinkAdded", .routes = {json_post("/v1/link/add")}, .strict = true},
  {.name = "link.set", .since = "0.6.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::cluster, .help = "Change a link's addresses or login. Empty ones stay as they are",
   .parameters = {&site_name, &site_addresses}, .options = {&site_login}, .result = "LinkAdded",
   .routes = {json_post("/v1/link/set")}, .strict = true},
  {.name = "link.suspend", .since = "0.6.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::cluster, .help = "Pause the links with a site, and keep no tombstones for them",
   .parameters = {&site_name}, .options = {&link_direction, &timeout_ms}, .result = "PolicyChange",
   .routes = {json_post("/v1/link/suspend")}, .strict = true},
  {.name = "link.resume", .since = "0.6.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::cluster, .help = "Continue the links with a site after a pause", .parameters = {&site_name},
   .options = {&link_direction, &force_link, &timeout_ms}, .result = "PolicyChange",
   .routes = {json_post("/v1/link/resume")}, .strict = true},
  {.name = "link.remove", .since = "0.6.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::cluster, .help = "End the links with a site, and keep the data", .parameters = {&site_name},
   .options = {&link_direction, &timeout_ms}, .result = "PolicyChange", .routes = {json_post("/v1/link/remove")},
   .strict = true},
  {.name = "link.wait", .since = "0.6.0", .permission = Permission::monitor, .effect = Effect::reads,
   .target = Target::cluster, .help = "Wait a few seconds for the writes before the first call to cross",
   .options = {&site_name, &link_cursor, &timeout_ms}, .result = "LinkProgress",
   .routes = {json_post("/v1/link/wait")}, .strict = true},
  {.name = "link.verify", .since = "0.6.0", .permission = Permission::admin, .effect = Effect::idempotent,
   .target = Target::cluster, .help = "Compare the next part of the data with a link's source",
   .options = {&site_name, &link_cursor, &repair_link}, .result = "LinkComparison",
   .routes = {json_post("/v1/link/verify")}, .strict = true},
  {.name = "link.promote", .since = "0.6.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::cluster, .help = "Make this site the home of some buckets' atomic keys and items",
   .options = {&promoted_buckets, &promote_all, &promote_from, &force_promotion, &timeout_ms}, .result = "Promoted",
   .routes = {json_post("/v1/link/promote")}, .strict = true},
  {.name = "feed.add", .since = "0.6.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::cluster, .help = "Add a consumer of the change feed, for which deletes are kept",
   .parameters = {&site_name}, .options = {&consumer_user, &timeout_ms, &consumer_buckets}, .result = "PolicyChange",
   .routes = {json_post("/v1/feed/add")}, .strict = true},
  {.name = "feed.remove", .since = "0.6.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::cluster, .help = "Remove a consumer of the change feed", .parameters = {&site_name},
   .options = {&timeout_ms}, .result = "PolicyChange", .routes = {json_post("/v1/feed/remove")}, .strict = true},
};
// clang-format on

}  // namespace starling::protocol
