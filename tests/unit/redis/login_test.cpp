#include <map>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "../gateway/names.hpp"
#include "fake_node.hpp"
#include "gateway/redis/command_table.hpp"

using namespace starling;
using namespace starling::gateway::redis;
using gateway::Names;

namespace {

/// Each user's token is "stl_" and the name.
struct SecuredNode : FakeNode {
  SecuredNode() {
    const std::map<std::string, ring::Grants> users{
        {"admin", {.admin = true}},         {"backup", {.backup = true}},     {"monitor", {.monitor = true}},
        {"other", {.write = {"redis1"}}},   {"read_all", {.read_all = true}}, {"reader", {.read = {"redis0"}}},
        {"write_all", {.write_all = true}}, {"writer", {.write = {"redis0"}}}};
    for (const auto& [name, grants] : users) policy.users.push_back({name, hash_token("stl_" + name), {}, grants});
    policy.upgrade = ring::Upgrade::to_0_5;
    gateway.access.set_policy(policy);
    gateway.access.set_mode(gateway::SecurityMode::secured);
    gateway.access.audit = [this](const gateway::AuditEvent& event) { audited.emplace_back(name_of(event.kind)); };
  }

  ring::Policy policy{.upgrade = ring::Upgrade::to_0_4, .secret = Secret{7}};
  Words audited;
};

/// Stated here, and not derived from the command table, so that a new command needs a decision.
std::map<std::string, Names> allowed_users() {
  const std::vector<std::pair<Names, Names>> rows{
      {"get mget exists strlen type ttl pttl expiretime pexpiretime watch scan keys dbsize "
       "getbit bitcount bitpos touch dump hget hmget hstrlen hgetall hkeys hvals hlen hexists hrandfield hscan llen "
       "lindex lrange lpos smembers sunion sinter sdiff scard sismember smismember srandmember sscan getrange substr "
       "zrange zrevrange zrangebyscore zrevrangebyscore zrangebylex zrevrangebylex zcount zlexcount zcard zscore "
       "zmscore zrank zrevrank zrandmember zscan eval_ro evalsha_ro script randomkey",
       "admin backup read_all reader write_all writer"},
      {"set setnx setex psetex getset getdel getex mset append incr incrby decr decrby incrbyfloat del unlink delifeq "
       "expire pexpire expireat pexpireat persist flushdb "
       "setbit restore hset hmset hsetnx hincrby hincrbyfloat hdel lpush rpush lpushx rpushx lpop rpop lmpop lmove "
       "rpoplpush lset linsert lrem ltrim sadd srem spop smove msetnx setrange zadd zincrby zrem zremrangebyrank "
       "zremrangebyscore zremrangebylex zpopmin zpopmax zmpop eval evalsha rename renamenx copy",
       "admin write_all writer"},
      {"flushall", "admin write_all"},
      {"hello select ping role echo time info client config command multi exec discard unwatch",
       "admin backup monitor other read_all reader write_all writer"}};
  std::map<std::string, Names> allowed;
  for (const auto& [names, users] : rows)
    for (const std::string& name : names) allowed[name] = users;
  return allowed;
}

}  // namespace

TEST_CASE("every command gives every caller the expected verdict") {
  const auto allowed = allowed_users();
  for (const Command& command : commands()) {
    if (command.name == "auth" || command.name == "quit") continue;
    Bytes line(command.name);
    const Names& users = allowed.at(line);
    for (int word = 1; word < std::abs(command.arity); ++word) line += " 1";
    for (const std::string& user : Names("nobody wrong admin backup monitor other read_all reader write_all writer")) {
      SecuredNode node;
      FakeClient client(node);
      if (user != "nobody") client("AUTH stl_" + user);
      node.audited.clear();
      const Bytes reply = client(line);
      INFO(user, ": ", line, ": ", reply);
      if (users.contains(user)) {
        const bool is_bulk = Names("scan keys randomkey dbsize flushdb flushall").contains(Bytes(command.name));
        CHECK(node.audited.empty() != is_bulk);
        CHECK(std::ranges::count(node.audited, "denied") == 0);
        CHECK_FALSE((reply.starts_with("-NOPERM") || reply.starts_with("-NOAUTH")));
        continue;
      }
      CHECK(reply.starts_with(line == "exec"                        ? "-EXECABORT"
                              : user == "nobody" || user == "wrong" ? "-NOAUTH"
                                                                    : "-NOPERM"));
      CHECK(node.requests == 0);
      CHECK_FALSE(node.audited.empty());
    }
  }
}

TEST_CASE_FIXTURE(SecuredNode, "a transaction needs the permissions of all its commands") {
  CHECK(FakeClient(*this)("AUTH stl_reader\nMULTI\nGET k\nSET k v\nEXEC").contains("-NOPERM"));
  CHECK(requests == 0);
}

TEST_CASE_FIXTURE(SecuredNode, "a user name must be the token's, or default") {
  FakeClient client(*this);
  CHECK(client("AUTH admin stl_reader").starts_with("-WRONGPASS"));
  CHECK(client("HELLO 3 AUTH reader guess").starts_with("-WRONGPASS"));
  CHECK(audited == Words{"login_failed", "login_failed"});
  CHECK(client.session->awaits_login());
  CHECK(client("AUTH reader stl_reader\nGET k") == "+OK $-1");
  CHECK(client("HELLO 3 AUTH default stl_writer\nGETDEL k").ends_with("*0 _"));
}

TEST_CASE_FIXTURE(SecuredNode, "a secured node closes a connection") {
  FakeClient client(*this);
  SUBCASE("without TLS") {
    client.session->set_remote({.tls = false});
    client.write("AUTH stl_admin\nGET k\n");
  }
  SUBCASE("that sends much before its login") { client.write("*2\r\n$4\r\nAUTH\r\n$99999\r\n" + Bytes(9000, 'x')); }
  SUBCASE("whose user is removed") {
    client("AUTH stl_writer");
    policy.users.pop_back();
    gateway.access.set_policy(policy);
    client.session->recheck();
  }
  CHECK(client.read().starts_with("-NOAUTH"));
  CHECK(client.session->closing());
  CHECK(requests == 0);
}

TEST_CASE_FIXTURE(SecuredNode, "clients can get their passwords before a cluster is secured") {
  gateway.access.set_mode(gateway::SecurityMode::open);
  CHECK(FakeClient(*this)("AUTH any\nSET k v") == "+OK +OK");
  gateway.access.set_mode(gateway::SecurityMode::mixed);
  CHECK(FakeClient(*this)("SET k v\nAUTH stl_reader\nSET k v").starts_with("+OK +OK -NOPERM"));
}

TEST_CASE_FIXTURE(SecuredNode, "an old password works until the node is secured") {
  gateway.access.set_mode(gateway::SecurityMode::mixed);
  CHECK(FakeClient(*this)("AUTH any\nSET k v\nAUTH app any\nSET k v") == "+OK +OK +OK +OK");
}

TEST_CASE_FIXTURE(SecuredNode, "a refusal that may pass lets no command escape its transaction") {
  FakeClient client(*this);
  CHECK(client("AUTH stl_admin") == "+OK");
  SUBCASE("a limit") {
    gateway.users.limits.requests = 0;
    CHECK(client("MULTI\nSET k v\nEXEC").starts_with("+OK +QUEUED *1 -EXECABORT"));
  }
  SUBCASE("an old list of users") {
    gateway.check_users = [calls = 0]() mutable {
      return ++calls == 1 ? fail(ErrorCode::not_ready, "old") : Result<>();
    };
    CHECK(client("MULTI\nSET k v\nEXEC") == "-NOT_READY old");
  }
  CHECK(requests == 0);
}

TEST_CASE_FIXTURE(SecuredNode, "a token that arrives without TLS is audited, and logs nobody in") {
  FakeClient client(*this);
  client.session->set_remote({.tls = false});
  CHECK(client("AUTH stl_writer\nGET k").ends_with("rediss://"));
  CHECK((audited.at(0) == "token_exposed" && client.session->closing() && requests == 0));
}

TEST_CASE_FIXTURE(SecuredNode, "a node without a ring calls no password wrong") {
  FakeClient client(*this);
  gateway.access.set_policy({});
  gateway.check_users = []() -> Result<> { return fail(ErrorCode::not_ready, "no ring"); };
  CHECK(client("AUTH stl_writer").starts_with("-NOT_READY"));
  CHECK(client("HELLO 3 AUTH writer stl_writer").starts_with("-NOT_READY"));
  gateway.check_users = [] { return Result<>(); };
  CHECK(client("GET k").starts_with("-NOAUTH"));
}
