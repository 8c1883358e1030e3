#pragma once

#include "protocol/backup.hpp"
#include "protocol/plain.hpp"

/// The methods about connections, nodes and the ring.
namespace starling::protocol {

inline constexpr std::size_t members_max = 1024;

constexpr Route json_get(std::string_view path) { return {{"GET", "HEAD"}, path, Format::json}; }
constexpr Route json_post(std::string_view path) { return {{"POST"}, path, Format::json}; }

// clang-format off
inline constexpr Option errors{.name = "errors", .type = Type::choice, .since = "0.1.0",
    .help = "This connection's error format", .choices = {"string", "map"}};
inline constexpr Option client_name{.name = "client", .type = Type::any, .since = "0.1.0",
    .help = "The client's name; nodes neither log nor store it"};
inline constexpr Option knows_types{.name = "types", .type = Type::flag, .since = "0.5.0",
    .help = "The client tells Redis collections from strings by the type in a result"};
inline constexpr Option token{.name = "token", .type = Type::bytes, .since = "0.4.0",
    .help = "The token of a login file"};
inline constexpr Option peers{.name = "peers", .type = Type::list, .since = "0.1.0",
    .help = "The peer addresses of the founding nodes", .max = members_max, .noun = "the founding peers"};
inline constexpr Option expected_nodes{.name = "expected_nodes", .type = Type::number, .since = "0.4.0",
    .help = "How large the cluster will grow; decides the number of partitions", .min = 1, .max = members_max,
    .flag = "--expected-nodes"};
inline constexpr Option nodes{.name = "nodes", .type = Type::one_or_list, .since = "0.1.0",
    .help = "Nodes, by name, id or peer address, or whole machines", .max = members_max, .noun = "the nodes"};
inline constexpr Option old_node{.name = "old", .type = Type::bytes, .since = "0.1.0", .help = "The member to replace"};
inline constexpr Option new_node{.name = "new", .type = Type::bytes, .since = "0.1.0",
    .help = "The node that takes its place"};
inline constexpr Option dry_run{.name = "dry_run", .type = Type::flag, .since = "0.1.0",
    .help = "Only report what would happen", .flag = "--dry-run", .never_ignored = true};
inline constexpr Option force{.name = "force", .type = Type::flag, .since = "0.1.0",
    .help = "Remove nodes after the loss of a majority", .flag = "--force"};
inline constexpr Option allow_skew{.name = "allow_skew", .type = Type::flag, .since = "0.4.0",
    .help = "Admit a node whose join is held because it would unbalance the zones", .flag = "--allow-skew"};
inline constexpr Option skip_checks{.name = "skip_checks", .type = Type::flag, .since = "0.5.0",
    .help = "Begin even if nodes lack space or memory, or other checks fail", .flag = "--skip-checks"};
inline constexpr Option replica_count{.name = "replicas", .type = Type::number, .since = "0.5.0",
    .help = "The number of replicas of each key", .min = 1, .max = 16};
inline constexpr Option allow_outage{.name = "allow_outage", .type = Type::flag, .since = "0.5.0",
    .help = "Accept that keys become unavailable, and check only that all other members are healthy",
    .flag = "--allow-outage"};
inline constexpr Option may_init{.name = "init", .type = Type::flag, .since = "0.6.0",
    .help = "Create the cluster if the named nodes and all seeds are in none", .flag = "--init"};
inline constexpr Option keep_surplus{.name = "keep_surplus", .type = Type::flag, .since = "0.6.0",
    .help = "Only add nodes, and keep the members that are not named", .flag = "--keep-surplus"};
inline constexpr Option installation{.name = "installation", .type = Type::bytes, .since = "0.6.0",
    .help = "Fail unless the asked node has this cluster.installation", .flag = "--installation"};
inline constexpr Option plan_join{.name = "join", .type = Type::one_or_list, .since = "0.1.0",
    .help = "Plan for these nodes to join", .max = members_max, .flag = "--join"};
inline constexpr Option plan_leave{.name = "leave", .type = Type::one_or_list, .since = "0.1.0",
    .help = "Plan for these members to leave", .max = members_max, .flag = "--leave"};
inline constexpr Option plan_remove{.name = "remove", .type = Type::one_or_list, .since = "0.1.0",
    .help = "Plan the removal of these members", .max = members_max, .flag = "--remove"};
inline constexpr Option plan_replace{.name = "replace", .type = Type::one_or_list, .since = "0.1.0",
    .help = "Plan to replace the first node by the second", .max = members_max, .flag = "--replace"};

inline constexpr Method cluster_methods[]{
  {.name = "ping", .since = "0.1.0", .permission = Permission::login, .effect = Effect::reads, .target = Target::node,
   .help = "Check that the node answers", .result = "\"pong\""},
  {.name = "hello", .since = "0.1.0", .permission = Permission::login, .effect = Effect::reads, .target = Target::node,
   .help = "Log in, and learn the node's features", .options = {&errors, &client_name, &token, &knows_types},
   .result = "Hello"},
  {.name = "cluster.members", .since = "0.1.0", .permission = Permission::monitor, .effect = Effect::reads,
   .target = Target::cluster, .help = "List the nodes that gossip knows", .result = "Array<Member>",
   .routes = {json_get("/v1/cluster/members")}},
  {.name = "cluster.ring", .since = "0.1.0", .permission = Permission::login, .effect = Effect::reads,
   .target = Target::cluster, .help = "Read the ring, to route requests", .result = "Ring",
   .routes = {json_get("/v1/cluster/ring")}},
  {.name = "cluster.http_members", .since = "0.6.0", .permission = Permission::login, .effect = Effect::reads,
   .target = Target::cluster, .help = "List the members' HTTP addresses and zones",
   .routes = {answering("HttpMembers", {{"GET", "HEAD"}, "/v2/members", Format::members})}, .rpc = false},
  {.name = "cluster.status", .since = "0.1.0", .permission = Permission::monitor, .effect = Effect::reads,
   .target = Target::cluster, .help = "Report the cluster's health", .result = "Status",
   .routes = {json_get("/v1/cluster/status")}},
  {.name = "cluster.init", .since = "0.1.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::node, .help = "Found a cluster", .parameters = {&peers}, .options = {&expected_nodes},
   .result = "Founded", .routes = {json_post("/v1/cluster/init")}},
  {.name = "cluster.join", .since = "0.1.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::cluster, .help = "Add nodes to the ring", .parameters = {&nodes},
   .options = {&allow_skew, &skip_checks, &dry_run, &timeout_ms}, .result = "Change",
   .routes = {json_post("/v1/cluster/join")}},
  {.name = "cluster.leave", .since = "0.1.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::cluster, .help = "Have running members hand over their data and leave", .parameters = {&nodes},
   .options = {&skip_checks, &dry_run, &timeout_ms}, .result = "Change",
   .routes = {json_post("/v1/cluster/leave")}},
  {.name = "cluster.remove", .since = "0.1.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::node, .help = "Remove dead members", .parameters = {&nodes},
   .options = {&force, &skip_checks, &dry_run, &timeout_ms}, .result = "Change",
   .routes = {json_post("/v1/cluster/remove")}},
  {.name = "cluster.replace", .since = "0.1.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::cluster, .help = "Give a member's place to a new node", .parameters = {&old_node, &new_node},
   .options = {&allow_skew, &skip_checks, &dry_run, &timeout_ms}, .result = "Change",
   .routes = {json_post("/v1/cluster/replace")}},
  {.name = "cluster.relabel", .since = "0.4.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::cluster, .help = "Apply the members' new zones, machines and weights",
   .options = {&skip_checks, &dry_run, &timeout_ms}, .result = "Change",
   .routes = {json_post("/v1/cluster/relabel")}},
  {.name = "cluster.regroup", .since = "0.6.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::cluster, .help = "Give nodes that share machines few replication partners",
   .options = {&skip_checks, &dry_run, &timeout_ms}, .result = "Change",
   .routes = {json_post("/v1/cluster/regroup")}, .strict = true},
  {.name = "cluster.replicas", .since = "0.5.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::cluster, .help = "Change the replica count", .parameters = {&replica_count},
   .options = {&skip_checks, &dry_run, &timeout_ms}, .result = "Change",
   .routes = {json_post("/v1/cluster/replicas")}, .strict = true},
  {.name = "cluster.reconcile", .since = "0.6.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::cluster, .help = "Take one step towards a cluster of exactly these nodes", .parameters = {&nodes},
   .options = {&may_init, &keep_surplus, &installation, &dry_run, &timeout_ms},
   .result = "ReconcileStep", .routes = {json_post("/v1/cluster/reconcile")}, .strict = true, .polled = true},
  {.name = "cluster.can_stop", .since = "0.5.0", .permission = Permission::monitor, .effect = Effect::reads,
   .target = Target::cluster, .help = "Tell whether every key keeps its quorum without these nodes",
   .parameters = {&nodes}, .options = {&allow_outage, &timeout_ms}, .result = "StopVerdict",
   .routes = {json_get("/v1/cluster/can_stop")}, .strict = true},
  {.name = "cluster.recover", .since = "0.5.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::node, .help = "Resume after most members were restored or damaged",
   .options = {&dry_run, &timeout_ms}, .result = "Change", .routes = {json_post("/v1/cluster/recover")},
   .strict = true},
  {.name = "cluster.abort", .since = "0.1.0", .permission = Permission::admin, .effect = Effect::once,
   .target = Target::cluster, .help = "Undo the ring change that is under way", .options = {&timeout_ms},
   .result = "Change", .routes = {json_post("/v1/cluster/abort")}},
  {.name = "cluster.plan", .since = "0.1.0", .permission = Permission::admin, .effect = Effect::reads,
   .target = Target::cluster, .help = "Show what a change would move",
   .options = {&plan_join, &plan_leave, &plan_remove, &plan_replace, &force, &dry_run, &timeout_ms},
   .result = "Change", .routes = {json_post("/v1/cluster/plan")}},
  {.name = "node.info", .since = "0.1.0", .permission = Permission::login, .effect = Effect::reads,
   .target = Target::node, .help = "Describe the node, with its default levels", .result = "NodeInfo",
   .routes = {json_get("/v1/node/info")}},
  {.name = "node.stats", .since = "0.1.0", .permission = Permission::monitor, .effect = Effect::reads,
   .target = Target::node, .help = "Read the node's counters", .result = "Counters",
   .routes = {json_get("/v1/node/stats")}},
  {.name = "repair.status", .since = "0.1.0", .permission = Permission::monitor, .effect = Effect::reads,
   .target = Target::node, .help = "Report when the node's partitions were last compared", .result = "RepairStatus",
   .routes = {json_get("/v1/repair/status")}},
  {.name = "repair.now", .since = "0.1.0", .permission = Permission::admin, .effect = Effect::idempotent,
   .target = Target::node, .help = "Compare the node's partitions now, and again after five seconds",
   .options = {&partition}, .result = "RepairBegun", .routes = {json_post("/v1/repair/now")}},
  {.name = "cluster.reclaim", .since = "0.5.0", .permission = Permission::admin, .effect = Effect::idempotent,
   .target = Target::member, .help = "Delete replaced large values, exclude members that are down, and begin to reap",
   .result = "Reclaimed", .routes = {json_post("/v1/cluster/reclaim")}},
  {.name = "cluster.erase", .since = "0.7.0", .permission = Permission::admin, .effect = Effect::idempotent,
   .target = Target::member, .help = "Reclaim, and have all members erase deleted data from their files",
   .result = "ErasureOrdered", .routes = {json_post("/v1/cluster/erase")}},
  {.name = "cluster.erasure", .since = "0.7.0", .permission = Permission::monitor, .effect = Effect::reads,
   .target = Target::member, .help = "Report up to what time deleted data has left the members' files",
   .result = "Erasure", .routes = {json_get("/v1/cluster/erasure")}},
  {.name = "node.health", .since = "0.2.0", .permission = Permission::none, .effect = Effect::reads,
   .target = Target::node, .help = "Check that the process runs",
   .routes = {{{"GET", "HEAD"}, "/healthz", Format::probe}}, .rpc = false},
  {.name = "node.ready", .since = "0.2.0", .permission = Permission::none, .effect = Effect::reads,
   .target = Target::node, .help = "Check that the node serves",
   .routes = {{{"GET", "HEAD"}, "/readyz", Format::probe}}, .rpc = false},
  {.name = "node.home", .since = "0.7.0", .permission = Permission::none, .effect = Effect::reads,
   .target = Target::node, .help = "Check that the node serves, and that its site is the home of a bucket",
   .options = {&bucket}, .routes = {{{"GET", "HEAD"}, "/homez", Format::probe}}, .rpc = false},
  {.name = "node.metrics", .since = "0.2.0", .permission = Permission::monitor, .effect = Effect::reads,
   .target = Target::node, .help = "Read the metrics for Prometheus",
   .routes = {{{"GET", "HEAD"}, "/metrics", Format::metrics}}, .rpc = false},
  {.name = "node.documents", .since = "0.2.0", .permission = Permission::login, .effect = Effect::reads,
   .target = Target::node, .help = "Fetch the status page, or the OpenAPI description",
   .routes = {{{"GET", "HEAD"}, "/", Format::page}, {{"GET", "HEAD"}, "/openapi.json", Format::openapi}}, .rpc = false},
};
// clang-format on

}  // namespace starling::protocol
