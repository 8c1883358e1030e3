#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/random.hpp"
#include "fake_node.hpp"
#include "redis/commands.hpp"

using namespace starling;
using namespace starling::gateway::redis;

namespace {

struct Pipelines {
  /// Returns the keys of each wave of concurrent requests. A first phase alone is in brackets.
  Bytes waves(FakeClient& from, const Bytes& lines) {
    Bytes text;
    for (from.write(lines + '\n'); !from.asked.empty(); from.write({})) {
      if (!text.empty()) text += ' ';
      for (const auto& [id, request, priority] : std::exchange(from.asked, {})) {
        const auto& atomic = std::get<port::AtomicRequest>(request);
        text += atomic.operation.has_program() ? Bytes(atomic.key.key()) : fmt::format("[{}]", atomic.key.key());
        from.session->reply(id, node.answer(request));
      }
    }
    from.read();
    return text;
  }

  /// Lets another client run commands just before some of the next requests, counted from 1.
  void interleave(const std::map<int, Bytes>& commands) {
    node.intercept = [this, commands, count = 0, inside = false](const port::AtomicRequest&) mutable {
      if (std::exchange(inside, true)) return std::nullopt;
      if (commands.contains(++count)) rival(commands.at(count));
      inside = false;
      return std::nullopt;
    };
  }

  void fail_writes_of(const Bytes& key, ErrorCode code) {
    node.intercept = [=](const port::AtomicRequest& request) {
      return request.key.key() == key && request.operation.may_write() ? std::optional(code) : std::nullopt;
    };
  }

  FakeNode node;
  FakeClient ordered{node};
  FakeClient per_key{node, {.pipeline_per_key = true}};
  FakeClient rival{node};
};

}  // namespace

TEST_CASE_FIXTURE(Pipelines, "by default only reads and first phases overlap") {
  CHECK(waves(ordered, "SET a 1\nINCR a\nSET b 1\nINCR a\nGET c") == "a[b] b[a] a c");
  CHECK(waves(ordered, "GET a\nGET b\nGET c\nGET d\nSET a 1") == "abcd bcd a");
  node.set_upgraded(false);
  ordered.write("GET a\nGET b\nGET c\n");
  CHECK(ordered.asked.size() == 1);
}

TEST_CASE_FIXTURE(Pipelines, "while the node has enough, a pipeline sends one command at a time") {
  FakeClient paced{node, {}, {.follows_node = true}};
  node.gateway.free_requests = 2;
  paced.write("GET a\nGET b\nGET c\nGET d\nGET e\n");
  CHECK(paced.asked.size() == 2);
  CHECK(paced.read() == "$-1\r\n$-1\r\n$-1\r\n$-1\r\n$-1\r\n");
}

TEST_CASE_FIXTURE(Pipelines, "overlapping reads never show a flag without its data") {
  ordered.write("GET other\nGET flag\nGET data\n");
  std::ranges::reverse(ordered.asked);
  interleave({{2, "SET data 1\nSET flag 1"}});
  CHECK(ordered("") == "$-1 $1 1 $1 1");
}

TEST_CASE_FIXTURE(Pipelines, "a read is repeated behind a key that was created and deleted between two passes") {
  interleave({{4, "SET b 1\nPING\nDEL b"}});
  CHECK(waves(ordered, "GET a\nGET b\nGET c") == "abc bc c");
}

TEST_CASE_FIXTURE(Pipelines, "a later pass only confirms the replies of unchanged keys") {
  ordered("MSET a 1 b 2 c 3 d 4");
  interleave({{5, "SET c 5"}});
  CHECK(ordered("GET a\nGET b\nGET c\nGET d") == "$1 1 $1 2 $1 5 $1 4");
  CHECK(node.confirmations == 3);  // d twice, because c has changed before it
  CHECK(node.gateway.budget.used == 0);
}

TEST_CASE_FIXTURE(Pipelines, "per_key keeps the orders that it promises") {
  CHECK(waves(per_key, "SET a 1\nSET b 1\nINCR a\nGET c\nSET z 1") == "abc z");
  CHECK(waves(per_key, "SET a 1\nDEL b\nMULTI\nINCR c\nEXEC\nGET b\nSET d 1\nGET z") == "ad bc z");
  CHECK(waves(per_key, "SET a 1\nSET b 1\nPING\nSET c 1\nMSET d 1 e 1\nGET f\nGET z") == "ab c de f z");
}

TEST_CASE_FIXTURE(Pipelines, "a deep pipeline answers like single commands, in whatever order its requests return") {
  Random random(1);
  FakeNode other;
  FakeClient one_by_one{other};
  for (FakeClient* client : {&ordered, &per_key}) {
    Bytes lines;
    Bytes expected;
    for (int count = 1; count <= 600; ++count) {
      constexpr std::array verbs{"GET", "GET", "GET", "INCR", "INCR", "DEL"};
      const char* verb = count % 200 == 0 ? "DEL k0" : verbs[random.next() % verbs.size()];
      const Bytes line = fmt::format("{} k{}\n", verb, random.next() % 90);
      one_by_one.write(line);
      expected += one_by_one.read();
      lines += line;
    }
    for (client->write(lines); !client->asked.empty();) {
      std::swap(client->asked[random.next() % client->asked.size()], client->asked.back());
      client->session->reply(client->asked.back().id, node.answer(client->asked.back().request));
      client->asked.pop_back();
      if (client->session->mid_message()) client->write({});
    }
    CHECK(client->read() == expected);
  }
}

TEST_CASE_FIXTURE(Pipelines, "a command alone answers as it does in a transaction") {
  FakeNode other;
  FakeClient in_multi{other};
  for (const KeyCommand& command : key_commands()) {
    if (command.is_script()) continue;
    Bytes line(command.name);
    for (int words = 1; words < std::abs(command.arity); ++words) line += " 1";
    CAPTURE(line);
    CHECK(in_multi("MULTI\n" + line + "\nEXEC") == "+OK +QUEUED *1 " + ordered(line));
  }
}

TEST_CASE_FIXTURE(Pipelines, "a failed write stops the writes behind it, but no read and no later pipeline") {
  for (FakeClient* client : {&ordered, &per_key})
    for (const ErrorCode code : {ErrorCode::in_doubt, ErrorCode::disk_full}) {
      CHECK((*client)("SET lock 1") == "+OK");
      fail_writes_of("data", code);
      const Bytes replies = (*client)("SET data 1\nDEL lock\nPING\nRENAME lock other\nSET lock 2\nGET lock");
      CHECK(replies.contains("an earlier write of its pipeline has failed +PONG -UNAVAILABLE"));
      CHECK(replies.ends_with("has failed $1 1"));
    }
  CHECK(ordered("GET data\nSET data 1\nGET data") == "$-1 -DISK_FULL injected $-1");
  fail_writes_of("data", ErrorCode::not_home);
  CHECK(ordered("GET data\nSET data 1\nGET data") == "$-1 -READONLY injected $-1");
}

TEST_CASE_FIXTURE(Pipelines, "a read that fails with a write does not report the write's error as its own") {
  for (FakeClient* client : {&ordered, &per_key}) {
    const auto check = [&](ErrorCode code, BytesView of_write, BytesView of_read) {
      fail_writes_of("k", code);
      CHECK((*client)("GET k\nINCR k\nGET k\nPING") == fmt::format("{0} {1} {0} +PONG", of_read, of_write));
    };
    check(ErrorCode::in_doubt, "-IN_DOUBT the command may have changed any of its keys: injected",
          "-UNAVAILABLE this read changed nothing, but its reply was lost with that of a write to its key: see the "
          "write's error, and read again");
    check(ErrorCode::unavailable, "-UNAVAILABLE injected",
          "-UNAVAILABLE this read was sent together with a write to its key, which failed: injected");
  }
  node.intercept = [](const port::AtomicRequest&) { return ErrorCode::timed_out; };
  CHECK(ordered("GET k\nGET k") == "-TIMED_OUT injected -TIMED_OUT injected");
}

TEST_CASE_FIXTURE(Pipelines, "a delete that a full disk refuses with another write is told to go alone") {
  for (FakeClient* client : {&ordered, &per_key}) {
    fail_writes_of("k", ErrorCode::disk_full);
    CHECK((*client)("DEL k\nSET k v\nPING") == fmt::format("{0} {0} +PONG",
                                                           "-DISK_FULL this write was refused together with others to "
                                                           "its key, so send it alone if it needs no space: injected"));
    fail_writes_of("k", ErrorCode::unavailable);
    CHECK((*client)("DEL k\nSET k v\nPING") == "-UNAVAILABLE injected -UNAVAILABLE injected +PONG");
  }
}

TEST_CASE_FIXTURE(Pipelines, "status suggests per_key for deep pipelines, and reports refusals") {
  const auto warnings = [&] {
    wire::Usage usage;
    ordered.server.update(usage);
    return fmt::format("{}", fmt::join(usage.warnings, "\n"));
  };
  Bytes sets;
  for (int key = 0; key < 20; ++key) sets += fmt::format("SET k{} v\n", key);
  ordered("SET a 1\nSET b 1");
  CHECK(warnings() == "");
  ordered(sets + "SUBSCRIBE news");
  CHECK(warnings().contains("redis.pipeline"));
  CHECK(warnings().contains("SUBSCRIBE"));
}

TEST_CASE_FIXTURE(Pipelines, "a stopping node answers what it has received, and closes without an error") {
  CHECK_FALSE(rival.session->wind_down());
  CHECK((rival.session->closing() && rival.read().empty()));
  ordered.write("INCR a\nMULTI\nINCR b\n");
  CHECK(ordered.session->wind_down());
  CHECK(ordered("") == ":1 +OK +QUEUED");
  CHECK(ordered("EXEC") == "*1 :1");
  CHECK(ordered.session->closing());
}

TEST_CASE_FIXTURE(Pipelines, "a script is known at every node, and finds the key that it does not declare") {
  const Bytes name = ordered("SCRIPT LOAD \"return redis.call('incr', ARGV[1])\"").substr(4);
  CHECK(rival(fmt::format("INCR k\nMULTI\nEVALSHA {} 0 k\nEXEC", name)) == ":1 +OK +QUEUED *1 :2");
  CHECK(rival(fmt::format("EVALSHA {} 1 other k", name)).contains("atomic only per key"));
  CHECK(rival(fmt::format("SCRIPT FLUSH\nEVALSHA {} 0 k", name)).starts_with("+OK -NOSCRIPT"));
  CHECK(ordered("EVAL 'return 1' 0") == ":1");
  CHECK(rival("EVALSHA E0E1F9FABFC9D4800C877A703B823AC0578FF8DB 0") == ":1");
}

TEST_CASE_FIXTURE(Pipelines, "RENAME keeps type and deadline, and loses no concurrent write") {
  ordered("RPUSH a 1\nEXPIRE a 9");
  interleave({{3, "RPUSH a 2"}});
  CHECK(ordered("RENAME a b\nEXISTS a\nLLEN b\nTTL b") == "+OK :0 :2 :9");
}

TEST_CASE_FIXTURE(Pipelines, "DBSIZE of a large database is one request") {
  for (int key = 0; key < 1500; ++key) ordered(fmt::format("SET k{} v", key));
  node.requests = 0;
  CHECK(ordered("DBSIZE") == ":1500");
  CHECK(node.requests == 1);
}
