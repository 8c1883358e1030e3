#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "base/base64.hpp"
#include "samples.hpp"

using namespace starling;
using namespace starling::gateway;

namespace {

/// One connection to a secured gateway, whose core answers only when told to.
struct Visit : SampleStore {
  explicit Visit(Caller::Via via, SecurityMode mode = SecurityMode::secured, bool tls = true) {
    secure(mode);
    remote.tls = tls;
    gateway.access.audit = [this](const AuditEvent& event) {
      audited.push_back(fmt::format("{} {} {} [{}]", name_of(event.kind), event.user, event.method, event.subject));
      CHECK(event.remote == remote.address);
    };
    session = connect(via);
  }

  Bytes take() {
    Bytes output;
    session->take_output(output);
    session->wrote(output.size());
    return output;
  }
  Bytes send(BytesView bytes) {
    session->feed(bytes, asked);
    return take();
  }
  Bytes serve(BytesView bytes) {
    session->feed(bytes, asked);
    for (Asked& one : std::exchange(asked, {})) session->reply(one.id, answer(std::move(one.request)));
    return take();
  }
  Bytes log_in(std::string_view token) { return serve(with_token(Caller::Via::msgpack, {}, token)); }
  ring::User& user(std::string_view name) { return *std::ranges::find(policy.users, name, &ring::User::name); }
  Bytes apply_policy() {
    gateway.access.set_policy(policy);
    session->recheck();
    return take();
  }

  std::unique_ptr<Conversation> session;
  std::vector<Asked> asked;
  std::vector<std::string> audited;
};

Bytes small_put() { return request(1, "kv.put", array("k", "v")); }

}  // namespace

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
  }
  Visit mixed(Caller::Via::msgpack, SecurityMode::mixed, false);
  mixed.log_in("stl_admin");
  CHECK(mixed.audited == std::vector<std::string>{"token_exposed admin  []"});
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
  CHECK(visit.audited == std::vector<std::string>{"requested admin user.add [shop monitor write=carts]",
                                                  "failed admin user.add [shop monitor write=carts]"});
  visit.send(request(2, "user.list", array()));
  visit.session->reply(visit.asked.at(1).id, port::UsersReply{{user}});
  CHECK(visit.take().ends_with(hash));
  CHECK(visit.send(request(3, "user.grant", array("shop", map("roles", array("root"))))).contains("INVALID"));
  const Bytes refusal = visit.send(request(4, "user.rotate", array("shop", "stl_secret")));
  CHECK((refusal.contains("INVALID") && !refusal.contains("stl_secret")));
}
