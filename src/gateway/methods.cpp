#include "gateway/methods.hpp"

#include <iterator>

#include "base/ensure.hpp"
#include "gateway/buckets.hpp"
#include "gateway/decode.hpp"

namespace starling::gateway {

namespace {

using AtomicKind = wire::AtomicOperation::Kind;
using Change = port::ChangeRequest::Kind;
using PolicyEdit = ring::PolicyChange::Kind;

constexpr Method::Limits one_value{.bytes = value_bytes_max};
constexpr Method::Limits atomic_value{.bytes = wire::atomic_value_bytes_max};
constexpr Method::Limits many_values{.bytes = value_bytes_max, .items = batch_items_max};

Route json_get(std::string_view path) { return {"GET HEAD", path, Format::json}; }
Route json_post(std::string_view path) { return {"POST", path, Format::json}; }

Method without_rpc(Method method) {
  method.rpc = false;
  return method;
}

Method user_method(Method method) {
  method.manages_users = true;
  return method;
}

Method strict(Method method) {
  method.strict = true;
  return method;
}

// clang-format off
/// Lists the busiest methods first: the table is searched in order.
std::vector<Method> data_methods() {
  const std::string reads = " r timeout_ms";
  const std::string writes = " w timeout_ms request_id retry_age_ms sloppy trace";
  const std::string stores = " context content_type ttl_ms expires_ms replace" + writes;
  const std::string atomics = " bucket timeout_ms request_id";
  const std::string atomic_writes = " retry_age_ms" + atomics;
  const std::string pages = " cursor limit keys_only versions" + reads;
  constexpr std::string_view key = "/v1/kv/{key}";
  constexpr std::string_view atomic_key = "/v1/atomic/{key}";
  constexpr std::string_view upload = "/v1/uploads/{upload}";
  return {
      {"kv.get", Permission::read, "key", "bucket" + reads + " large trace other_kind for_write", decode_get,
       {{"GET HEAD", key, Format::value}, {"GET HEAD", "/get", Format::value, true}}, {}, "get"},
      {"kv.put", Permission::write, "key value", "bucket" + stores, decode_put,
       {{"PUT POST", key, Format::value}, {"GET PUT POST", "/put", Format::value, true}}, one_value, "put"},
      {"kv.delete", Permission::write, "key", "bucket context" + writes, decode_delete,
       {{"DELETE", key, Format::value}}, {}, "del"},
      strict({"atomic.get", Permission::read, "key", "other_kind" + atomics, decode_atomic<AtomicKind::get>,
              {{"GET HEAD", atomic_key, Format::atomic}}}),
      strict({"atomic.put", Permission::write, "key value",
              "if_version if_absent ttl_ms keep_ttl queue_ms" + atomic_writes, decode_atomic<AtomicKind::put>,
              {{"PUT", atomic_key, Format::atomic}}, atomic_value}),
      strict({"atomic.add", Permission::write, "key integer", "ttl_ms" + atomic_writes, decode_atomic<AtomicKind::add>,
              {{"POST", atomic_key, Format::atomic}}}),
      strict({"atomic.delete", Permission::write, "key", "if_version if_value" + atomic_writes,
              decode_atomic<AtomicKind::remove>, {{"DELETE", atomic_key, Format::atomic}}, atomic_value}),
      strict({"atomic.watch", Permission::read, "key version", "bucket timeout_ms", decode_watch,
              {{"GET HEAD", "/v1/watch/{key}", Format::atomic}}}),
      strict({"kv.touch", Permission::write, "key ttl_ms", "bucket ttl_ms w timeout_ms request_id retry_age_ms",
              decode_touch, {{"PATCH", key, Format::value}}}),
      {"kv.exists", Permission::read, "key", "bucket" + reads, decode_get},
      {"kv.mget", Permission::read, "keys", "bucket" + reads + " large trace other_kind for_write", decode_mget,
       {{"POST", "/v1/batch/get", Format::batch}, {"POST", "/fetch", Format::pairs, true},
        {"POST", "/query", Format::pairs, true}}, many_values},
      {"kv.mput", Permission::write, "items", "bucket ttl_ms replace" + writes, decode_mput,
       {{"POST", "/v1/batch/put", Format::batch}, {"PUT POST", "/set", Format::pairs, true}}, many_values},
      without_rpc({"kv.mdelete", Permission::write, "", "bucket" + writes, decode_as<op::Batch>,
                   {{"POST", "/v1/batch/delete", Format::batch}}, many_values}),
      {"kv.scan", Permission::read, "", "bucket prefix" + pages, decode_scan,
       {{"GET HEAD", "/v1/kv", Format::listing}, {"GET", "/fetch", Format::pairs, true}}, many_values},
      {"kv.scan_all", Permission::read, "", pages, decode_scan_all, {}, many_values},
      strict({"atomic.scan", Permission::read, "", "prefix cursor limit keys_only versions r" + atomics,
              decode_atomic_scan<decode_scan>, {{"GET HEAD", "/v1/atomic", Format::listing}}, many_values}),
      strict({"atomic.scan_all", Permission::read, "", "cursor limit keys_only versions receipts r timeout_ms",
              decode_atomic_scan<decode_scan_all>, {}, many_values}),
      {"kv.read", Permission::read, "handle offset length", reads, decode_read,
       {{"GET HEAD", "/v1/large/{value}", Format::value}}, one_value},
      {"kv.upload_begin", Permission::write, "key", "bucket w timeout_ms", decode_upload_begin,
       {{"POST", "/v1/uploads", Format::upload}}},
      {"kv.upload_write", Permission::write, "upload value", "stored checksum w timeout_ms", decode_upload_write,
       {{"PUT", upload, Format::upload}}, one_value},
      {"kv.upload_find", Permission::write, "upload", "w timeout_ms", decode_upload_find,
       {{"GET HEAD", upload, Format::upload}}},
      {"kv.upload_commit", Permission::write, "upload", "checksum" + stores, decode_upload_commit,
       {{"POST", upload, Format::value}}},
      {"kv.upload_abort", Permission::write, "upload", "w timeout_ms", decode_upload_abort,
       {{"DELETE", upload, Format::upload}}},
      {"backup.read", Permission::backup, "partition", "cursor limit format" + reads, decode_backup_read, {},
       many_values},
      {"backup.write", Permission::backup, "key state", "rewind beside w timeout_ms request_id", decode_backup_write},
      {"backup.get", Permission::backup, "key", reads, decode_backup_get},
      {"backup.put", Permission::backup, "key value", "context expires_ms w timeout_ms request_id", decode_backup_put},
      strict({"backup.atomic_put", Permission::backup, "key value",
              "if_version version_min ttl_ms keep_ttl expires_ms receipts" + atomic_writes,
              decode_atomic<AtomicKind::put>, {}, atomic_value}),
  };
}

std::vector<Method> control_methods() {
  using enum Permission;
  const std::string changes = " dry_run timeout_ms";
  const std::string grants = " read write read_all write_all roles timeout_ms";
  return {
      {"ping", login, "", "", decode_as<op::Ping>},
      {"hello", login, "", "errors client token", decode_hello},
      {"cluster.members", monitor, "", "", decode_direct<port::MembersRequest>, {json_get("/v1/cluster/members")}},
      {"cluster.ring", login, "", "", decode_direct<port::RingRequest>, {json_get("/v1/cluster/ring")}},
      {"cluster.status", monitor, "", "", decode_direct<port::StatusRequest>, {json_get("/v1/cluster/status")}},
      {"cluster.init", admin, "peers", "expected_nodes", decode_init, {json_post("/v1/cluster/init")}},
      {"cluster.join", admin, "nodes", "allow_skew" + changes, decode_change<Change::join>, {json_post("/v1/cluster/join")}},
      {"cluster.leave", admin, "nodes", changes, decode_change<Change::leave>, {json_post("/v1/cluster/leave")}},
      {"cluster.remove", admin, "nodes", "force" + changes, decode_change<Change::remove>,
       {json_post("/v1/cluster/remove")}},
      {"cluster.replace", admin, "old new", "allow_skew" + changes, decode_with<read_replace>, {json_post("/v1/cluster/replace")}},
      {"cluster.relabel", admin, "", "dry_run timeout_ms", decode_with<read_relabel>, {json_post("/v1/cluster/relabel")}},
      strict({"cluster.recover", admin, "", changes, decode_with<read_recover>, {json_post("/v1/cluster/recover")}}),
      {"cluster.abort", admin, "", "timeout_ms", decode_with<read_abort>, {json_post("/v1/cluster/abort")}},
      {"cluster.plan", admin, "", "join leave remove replace force" + changes, decode_with<read_plan>,
       {json_post("/v1/cluster/plan")}},
      {"cluster.finish_upgrade", admin, "", "timeout_ms", decode_policy_change<PolicyEdit::finish_upgrade>,
       {json_post("/v1/cluster/finish_upgrade")}},
      strict({"bucket.list", login, "", "defaults_only timeout_ms", decode_bucket_list, {json_get("/v1/bucket/list")}}),
      strict({"bucket.set", admin, "name", "conflicts ttl_ms r w timeout_ms", decode_bucket_set,
              {json_post("/v1/bucket/set")}}),
      user_method({"user.list", backup, "", "", decode_direct<port::UsersRequest>, {json_get("/v1/user/list")}}),
      user_method({"user.add", admin, "name token_hash", "previous_token_hash" + grants,
                   decode_policy_change<PolicyEdit::add>, {json_post("/v1/user/add")}}),
      user_method({"user.grant", admin, "name", grants, decode_policy_change<PolicyEdit::grant>,
                   {json_post("/v1/user/grant")}}),
      user_method({"user.revoke", admin, "name", grants, decode_policy_change<PolicyEdit::revoke>,
                   {json_post("/v1/user/revoke")}}),
      user_method({"user.rotate", admin, "name token_hash", "keep_old timeout_ms",
                   decode_policy_change<PolicyEdit::rotate>, {json_post("/v1/user/rotate")}}),
      user_method({"user.remove", admin, "name", "timeout_ms", decode_policy_change<PolicyEdit::remove>,
                   {json_post("/v1/user/remove")}}),
      {"node.info", login, "", "", decode_direct<port::InfoRequest>, {json_get("/v1/node/info")}},
      {"node.stats", monitor, "", "", decode_direct<port::StatsRequest>, {json_get("/v1/node/stats")}},
      {"repair.status", monitor, "", "", decode_direct<port::RepairStatusRequest>, {json_get("/v1/repair/status")}},
      {"repair.now", admin, "", "partition", decode_repair_now, {json_post("/v1/repair/now")}},
      {"uploads.list", monitor, "", "recent", decode_uploads_list},
      {"uploads.abort", admin, "id", "", decode_uploads_abort},
      without_rpc({"node.health", none, "", "", decode_as<op::Ping>, {{"GET HEAD", "/healthz", Format::probe}}}),
      without_rpc({"node.ready", none, "", "", decode_ready,
                   {{"GET HEAD", "/readyz", Format::probe}}}),
      without_rpc({"node.metrics", monitor, "", "", decode_as<op::Metrics>,
                   {{"GET HEAD", "/metrics", Format::metrics}}}),
      without_rpc({"node.documents", monitor, "", "", decode_as<op::Ping>,
                   {{"GET HEAD", "/", Format::page}, {"GET HEAD", "/openapi.json", Format::openapi}}}),
      without_rpc({"uploads.sweep", admin, "", "", decode_as<op::Sweep>}),
  };
}
// clang-format on

}  // namespace

Names::Names(const char* text) {
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view name = rest.substr(0, rest.find(' '));
    if (!name.empty()) emplace_back(name);
    rest.remove_prefix(std::min(name.size() + 1, rest.size()));
  }
}

std::span<const Method> methods() {
  static const std::vector<Method> table = [] {
    std::vector<Method> all = data_methods();
    std::ranges::move(control_methods(), std::back_inserter(all));
    return all;
  }();
  return table;
}

const Method* find_method(std::string_view name) {
  for (const Method& method : methods())
    if (method.name == name) return &method;
  return nullptr;
}

const Method& method_named(std::string_view name) {
  const Method* method = find_method(name);
  ensure(method != nullptr, "a method is missing from the table");
  return *method;
}

}  // namespace starling::gateway
