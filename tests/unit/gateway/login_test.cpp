#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "base/base64.hpp"
#include "visit.hpp"

using namespace starling;
using namespace starling::gateway;

TEST_CASE("before its login a connection learns nothing, and hello names the user") {
  Visit visit(Caller::Via::msgpack);
  for (const char* method : {"ping", "hello", "no.such_method", "kv.get"})
    CHECK(visit.send(request(1, method, array())).contains("UNAUTHENTICATED"));
  CHECK_FALSE(visit.log_in("stl_wrong").contains("stl_"));
  CHECK((visit.session->awaits_login() && visit.audited.back() == "login_failed  hello []"));
  CHECK(
      visit.log_in("stl_key").ends_with("\xa4user\xab"
                                        "cluster-key"));
  CHECK_FALSE(visit.session->awaits_login());
}

TEST_CASE("before its login a connection holds a few KiB") {
  const Bytes large_put = request(7, "kv.put", array("k", Bytes(100'000, 'v')));
  Visit stranger(Caller::Via::msgpack);
  CHECK(stranger.send(large_put.substr(0, 8000)).empty());
  CHECK(stranger.send(large_put.substr(8000, 1000)).starts_with("\x94\x01\x07"));
  CHECK(stranger.session->closing());

  Visit known(Caller::Via::msgpack);
  known.send(with_token(Caller::Via::msgpack, large_put.substr(0, 60'000), "stl_writer"));
  known.send(large_put.substr(60'000));
  CHECK(known.asked.size() == 2);

  for (const auto via : {Caller::Via::msgpack, Caller::Via::http}) {
    Visit visit(via);
    Bytes many;
    while (many.size() < 60'000) many += via == Caller::Via::http ? "GET / HTTP/1.1\r\n\r\n" : small_put();
    CHECK(visit.send(many).size() < 10'000);
    CHECK(visit.session->closing());
  }
  CHECK(Visit(Caller::Via::http).send("GET /" + Bytes(9000, 'a')).starts_with("HTTP/1.1 431"));
}

TEST_CASE("grants apply at once, and a removed or rotated login closes") {
  Visit visit(Caller::Via::msgpack);
  visit.log_in("stl_reader");
  CHECK(visit.serve(small_put()).contains("DENIED user reader may not write the default bucket"));
  visit.user("reader").grants.write = {""};
  CHECK(visit.apply_policy().empty());
  CHECK(visit.serve(small_put()).contains("siblings"));
  visit.user("reader").previous_token = std::exchange(visit.user("reader").token, hash_token("stl_new"));
  CHECK(visit.apply_policy().empty());
  SUBCASE("rotated") { visit.user("reader").previous_token.reset(); }
  SUBCASE("removed") { visit.policy.users.clear(); }
  CHECK(visit.apply_policy().contains("UNAUTHENTICATED"));
  CHECK((visit.session->closing() && visit.audited.back() == "logged_out reader  []"));
}

TEST_CASE("securing closes connections that were used without a login, and no fresh one") {
  Visit visit(Caller::Via::msgpack, SecurityMode::mixed);
  const auto fresh = visit.connect(Caller::Via::msgpack);
  CHECK(visit.serve(small_put()).contains("siblings"));
  visit.gateway.access.set_mode(SecurityMode::secured);
  fresh->recheck();
  CHECK(visit.apply_policy().contains("UNAUTHENTICATED"));
  CHECK((visit.session->closing() && !fresh->closing()));
}

TEST_CASE("a streamed upload ends when its grant is revoked") {
  Visit visit(Caller::Via::http);
  visit.send(
      with_token(Caller::Via::http, "PUT /v1/kv/k HTTP/1.1\r\nContent-Length: 900000\r\n\r\nsome", "stl_writer"));
  CHECK(visit.apply_policy().empty());
  visit.user("writer").grants = {};
  CHECK(visit.apply_policy().starts_with("HTTP/1.1 403"));
}

TEST_CASE("without TLS a secured node names the cause, and a mixed one manages no users") {
  for (const auto via : {Caller::Via::msgpack, Caller::Via::http}) {
    Visit visit(via, SecurityMode::secured, false);
    const Bytes bytes = via == Caller::Via::http ? "GET /healthz HTTP/1.1\r\n\r\n" : small_put();
    CHECK(visit.send(with_token(via, bytes, "stl_admin")).contains("only TLS"));
    CHECK((visit.session->closing() && visit.asked.empty()));
    CHECK(visit.audited.at(0) == "token_exposed admin  []");
  }
  Visit mixed(Caller::Via::msgpack, SecurityMode::mixed, false);
  mixed.log_in("stl_admin");
  CHECK(mixed.audited == std::vector<std::string>{"logged_in admin  []", "token_exposed admin  []"});
  CHECK(mixed.serve(request(1, "user.remove", array("reader"))).contains("UNAUTHENTICATED"));
  const Bytes refusal = Visit(Caller::Via::http, SecurityMode::mixed, false).send("GET /v1/user/list HTTP/1.1\r\n\r\n");
  CHECK((refusal.starts_with("HTTP/1.1 401") && !refusal.contains("Basic")));
}

TEST_CASE("HTTP logs in with each request, and refuses before the body") {
  Visit visit(Caller::Via::http);
  const auto basic = fmt::format("Authorization: basic {}\r\n", to_base64("anybody:stl_monitor"));
  CHECK(visit.serve("GET / HTTP/1.1\r\n" + basic + "\r\n").starts_with("HTTP/1.1 200"));
  CHECK(visit.serve("GET / HTTP/1.1\r\n\r\n").contains("WWW-Authenticate: Basic"));
  CHECK(visit.serve("GET /nowhere HTTP/1.1\r\n\r\n").starts_with("HTTP/1.1 401"));
  CHECK(visit.serve("GET / HTTP/1.1\r\nHost: rebound.example\r\n\r\n").starts_with("HTTP/1.1 421"));
  const std::string own = "GET / HTTP/1.1\r\nHost: localhost:4703\r\n" + basic;
  CHECK(visit.serve(own + "Origin: https://localhost:4703\r\n\r\n").starts_with("HTTP/1.1 200"));
  CHECK(visit.serve(own + "Origin: http://localhost:4703\r\n\r\n").starts_with("HTTP/1.1 403"));
  CHECK(visit
            .exchange(Caller::Via::http,
                      with_token(Caller::Via::http, "POST /v1/uploads?key=k HTTP/1.1\r\nHost: localhost:4703\r\n\r\n",
                                 "stl_writer"))
            .contains("Location: https://localhost:4703/v1/uploads/"));
  const Bytes refusal = visit.send("PUT /v1/kv/k HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 5\r\n\r\n");
  CHECK((refusal.starts_with("HTTP/1.1 401") && !refusal.contains("100 Continue")));
}

TEST_CASE("a secured node's probe gives its verdict alone") {
  Visit visit(Caller::Via::http);
  visit.send("GET /readyz HTTP/1.1\r\n\r\n");
  visit.session->reply(visit.asked.at(0).id, port::StatusReply{.problems = {{"n2 is down", "start it"}}});
  CHECK(visit.take().ends_with("\r\n\r\nnot ready\n"));
  CHECK(visit.session->awaits_login());
}

TEST_CASE("a user change reaches the core, and the audit log with its result") {
  Visit visit(Caller::Via::msgpack);
  visit.log_in("stl_admin");
  const Bytes hash = "0f" + Bytes(62, 'a');
  visit.send(request(1, "user.add", array("shop", hash, map("write", array("carts"), "roles", array("monitor")))));
  const ring::User user = std::get<port::PolicyRequest>(visit.asked.at(0).request).change.user;
  CHECK((user.token[0] == 0x0f && user.grants == ring::Grants{.write = {"carts"}, .monitor = true}));
  visit.session->reply(visit.asked.at(0).id, port::Failure{{ErrorCode::unavailable, "no majority"}});
  CHECK(visit.audited == std::vector<std::string>{"logged_in admin  []",
                                                  "requested admin user.add [shop monitor write=carts]",
                                                  "failed admin user.add [shop monitor write=carts]"});
  visit.send(request(2, "user.list", array()));
  visit.session->reply(visit.asked.at(1).id, port::UsersReply{{user}});
  CHECK(visit.take().ends_with(hash));
  CHECK(visit.send(request(3, "user.grant", array("shop", map("roles", array("root"))))).contains("INVALID"));
  const Bytes refusal = visit.send(request(4, "user.rotate", array("shop", "stl_secret")));
  CHECK((refusal.contains("INVALID") && !refusal.contains("stl_secret")));
}

TEST_CASE("each token expires by itself, which closes its connections and names its user in the audit log") {
  Visit visit(Caller::Via::msgpack);
  WallTime now{1000};
  visit.gateway.wall_time = [&] { return now; };
  visit.user("writer").previous_token = hash_token("stl_old");
  visit.user("writer").previous_expires_ms = 2000;
  visit.apply_policy();
  visit.log_in("stl_old");
  CHECK(visit.serve(small_put()).contains("siblings"));
  now = {2000};
  CHECK(visit.serve(small_put()).contains("has expired"));
  CHECK(visit.audited.back() == "login_failed writer kv.put []");
  CHECK(visit.apply_policy().contains("UNAUTHENTICATED"));
  CHECK(visit.exchange(Caller::Via::msgpack, with_token(Caller::Via::msgpack, small_put(), "stl_writer"))
            .contains("siblings"));
}

TEST_CASE("with an outdated list of users, every method but the metrics refuses them and serves the cluster key") {
  SampleStore prepared;
  prepared.secure();
  prepared.text_user = "admin";
  prepared.gateway.check_users = [] { return Result<>(fail(ErrorCode::not_ready, "outdated list")); };
  for (const Sample& sample : prepared.samples()) {
    CAPTURE(sample.bytes);
    const auto is_refused = [&](std::string_view token) {
      SampleStore store(prepared);
      const Bytes output = store.exchange(sample.via, with_token(sample.via, sample.bytes, token));
      return store.requests == prepared.requests &&
             (output.contains("outdated list") || output.starts_with("HTTP/1.1 503"));
    };
    const bool is_served = sample.method->permission == Permission::none || sample.method->name == "node.metrics";
    CHECK(is_refused("stl_admin") == !is_served);
    if (sample.via != Caller::Via::text) CHECK_FALSE(is_refused("stl_key"));
  }
}

TEST_CASE("every method that changes the ring tells the core who asks") {
  std::size_t changes = 0;
  for (const Method& method : protocol::methods) {
    if (method.permission != Permission::admin ||
        Names("cluster.init link.verify uploads.abort uploads.sweep").contains(method.name))
      continue;
    CAPTURE(method.name);
    Visit visit(Caller::Via::msgpack);
    visit.log_in("stl_admin");
    visit.send(visit.rpc_request(method, map()));
    const auto names_admin = [](const auto& asked) {
      if constexpr (requires { asked.requester; }) return asked.requester.value().token == hash_token("stl_admin");
      return false;
    };
    CHECK(std::visit(names_admin, visit.asked.at(0).request));
    ++changes;
  }
  CHECK(changes > 10);
}

TEST_CASE("a mixed node ignores a password from before the securing, but not a removed user's token") {
  Visit visit(Caller::Via::http, SecurityMode::mixed, false);
  const auto get = [&](std::string_view token) {
    return visit.serve(with_token(Caller::Via::http, "GET /v1/kv/none HTTP/1.1\r\n\r\n", token)).substr(9, 3);
  };
  CHECK(get("for-the-proxy") == "404");
  CHECK(visit.session->guard().is_anonymous());
  visit.policy.users.clear();
  visit.apply_policy();
  CHECK(get("stl_reader") == "401");
  CHECK(visit.audited.back() == "login_failed reader kv.get []");
}
