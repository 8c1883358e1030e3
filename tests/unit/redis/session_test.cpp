#include <sstream>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "fake_node.hpp"
#include "redis/commands.hpp"
#include "redis/encoding/dump.hpp"

using namespace starling;
using namespace starling::gateway::redis;

namespace {

using Atomic = wire::AtomicOperation::Kind;

struct Redis {
  /// Fails the next requests with these codes, and records all request ids.
  void fail_next(std::vector<std::optional<ErrorCode>> codes) {
    ids.clear();
    node.intercept = [this, codes](const port::AtomicRequest& request) {
      ids.push_back(request.operation.request_id);
      return ids.size() <= codes.size() ? codes[ids.size() - 1] : std::nullopt;
    };
  }

  /// Increments the key just before each of the next conditional writes.
  void race_next(int writes) {
    node.intercept = [this, writes](const port::AtomicRequest& request) mutable {
      if (request.operation.if_version && writes-- > 0) node.apply(request.key, {.kind = Atomic::add, .addend = 1});
      return std::nullopt;
    };
  }

  FakeNode node;
  FakeClient client{node};
  FakeClient other{node, {.multi_per_key = true}};
  std::vector<std::uint64_t> ids;
};

Bytes repeated(BytesView text, std::size_t times) {
  Bytes all;
  while (times-- > 0) all += text;
  return all;
}

Bytes set_sized(std::size_t bytes) {
  return fmt::format("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n${}\r\n{}\r", bytes, Bytes(bytes, 'v'));
}

}  // namespace

TEST_CASE_FIXTURE(Redis, "commands that follow each other on one key are one operation") {
  CHECK(client("SET k 1 EX 9\nSET k 2 NX\nINCR k\nEXPIRE k 5\nGET k\nTTL k\nDEL k") == "+OK $-1 :2 :1 $1 2 :5 :1");
  CHECK(node.requests == 1);
}

TEST_CASE_FIXTURE(Redis, "IFEQ and DELIFEQ compare the value") {
  CHECK(client("SET k a IFEQ ''\nDELIFEQ k ''\nSET k a") == "$-1 :0 +OK");
  CHECK(client("SET k b IFEQ x\nSET k b IFEQ x GET\nSET k b IFEQ a PX 50\nPTTL k") == "$-1 $1 a +OK :50");
  CHECK(client("SET k c IFEQ b NX\nSET k c IFEQ") == "-ERR syntax error -ERR syntax error");
  CHECK(client("DELIFEQ k a\nDELIFEQ k b\nEXISTS k\nSET k 1") == ":0 :1 :0 +OK");
  node.set_upgraded(false);
  race_next(1);
  CHECK(client("DELIFEQ k 1\nGET k") == ":0 $1 2");
}

TEST_CASE_FIXTURE(Redis, "deadlines do not depend on this node's clock") {
  node.gateway.wall_time = [] { return WallTime{9 * FakeNode::now_ms}; };
  CHECK(client("SET k v\nEXPIREAT k 1060\nTTL k\nAPPEND k w\nEXPIRETIME k") == "+OK :1 :60 :2 :1060");
}

TEST_CASE_FIXTURE(Redis, "beside 0.4.0, a transaction starts over after a conflict, and common writes queue") {
  node.set_upgraded(false);
  race_next(3);
  CHECK(client("MULTI\nINCR k\nINCR k\nEXEC") == "+OK +QUEUED +QUEUED *2 :4 :5");
  race_next(1'000'000);
  CHECK(client("GETSET k 0").starts_with("-OVERLOADED other clients keep changing key 'k'"));
  CHECK(client("SET k 1 EX 9\nDECRBY k 3\nTTL k\nEXPIRE k 5\nTTL k\nDEL k") == "+OK :-2 :9 :1 :5 :1");
  CHECK(client("HSET k a 1").contains("upgrade finish"));
}

TEST_CASE_FIXTURE(Redis, "EXEC does nothing if the watched key has changed") {
  client("WATCH k");
  SUBCASE("before EXEC") { other("SET k 1"); }
  SUBCASE("during EXEC") { race_next(1); }
  SUBCASE("and is absent again, but was read meanwhile") {
    other("SET k 1");
    client("GET k");
    other("DEL k");
  }
  CHECK(client("MULTI\nSET k mine\nEXEC") == "+OK +QUEUED *-1");
  CHECK(client("GET k") != "$4 mine");
  CHECK(client("WATCH k\nMULTI\nSET k mine\nEXEC") == "+OK +OK +QUEUED *1 +OK");
}

TEST_CASE_FIXTURE(Redis, "a transaction that cannot be kept is refused") {
  CHECK(client("MULTI\nSET a 1\nSET b 1\nEXEC").contains("redis.multi_key = \"per_key\""));
  for (const Bytes before : {"WATCH b", "WATCH a b", "WATCH a\nSELECT 1", "MULTI\nSELECT 2", "MULTI\nEVAL x 2 a b"})
    CHECK(other(before + "\nMULTI\nSET a 1\nEXEC").contains("-EXECABORT"));
  fail_next({ErrorCode::overloaded});
  CHECK(other("WATCH a\nGET a\nMULTI\nSET a 1\nEXEC").ends_with("an earlier WATCH failed"));
  CHECK(node.versions == 0);
  CHECK(other("MULTI\nSET a 1\nMGET a b\nINCR b\nEXEC").ends_with("*3 +OK *2 $1 1 $-1 :1"));
}

TEST_CASE_FIXTURE(Redis, "a transaction is refused from its second key on") {
  CHECK(client("MULTI\nSET a 1\nGET a") == "+OK +QUEUED +QUEUED");
  for (const Bytes command : {"SET b 1", "GET a", "EXEC"}) {
    const Bytes reply = client(command);
    CHECK(reply.starts_with(command == "EXEC" ? "-EXECABORT" : "-CROSSSLOT"));
    CHECK(reply.contains("redis.multi_key"));
  }
  for (const Bytes lines : {"WATCH a b\nMULTI", "WATCH a\nMULTI\nSET b 1", "MULTI\nGET c\nRPOPLPUSH a b"}) {
    const Bytes replies = client(lines + "\nDISCARD");
    CHECK((replies.contains("-CROSSSLOT") && !replies.contains("redis.multi_key") && replies.ends_with("+OK")));
  }
  CHECK(client("MULTI\nEXISTS b\nEXEC\nEXISTS a") == "+OK +QUEUED *1 :0 :0");
}

TEST_CASE_FIXTURE(Redis, "no part of a transaction applies beside a refused command") {
  const Bytes large(wire::atomic_value_bytes_max + 1, 'v');
  const auto encoded = [](const Words& words) {
    Bytes command = resp::array(words.size());
    for (const Bytes& word : words) command += resp::bulk(word);
    return command;
  };
  client("SET k old");
  for (const Words& words :
       {Words{"MSET", "k", large}, Words{"RESTORE", "k", "0", encode_dump(ValueType::string, large)},
        Words{"EVAL", "redis.call('get', 'l')", "0"}, Words{"EVAL", "redis.call('get', 'l')", "1", "k"},
        Words{"EVAL", "redis.call('publish', 'c', 'm')", "1", "k"}})
    CHECK(client("MULTI\nDEL k\n" + encoded(words) + "EXEC\nGET k").ends_with("$3 old"));
  CHECK(client.server.counters.unsupported == 5);
}

TEST_CASE_FIXTURE(Redis, "each kind of refusal is reported with its command and remedy, and without data") {
  std::vector<std::string> logged;
  client.server.log_warning = [&](const std::string& line) { logged.push_back(line); };
  const auto reports = [&](const Bytes& lines, BytesView command, BytesView remedy) {
    logged.clear();
    client(lines);
    wire::Usage usage;
    client.server.update(usage);
    return logged.size() == 1 && logged[0].contains(command) && logged[0].contains(remedy) &&
           !logged[0].contains("secret") && std::ranges::count(usage.warnings, logged[0]) == 1;
  };
  client("EVAL \"return {err = 'secret upgrade finish'}\" 0");
  CHECK(logged.empty());
  CHECK(reports("MULTI\nGET a\nSETEX secret 1 v\nEXEC", "'setex'", "redis.multi_key"));
  CHECK(reports("EVAL \"redis.call('get', 'secret')\" 1 k", "'eval'", "use one key"));
  CHECK(reports("PFADD secret 1", "'PFADD'", "docs/reference/redis.md"));
  CHECK(reports("SETRANGE secret 2000000 v", "'setrange'", "split it"));
  node.set_upgraded(false);
  CHECK(reports("HSET secret a 1", "'hset'", "upgrade finish"));
}

TEST_CASE_FIXTURE(Redis, "compiling a script takes steps from the node's budget") {
  const Bytes load = "SCRIPT LOAD '" + Bytes(60'000, ' ') + "'";
  client.server.budget.spend(client.server.budget.grant(0), 3 * ScriptBudget::steps_max - 150'000, false);
  CHECK(client(load).starts_with("$40"));
  CHECK(client(load).starts_with("-OVERLOADED"));
  CHECK(client("SCRIPT LOAD 'return 1'").starts_with("$40"));
}

TEST_CASE_FIXTURE(Redis, "the scripts of a transaction share one limit, also without keys") {
  const Bytes scripts = repeated("EVAL 'for i = 1, 15000 do end' 0\n", 1500);
  CHECK(client("MULTI\nSET k v\n" + scripts + "EXEC\nGET k").ends_with("split it $-1"));
}

TEST_CASE("the sets of one command have a limit together") {
  const Words sets(6, resp::array(100'000) + repeated("$1\r\na\r\n", 100'000));
  CHECK(combine_replies(*find_key_command("sunion"), sets, resp::Version::resp2).contains("name fewer keys"));
}

TEST_CASE_FIXTURE(Redis, "an expiry that only Starling refuses names the limit") {
  CHECK(client("SET k v EX 9999999999").ends_with("at most 100 years"));
  CHECK(client("PEXPIREAT k 9223372036854775807").contains("2^53"));
  CHECK(client("PEXPIRE k 9223372036854775807") == "-ERR invalid expire time in 'pexpire' command");
}

TEST_CASE_FIXTURE(Redis, "ZRANK takes the WITHSCORE of Redis 7.2") {
  CHECK(client("ZADD z 1.5 a 2 b\nZRANK z a WITHSCORE\nZREVRANK z a withscore") == ":2 *2 :0 $3 1.5 *2 :1 $3 1.5");
  CHECK(client("ZRANK z c WITHSCORE\nZRANK z c\nZRANK z a WITHSCORES") == "*-1 $-1 -ERR syntax error");
  CHECK(client("HELLO 3\nZRANK z b WITHSCORE\nZRANK none a WITHSCORE").ends_with("*2 :1 ,2 _"));
}

TEST_CASE_FIXTURE(Redis, "writes have no request id, so that the core gives them a session") {
  fail_next({});
  client("INCR k");
  client("INCR k");
  other("INCR k");
  CHECK(ids == std::vector<std::uint64_t>{0, 0, 0});
}

TEST_CASE_FIXTURE(Redis, "an error says IN_DOUBT exactly if a key may have changed") {
  using enum ErrorCode;
  fail_next({unavailable});
  CHECK(client("INCR k") == "-UNAVAILABLE injected");
  fail_next({in_doubt});
  CHECK(client("INCR k").starts_with("-IN_DOUBT"));
  fail_next({disk_full, disk_full});
  CHECK(client("MSET a 1 b 2") == "-DISK_FULL injected");
  fail_next({disk_full});
  CHECK(client("MSET a 1 b 2").starts_with("-IN_DOUBT"));
  CHECK_FALSE(client.session->closing());
}

TEST_CASE_FIXTURE(Redis, "a connection that has to close answers its running write first") {
  client.write("INCR k\nINCR l\n");
  client.session->on_shutdown();
  const Bytes replies = client.read();
  CHECK((replies.starts_with("-IN_DOUBT") && replies.contains("\r\n-NOT_READY")));
  other.write("INCR k\n");
  other.session->refuse({ErrorCode::overloaded, "no memory"});
  CHECK(other.read().starts_with("-IN_DOUBT"));
}

TEST_CASE_FIXTURE(Redis, "a pipeline runs to its end after the client has closed its side") {
  client.write("SET a 1\nSET b 2\nPING\nGET a\nDEL a");
  CHECK(client.session->end(client.asked));
  CHECK(client.read() == "+OK\r\n+OK\r\n+PONG\r\n$1\r\n1\r\n");
  CHECK(client.session->closing());
}

TEST_CASE_FIXTURE(Redis, "input is read ahead only for a client that sends before it reads") {
  client(set_sized(600'000));
  const Bytes megabyte = repeated("PING 12\n", 1 << 17) + "PING\n";
  client.write("GET k\nGET k\nGET k\n" + megabyte);
  CHECK_FALSE(client.session->wants_input());
  client.serve();
  CHECK_FALSE(client.session->mid_message());  // or a slow reader would time out as a slow sender
  int accepted = 1;
  for (; accepted < 100 && client.session->wants_input(); ++accepted) client.write(megabyte);
  CHECK(accepted == 64);
  CHECK(client.session->unread_bytes() < 1'300'000);
  CHECK(node.gateway.budget.used > 64 * megabyte.size());
}

TEST_CASE_FIXTURE(Redis, "exceeding a limit is an error that changes nothing") {
  CHECK(client(set_sized(wire::atomic_value_bytes_max)) == "+OK");
  CHECK(client(set_sized(wire::atomic_value_bytes_max + 1)).contains("at most 1048576 bytes"));
  CHECK(client("APPEND k v").contains("at most 1048576 bytes"));
  CHECK(client("MSET a 1 '' 2") == "-UNSUPPORTED a key has 1 to 4096 bytes, not 0");
  CHECK(client("DEL k " + Bytes(4097, 'k')).ends_with("not 4097"));
  CHECK(client("MGET" + repeated(" k", 65)).contains("would exceed"));
  CHECK(client("KEYS " + Bytes(1025, '*')).contains("at most 1024 bytes"));
  CHECK(client("MULTI\n" + repeated(set_sized(1 << 20) + '\n', 16) + "EXEC").contains("split it -EXECABORT"));
  CHECK(node.versions == 1);
  CHECK(client("COPY k l\nMGET" + repeated(" k l", 33)).contains("exceed 64 MiB"));
  CHECK(node.gateway.budget.used == 0);
}

TEST_CASE_FIXTURE(Redis, "an HTTP request is closed before any of it runs") {
  for (const Bytes start : {"GET /k HTTP/1.1", "POST / HTTP/1.1", "SET /k HTTP/1.0", "Host: a"}) {
    FakeClient browser(node);
    CHECK(browser(start + "\r\n\r\nSET k v").starts_with("HTTP/1.1 400"));
    CHECK(browser.session->closing());
  }
  CHECK(node.requests == 0);
}

TEST_CASE_FIXTURE(Redis, "a SCAN cursor needs neither its connection nor its key") {
  for (int n = 0; n < 50; ++n) client(fmt::format("SET k{} v", n));
  std::set<Bytes> seen;
  std::uint64_t cursor = 0;
  do {
    std::istringstream reply(FakeClient(node)(fmt::format("SCAN {} COUNT 7", cursor)));
    Bytes header;
    reply >> header >> header >> cursor >> header;
    REQUIRE(cursor <= gateway::integer_max);
    CHECK(header == (cursor == 0 ? "*1" : "*7"));
    for (Bytes key; reply >> header >> key;) {
      REQUIRE(seen.insert(key).second);
      if (seen.size() % 2 == 0) client("DEL " + key);
    }
  } while (cursor != 0);
  CHECK(seen.size() == 50);
}
