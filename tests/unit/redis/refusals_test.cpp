// What Redis would run and Starling cannot has no effect, fails with a code that clients raise, and fails nothing else.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include "fake_node.hpp"
#include "redis/encoding/collection.hpp"
#include "redis/lua/script.hpp"

using namespace starling;
using namespace starling::gateway::redis;

namespace {

constexpr BytesView endless_script = "while true do end";

struct Refusing {
  /// Returns the first word of each reply.
  Bytes codes(const Bytes& lines) {
    client.write(lines + '\n');
    Bytes all;
    const Bytes replies = client.read();
    for (BytesView rest = replies; !rest.empty(); rest.remove_prefix(rest.find('\n') + 1))
      all.append(all.empty() ? "" : " ").append(rest.substr(0, rest.find_first_of(" \r")));
    return all;
  }

  FakeNode node;
  FakeClient client{node};
};

/// Runs a script on a key, and returns its reply.
Bytes run_alone(BytesView source, ScriptBudget& budget, ProgramInput input = {.key = "k"}) {
  Bytes unit;
  append_command(unit, std::array<BytesView, 4>{"eval", source, "1", "k"});
  const auto output = run_program(encode_program(resp::Version::resp2, std::array<BytesView, 1>{unit}), input, budget);
  return Bytes(decode_items(output.value().replies).value().at(0));
}

}  // namespace

TEST_CASE_FIXTURE(Refusing, "no refusal begins with ERR") {
  for (const Bytes& command :
       {Bytes("PUBLISH c m"), Bytes("EVAL 'return 1' 2 a b"), Bytes("LMOVE a b LEFT LEFT"),
        Bytes("SETRANGE k 2000000 v"), Bytes("SET k v EX 4000000000"), Bytes("GET ''"),
        Bytes("EVAL 'return redis.call([[xadd]], KEYS[1])' 1 k"), Bytes("CLIENT TRACKING on"),
        Bytes("EVAL 'return redis.call([[get]], [[other]])' 1 k"), Bytes("EVAL 'return string.rep([[x]], 1e8)' 0"),
        fmt::format("EVAL '{}' 1 k", endless_script)}) {
    CAPTURE(command);
    CHECK(codes(command) == "-UNSUPPORTED");
  }
  CHECK(codes("INCR\nSET k v\nINCR k\nCLUSTER INFO") == "-ERR +OK -ERR -ERR");
}

TEST_CASE_FIXTURE(Refusing, "a refused script undoes its transaction, whatever the limit") {
  for (const BytesView script : {endless_script, BytesView("return string.rep([[x]], 1e8)")}) {
    for (const BytesView keys : {"1 k", "0"}) {
      CHECK(codes(fmt::format("MULTI\nSET k paid\nEVAL '{}' {}\nEXEC\nEXISTS k", script, keys)) ==
            "+OK +QUEUED +QUEUED *2 -UNSUPPORTED -UNSUPPORTED :0");
    }
  }
  CHECK(codes("MULTI\nSET k paid\nSET '' v\nEXEC\nEXISTS k") == "+OK +QUEUED -UNSUPPORTED -EXECABORT :0");
}

TEST_CASE_FIXTURE(Refusing, "a script's own error undoes nothing, whatever its text") {
  CHECK(codes("MULTI\nSET k v\nEVAL 'return redis.error_reply([[ERR not supported by Starling: docs/reference/redis.md "
              "lists the commands]])' 1 k\nEXEC\nEXISTS k") == "+OK +QUEUED +QUEUED *2 +OK -ERR :1");
}

TEST_CASE_FIXTURE(Refusing, "a failed EXEC has a reply for each command") {
  node.intercept = [](const port::AtomicRequest&) { return ErrorCode::unavailable; };
  CHECK(codes("MULTI\nINCR k\nEXPIRE k 9\nEXEC") == "+OK +QUEUED +QUEUED *2 -UNAVAILABLE -UNAVAILABLE");
  CHECK(codes("WATCH k") == "-UNAVAILABLE");
  CHECK(codes("MULTI\nINCR k\nEXEC") == "+OK +QUEUED *1 -EXECABORT");
}

TEST_CASE_FIXTURE(Refusing, "a refused transaction leaves the commands behind it alone") {
  const Bytes lines = "MULTI\nSETRANGE k 2000000 v\nEXPIRE k 9\nEXEC\nINCR k\nSET other v";
  CHECK(codes(lines) == "+OK +QUEUED +QUEUED *2 -UNSUPPORTED -UNSUPPORTED :1 +OK");
  // A proposer of 0.5.0 fails the whole program instead.
  node.intercept = [first = true](const port::AtomicRequest&) mutable {
    return std::exchange(first, false) ? std::optional(ErrorCode::invalid) : std::nullopt;
  };
  CHECK(codes(lines) == "+OK +QUEUED +QUEUED *2 -ERR -ERR :2 +OK");
}

TEST_CASE_FIXTURE(Refusing, "the log and the status name a script that exceeds its limit") {
  std::string logged;
  client.server.log_warning = [&](const std::string& warning) { logged += warning; };
  codes(fmt::format("EVAL '{}' 1 k", endless_script));
  wire::Usage usage;
  client.server.update(usage);
  CHECK(logged.contains("the script " + script_name(endless_script)));
  CHECK(usage.warnings == std::vector{logged});
}

TEST_CASE("an endless script leaves steps for others") {
  constexpr BytesView long_script = "for i = 1, 300000 do end return 1";
  ScriptBudget budget;
  Instant now;
  int served = 0;
  for (int round = 0; round < 60; ++round) {
    budget.refill(now = now + 30ms);
    CHECK(run_alone(endless_script, budget).starts_with('-'));
    served += run_alone(long_script, budget) == ":1\r\n" ? 1 : 0;
  }
  CHECK(served == 60);
}

TEST_CASE("TIME only grows, within a millisecond and from one proposer to the next") {
  constexpr BytesView microseconds = "local t = redis.call('time') return t[1] * 1000000 + t[2]";
  const auto time_at = [&](ScriptBudget& node, std::uint64_t now_ms, std::uint64_t key_us) {
    return run_alone(microseconds, node, {.key = "k", .time = {{now_ms}, WallTime{now_ms}}, .script_time_us = key_us});
  };
  ScriptBudget first, second, third;
  CHECK(time_at(first, 5000, 0) == ":5000000\r\n");
  CHECK(time_at(first, 5000, 0) == ":5000001\r\n");
  CHECK(time_at(second, 4990, 5'000'001) == ":5000002\r\n");
  CHECK(time_at(third, 5000, 3'600'000'000) == ":5000000\r\n");  // a wrong clock has been corrected
}
