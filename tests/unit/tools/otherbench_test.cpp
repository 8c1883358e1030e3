#include <doctest/doctest.h>

#include <array>

#include "otherbench/etcd.hpp"
#include "otherbench/keys.hpp"
#include "otherbench/redis.hpp"

namespace starling::otherbench {
namespace {

using namespace std::string_literals;

constexpr std::uint8_t data_frame = 0, headers_frame = 1, settings_frame = 4;

std::string frame(std::uint8_t type, std::uint8_t flags, std::uint8_t stream, const std::string& content) {
  return "\0\0"s + static_cast<char>(content.size()) + static_cast<char>(type) + static_cast<char>(flags) + "\0\0\0"s +
         static_cast<char>(stream) + content;
}

TEST_CASE("keys go to the slots that Redis gives them") {
  CHECK(slot_of("123456789") == 0x31c3);  // as the specification of Redis Cluster has it
  CHECK(slot_of("") == 0);
}

TEST_CASE("each key of a load is written once, by the master that has its slot") {
  const Plan plan{.store = Store::redis, .nodes = {}, .workload = Workload::load, .keys = 1000};
  std::size_t drawn = 0;
  for (const Target& target : {Target{"", 0, 0, 5000}, Target{"", 0, 5001, 16'383}}) {
    Keys keys(plan, target, 1);
    for (auto request = keys.draw(); request; request = keys.draw(), ++drawn) {
      CHECK(slot_of(request->key) >= target.first_slot);
      CHECK(slot_of(request->key) <= target.last_slot);
    }
  }
  CHECK(drawn == 1000);
}

TEST_CASE("a write to Redis is done when a replica has it") {
  Redis redis({.reads = false, .value = "v"});
  std::string out;
  redis.ask(std::array{Request{"a"}, Request{"b"}}, out);
  CHECK(out.starts_with("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\nv\r\n*3\r\n$3\r\nSET\r\n$1\r\nb\r\n"));
  CHECK(out.ends_with("WAIT\r\n$1\r\n1\r\n$4\r\n5000\r\n"));
  CHECK(redis.parse("+OK\r\n+OK\r\n:", out) == 10);
  CHECK(!redis.answered());
  CHECK(redis.parse(":1\r\n", out) == 4);
  CHECK(redis.answered());
  CHECK(redis.failed() == 0);

  redis.ask(std::array{Request{"a"}, Request{"b"}}, out);
  redis.parse("+OK\r\n+OK\r\n:0\r\n", out);
  CHECK(redis.answered());
  CHECK(redis.failed() == 2);
}

TEST_CASE("with WAITAOF, a write that the master or all replicas have not synced ends the run") {
  const auto answered = [](const std::string& reply) {
    Redis redis({.reads = false, .value = "v", .waits_for_sync = true});
    std::string out;
    redis.ask(std::array{Request{"a"}}, out);
    CHECK(out.contains("\r\nWAIT\r\n"));
    CHECK(out.ends_with("WAITAOF\r\n$1\r\n1\r\n$1\r\n1\r\n$4\r\n5000\r\n"));
    redis.parse("+OK\r\n:1\r\n" + reply, out);
    return redis.answered() && redis.failed() == 0;
  };
  CHECK(answered("*2\r\n:1\r\n:1\r\n"));
  CHECK(answered("*2\r\n:1\r\n:2\r\n"));
  CHECK(!answered("*2\r\n:1\r\n"));
  CHECK_THROWS(answered("*2\r\n:1\r\n:0\r\n"));
  CHECK_THROWS(answered("*2\r\n:0\r\n:2\r\n"));
  CHECK_THROWS(answered("-ERR unknown command\r\n"));
}

TEST_CASE("a read from Redis ends with the whole value; errors and missing keys count") {
  Redis redis({.reads = true, .value = {}});
  std::string out;
  redis.ask(std::array{Request{"a"}, Request{"b"}, Request{"c"}}, out);
  CHECK(redis.parse("$4\r\n\r\n", out) == 0);
  CHECK(redis.parse("$4\r\n\r\nvv\r\n$-1\r\n-MOVED 1 there\r\n", out) == 31);
  CHECK(redis.answered());
  CHECK(redis.failed() == 2);
  CHECK(redis.last_error() == "MOVED 1 there");
}

TEST_CASE("a request to etcd ends with its stream, and an answer without a message is an error") {
  Etcd etcd({.reads = false, .value = "v"});
  std::string out;
  etcd.ask(std::array{Request{"a"}, Request{"b"}}, out);
  CHECK(out.find("/etcdserverpb.KV/Put") != std::string::npos);
  const std::string answers =
      frame(headers_frame, 4, 1, "ok") + frame(data_frame, 0, 1, "message") + frame(headers_frame, 5, 1, "end");
  CHECK(etcd.parse(answers.substr(0, 12), out) == 11);
  CHECK(etcd.parse(answers.substr(11), out) == answers.size() - 11);
  CHECK(!etcd.answered());
  const std::string refusal = frame(headers_frame, 5, 3, "no");
  CHECK(etcd.parse(refusal, out) == refusal.size());
  CHECK(etcd.answered());
  CHECK(etcd.failed() == 1);
}

TEST_CASE("a range of etcd is bounded and linearizable, and must have the loaded keys with their values") {
  const auto pair = [](char digit) { return "\x12\x18\x0a\x10key-00000000000"s + digit + "\x10\x81\x01\x2a\x01v"; };
  const auto failures = [](const std::string& pairs, const std::string& value) {
    Etcd etcd({.value = value});
    std::string out;
    etcd.ask(std::array{Request{"key-000000000003", bench::RangeQuery{.key = 3, .limit = 2, .loaded = 9}}}, out);
    CHECK(out.contains("/etcdserverpb.KV/Range"));
    CHECK(out.ends_with("\x0a\x10key-000000000003\x12\x10key-000000000005\x18\x02"));
    const std::string message = "\0\0\0\0\0\x0a\x02\x18\x07"s + pairs + "\x20\x02";
    etcd.parse(frame(data_frame, 0, 1, message.substr(0, 20)) + frame(data_frame, 1, 1, message.substr(20)), out);
    CHECK(etcd.answered());
    return etcd.failed();
  };
  CHECK(failures(pair('3') + pair('4'), "v") == 0);
  CHECK(failures(pair('3') + pair('4'), "longer") == 1);
  CHECK(failures(pair('3'), "v") == 1);
  CHECK(failures(pair('3') + pair('3'), "v") == 1);
}

TEST_CASE("etcd gets the operations of kvbench's workload e") {
  Keys keys({.store = Store::etcd, .nodes = {}, .workload = Workload::e, .keys = 1000}, {}, 1);
  bench::Mix mix({.workload = bench::Workload::e, .keys = 1000});
  for (int i = 0; i < 200; ++i) {
    const bench::Mix::Drawn drawn = mix.draw();
    const Request request = keys.draw().value();
    CHECK(request.key.starts_with(bench::key_name(drawn.key)));
    CHECK((request.range ? request.range->limit : 0) == drawn.limit);
  }
}

TEST_CASE("settings of etcd are acknowledged") {
  Etcd etcd({.reads = true, .value = {}});
  std::string out;
  etcd.parse(frame(settings_frame, 0, 0, ""), out);
  CHECK(out == frame(settings_frame, 1, 0, ""));
}

}  // namespace
}  // namespace starling::otherbench
