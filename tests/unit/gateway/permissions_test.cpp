#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "samples.hpp"

using namespace starling;
using namespace starling::gateway;

namespace {

using Via = Caller::Via;

/// The users of SampleStore::secure() who may call each method, besides "admin" and "key". Stated here, and not derived
/// from the table's permissions, so that a new method needs a decision.
std::map<std::string, Names> expected_callers() {
  const Names everybody = "backup monitor nothing other read_all reader write_all writer yonder";
  const std::vector<std::pair<Names, Names>> rows{
      {"ping hello cluster.ring cluster.http_members node.documents node.info node.health node.ready bucket.list",
       everybody},
      {"node.home", everybody},
      {"kv.get kv.exists kv.mget kv.scan kv.read atomic.get atomic.watch atomic.scan",
       "reader writer read_all write_all backup"},
      {"item.get item.query item.count item.watch item.scan item.collections",
       "reader writer read_all write_all backup"},
      {"item.put item.delete item.touch item.mput item.delete_range", "writer write_all"},
      {"kv.scan_all atomic.scan_all item.scan_all feed.read", "read_all write_all backup"},
      {"kv.put kv.delete kv.mput kv.mdelete kv.touch atomic.put atomic.delete atomic.add", "writer write_all"},
      {"kv.upload_begin kv.upload_write kv.upload_find kv.upload_commit kv.upload_abort", "writer write_all"},
      {"bucket.audit", "writer write_all"},
      {"backup.read backup.write backup.get backup.put backup.atomic_put backup.close user.list", "backup"},
      {"backup.summary backup.read_ranges backup.finished backup.delete backup.atomic_get backup.atomic_delete",
       "backup"},
      {"cluster.members cluster.status node.stats repair.status uploads.list node.metrics", "monitor"},
      {"cluster.can_stop cluster.erasure link.wait", "monitor"},
      {"link.call", "yonder"},
      {"link.add link.set link.suspend link.resume link.remove link.verify link.promote feed.add feed.remove", ""},
      {"cluster.relabel cluster.regroup cluster.recover cluster.replicas cluster.reconcile", ""},
      {"cluster.init cluster.join cluster.leave cluster.remove cluster.replace cluster.abort cluster.plan", ""},
      {"cluster.finish_upgrade cluster.reclaim cluster.erase repair.now uploads.abort uploads.sweep bucket.set", ""},
      {"user.add user.grant user.revoke user.rotate user.remove backup.raise_versions", ""}};
  std::map<std::string, Names> callers;
  for (const auto& [names, users] : rows)
    for (const std::string& name : names) callers[name] = users;
  return callers;
}

/// Returns "OK", or the name of the error. Over MessagePack that is the response with msgid 1.
std::string verdict_of(Via via, const Bytes& output) {
  if (via == Via::http) {
    const std::map<Bytes, std::string> names{{"401", "UNAUTHENTICATED"}, {"403", "DENIED"}, {"404", "UNSUPPORTED"}};
    return output.at(9) == '2' ? "OK" : names.contains(output.substr(9, 3)) ? names.at(output.substr(9, 3)) : output;
  }
  if (via == Via::text) return output.starts_with("ERROR ") ? output.substr(6, output.find(' ', 6) - 6) : "OK";
  for (std::size_t at = 0; at < output.size();) {
    const auto response = msgpack::unpack(output.data(), output.size(), at);
    const msgpack::object* items = response->via.array.ptr;
    if (items[1].via.u64 != 1) continue;
    const std::string error = items[2].is_nil() ? "OK" : items[2].as<std::string>();
    return error.substr(0, error.find(' '));
  }
  return "no response";
}

struct Secured : SampleStore {
  Secured() { secure(); }

  Bytes as(const std::string& user, Via via, const Bytes& bytes) {
    text_user = user;
    return exchange(via, user.empty() ? bytes : with_token(via, bytes, "stl_" + user));
  }
  std::string verdict(const std::string& user, Via via, const Bytes& bytes) {
    return verdict_of(via, as(user, via, bytes));
  }
  std::string rpc(const std::string& user, std::string_view method, const Packed& params) {
    return verdict(user, Via::msgpack, request(1, method, params));
  }
  Bytes web(const std::string& user, std::string_view line, std::string_view body = {}) {
    return as(user, Via::http, fmt::format("{} HTTP/1.1\r\nContent-Length: {}\r\n\r\n{}", line, body.size(), body));
  }
  /// Returns the bytes of the first field with this name in a result.
  Bytes field(const std::string& user, std::string_view method, const Packed& params, std::string_view name) {
    const Bytes output = as(user, Via::msgpack, request(1, method, params));
    Bytes label;
    pack_one(label, name);
    const std::size_t at = output.find(label);
    REQUIRE(at != Bytes::npos);
    return msgpack::unpack(output.data() + at + label.size(), output.size() - at - label.size())->as<std::string>();
  }
};

void check_matrix(SecurityMode mode) {
  const auto callers = expected_callers();
  REQUIRE(callers.size() == protocol::methods.size());
  for (const Method& method : protocol::methods) REQUIRE(callers.contains(std::string(method.name)));
  Secured prepared;
  ring::Policy earlier = prepared.policy;
  earlier.users.push_back({"removed", hash_token("stl_removed"), {}, {.admin = true}});
  prepared.gateway.access.set_policy(earlier);
  prepared.secure(mode);
  Names users = "wrong removed key admin backup monitor nothing other read_all reader write_all writer yonder";
  users.emplace_back();
  for (const Sample& sample : prepared.samples()) {
    const std::string name(sample.method->name);
    for (const std::string& user : users) {
      const bool unknown =
          user.empty() || user == "wrong" || user == "removed" || (user == "key" && sample.via == Via::text);
      const bool anonymous = user.empty() || (unknown && sample.via == Via::text);
      std::string expected = user == "admin" || user == "key" || callers.at(name).contains(user) ? "OK" : "DENIED";
      if (unknown) expected = "UNAUTHENTICATED";
      if (anonymous && mode == SecurityMode::mixed && !name.starts_with("user.")) expected = "OK";
      if (name == "node.health" || name == "node.ready" || name == "node.home") expected = "OK";
      if (mode == SecurityMode::open) expected = name.starts_with("user.") ? "UNSUPPORTED" : "OK";
      CAPTURE(sample.bytes);
      CAPTURE(user);
      Secured store(prepared);
      std::size_t served = 0;
      store.trouble = [&](const port::ClientRequest& asked) -> std::optional<Error> {
        served += sample.via != Via::msgpack || !std::holds_alternative<port::InfoRequest>(asked) || unknown;
        return std::nullopt;
      };
      CHECK(store.verdict(user, sample.via, sample.bytes) == expected);
      if (expected != "OK" && mode != SecurityMode::open) CHECK(served == 0);
    }
  }
}

}  // namespace

TEST_CASE("every method, protocol and route gives every caller the expected verdict") {
  SUBCASE("secured") { check_matrix(SecurityMode::secured); }
  SUBCASE("mixed") { check_matrix(SecurityMode::mixed); }
  SUBCASE("open") { check_matrix(SecurityMode::open); }
}

TEST_CASE("one item of another bucket refuses a whole batch") {
  Secured store;
  const std::size_t before = store.requests;
  for (const std::string verb : {"get", "put", "delete"})
    CHECK(store
              .web("other", "POST /v1/batch/" + verb + "?bucket=other",
                   R"([{"key":"a","value":"1"},{"key":"film","bucket":"","value":"1"}])")
              .starts_with("HTTP/1.1 403"));
  CHECK(store.requests == before);
}

TEST_CASE("no grant opens the reserved bucket, and no bucket's name selects all buckets") {
  Secured store;
  CHECK(store.rpc("admin", "kv.get", array("i", map("bucket", bin(ring::reserved_bucket)))) == "INVALID");
  CHECK(store.rpc("other", "kv.scan", array(map("bucket", bin(port::every_bucket)))) == "INVALID");
  const large::UploadToken reserved{.key = *ring::Key::make(ring::reserved_bucket, "i")};
  CHECK(store.rpc("admin", "kv.upload_commit", array(bin(encode(reserved)))) == "INVALID");
}

TEST_CASE("no plain write reaches an atomic key") {
  Secured store;
  const ring::Key atomic = *ring::Key::make_atomic("", "lock");
  const Packed reserved = map("bucket", bin(ring::reserved_bucket));
  const std::size_t before = store.writes;
  CHECK(store.rpc("admin", "kv.put", array(bin(atomic.bytes.substr(atomic.bytes.find('\0') + 1)), "v", reserved)) ==
        "INVALID");
  CHECK(store.rpc("admin", "kv.upload_commit", array(bin(encode(large::UploadToken{store.open.upload, atomic})))) ==
        "INVALID");
  for (const char* method : {"backup.put", "backup.write"})
    CHECK(store.rpc("admin", method, array(bin(atomic.bytes), "v")) == "INVALID");
  CHECK(store.writes == before);
  CHECK(store.rpc("admin", "atomic.put", array("k", "v", reserved)) == "INVALID");
  CHECK(store.rpc("other", "atomic.scan", array(map("bucket", bin(port::every_bucket)))) == "INVALID");
  CHECK(store.rpc("writer", "atomic.put", array("k", "v", map("version_min", 9))) == "INVALID");
}

TEST_CASE("the cursor of an atomic listing hides the keys of other buckets") {
  Secured store;
  const auto session = store.connect(Via::msgpack);
  std::vector<Asked> asked;
  session->feed(with_token(Via::msgpack, request(1, "atomic.scan", array()), "stl_reader"), asked);
  session->reply(asked.at(1).id, port::ScanReply{{}, "\x01..hidden-key"});
  Bytes output;
  session->take_output(output);
  CHECK(verdict_of(Via::msgpack, output) == "OK");
  CHECK_FALSE(output.contains("hidden-key"));
}

TEST_CASE("a bucket's size and defaults are shown to its readers and to monitors, and their change is audited") {
  Secured store;
  for (const char* user : {"other", "monitor", "backup"})
    CHECK(store.web(user, "GET /v1/bucket/list").contains(R"("keys":7,"bytes":90,"conflicts":"latest")"));
  CHECK(store.web("reader", "GET /v1/bucket/list").contains(R"({"buckets":[]})"));
  std::string log;
  store.gateway.access.audit = [&](const AuditEvent& event) {
    log = fmt::format("{} {} {}", event.user, name_of(event.kind), event.subject);
  };
  store.rpc("admin", "bucket.set", array("cache", map("conflicts", "latest", "ttl_ms", 5, "r", 2, "w", "default")));
  CHECK(log == "admin succeeded cache conflicts=latest ttl_ms=5 r=2 w=default");
}

TEST_CASE("an upload token that is unsigned or altered needs write_all") {
  Secured store;
  const Bytes own = store.field("other", "kv.upload_begin", array("k", map("bucket", "other")), "upload");
  const Bytes next = store.field("other", "kv.upload_write", array(bin(own), "bytes"), "upload");
  CHECK(store.rpc("writer", "kv.upload_commit", array(bin(next))) == "DENIED");

  const large::UploadToken genuine = large::decode_upload_token(next).value();
  std::vector<large::UploadToken> altered(4, genuine);
  altered[0].upload = store.manifest.upload;
  altered[1].key = *ring::Key::make("other", "another");
  altered[2].bytes += 1;
  altered[3].mac.reset();
  for (const large::UploadToken& token : altered) {
    for (const char* method : {"kv.upload_find", "kv.upload_commit", "kv.upload_abort"})
      CHECK(store.rpc("other", method, array(bin(encode(token)))) == "DENIED");
    CHECK(store.rpc("other", "kv.upload_write", array(bin(encode(token)), "x")) == "DENIED");
    CHECK(store.web("other", "POST " + http::path_of(token)).starts_with("HTTP/1.1 403"));
  }
  CHECK(store.rpc("write_all", "kv.upload_find", array(bin(encode(altered[3])))) == "OK");
  CHECK(store.rpc("other", "kv.upload_commit", array(bin(next))) == "OK");

  const Bytes begun = store.web("writer", "POST /v1/uploads?key=k");
  const std::string path = http::Json::parse(begun.substr(begun.find('{')))["upload"];
  CHECK(store.web("writer", "PUT " + path, "bytes").starts_with("HTTP/1.1 200"));
}

TEST_CASE("every read returns handles that work for readers of that bucket alone") {
  Secured store;
  const Bytes handle = store.signer().handle(store.manifest);
  CHECK(store.field("reader", "kv.get", array("film", map("large", true)), "read") == handle);
  CHECK(store.field("reader", "kv.mget", array(array("a", "film"), map("large", true)), "read") == handle);
  const std::string path = http::path_of(store.manifest, store.signer());
  CHECK(store.web("reader", "POST /v1/batch/get", R"(["film", "a"])").contains(path));
  CHECK(store.web("reader", "POST /fetch", R"([{"encoding":"string","data":"film"}])").contains(path));
  CHECK(store.as("reader", Via::http, "GET /v1/kv/film HTTP/1.1\r\nAccept: application/json\r\n\r\n").contains(path));

  const Bytes forged = large::Signer{Secret{8}, ring::Key::make("other", "k")->bytes}.handle(store.manifest);
  for (const Bytes& foreign : {handle, forged, encode(store.manifest)})
    CHECK(store.rpc("other", "kv.read", array(bin(foreign), 0, 5)) == "DENIED");
  CHECK(store.rpc("reader", "kv.read", array(bin(encode(store.manifest)), 0, 5)) == "DENIED");
  for (const char* user : {"read_all", "backup"})
    CHECK(store.rpc(user, "kv.read", array(bin(encode(store.manifest)), 0, 5)) == "OK");

  const large::Signature signature = store.signer().sign(store.manifest);
  CHECK_FALSE(is_genuine(store.policy.secret, {store.open.upload, store.manifest.bytes, store.chunk}, signature));
  CHECK_FALSE(is_genuine(store.policy.secret, store.manifest, {ring::Key::make("other", "k")->bytes, signature.mac}));
}

TEST_CASE("a value that imitates a manifest stays a plain value") {
  Secured store;
  const Bytes imitation = format::large::wrap({store.manifest, {}});
  CHECK(store.web("other", "PUT /v1/kv/k?bucket=other", imitation).starts_with("HTTP/1.1 200"));
  CHECK(store.web("other", "GET /v1/kv/k?bucket=other").ends_with("\r\n\r\n" + imitation));
}

TEST_CASE("a scan signs its handles, and its cursor hides the keys of other buckets") {
  Secured store;
  const auto session = store.connect(Via::msgpack);
  std::vector<Asked> asked;
  session->feed(with_token(Via::msgpack, request(1, "kv.scan", array()), "stl_reader"), asked);
  const Bytes cursor = "\x01..hidden-key";
  session->reply(asked.at(1).id, port::ScanReply{{{"film", {format::large::wrap({store.manifest, {}})}, "c"}}, cursor});
  Bytes output;
  session->take_output(output);
  CHECK(output.contains(store.signer().handle(store.manifest)));
  CHECK_FALSE(output.contains("hidden-key"));

  Bytes encrypted = output.substr(output.find("\xa6"
                                              "cursor") +
                                  9);
  session->feed(request(2, "kv.scan", array(map("cursor", bin(encrypted)))), asked);
  CHECK(std::get<port::ScanRequest>(asked.at(2).request).cursor == cursor);
  encrypted.back() ^= 1;
  CHECK(store.rpc("reader", "kv.scan", array(map("cursor", bin(encrypted)))) == "INVALID");
}

TEST_CASE("a link's problem names its key only to those who may read it") {
  port::StatusReply status;
  status.links.emplace_back().problem = "a chunk is lost";
  status.links.back().key = ring::Key::make("payroll", "secret-name").value().bytes;
  for (const std::string user : {"monitor", "admin"}) {
    Secured store;
    const auto session = store.connect(Via::msgpack);
    std::vector<Asked> asked;
    session->feed(with_token(Via::msgpack, request(1, "cluster.status", array()), "stl_" + user), asked);
    session->reply(asked.at(1).id, status);
    Bytes output;
    session->take_output(output);
    CHECK(output.contains("a chunk is lost"));
    CHECK(output.contains("secret-name") == (user == "admin"));
  }
}

TEST_CASE("a monitor sees uploads without their keys") {
  Secured store;
  CHECK(store.field("admin", "uploads.list", array(), "key") == "film");
  CHECK(store.field("monitor", "uploads.list", array(), "key").empty());
}
