#include <set>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "redis/commands.hpp"
#include "redis/encoding/dump.hpp"
#include "support/redis_key.hpp"
#include "wire/atomic_operation.hpp"

// What Redis cannot be asked about. tests/system/redis_differential_test.py compares the rest with it.

namespace starling::redis_programs_tests {

using namespace redis;

namespace {

struct Key : TestKey {
  ProgramOutput last{};

  /// Returns the lines of the replies with spaces between them, or the failure.
  Bytes operator()(BytesView text) { return replies_to(program_of(text)); }

  Bytes command(const Items& words) {
    Bytes unit;
    append_command(unit, words);
    return replies_to(encode_program(resp::Version::resp2, Items{unit}));
  }

  Bytes eval(BytesView source) { return command({"eval", source, "1", "k"}); }

  Bytes replies_to(BytesView program) {
    const auto output = run(program);
    if (!output) return "failed: " + output.error().message;
    last = *output;
    Bytes lines = fmt::to_string(fmt::join(decode_items(last.replies).value(), ""));
    std::erase(lines, '\r');
    std::ranges::replace(lines, '\n', ' ');
    return lines.substr(0, lines.size() - 1);
  }
};

/// Repeats the pattern with numbers in no order.
Bytes repeated(std::string_view pattern, int times) {
  Bytes text;
  for (int n = 0; n < times; ++n) text += fmt::format(fmt::runtime(pattern), n * 7919 % times);
  return text;
}

}  // namespace

TEST_CASE("a collection has one stored form") {
  CHECK(decode_items(*make_collection(ValueType::set, {"b", "10", "01", "9", "-1"})) ==
        Items{"-1", "9", "10", "01", "b"});
  CHECK(*make_collection(ValueType::hash, {"y", "v", "x", "v"}) == "\1y\1v\1x\1v");
  CHECK(is_canonical(ValueType::list, "\1x\1x"));
  for (const BytesView wrong : {"", "\1x\1x", "\1y\1x", "\2x"}) CHECK_FALSE(is_canonical(ValueType::set, wrong));
  CHECK_FALSE(make_collection(ValueType::hash, {"x"}));
  CHECK_FALSE(make_collection(ValueType::zset, {"x", "short"}));
  CHECK_FALSE(make_collection(ValueType::zset, {"x", Bytes(8, '\xff')}));
  CHECK_FALSE(make_collection(ValueType::zset, {"x", encode_score(1), "y", encode_score(2), "x", encode_score(3)}));
}

TEST_CASE("programs decode to their commands, and malformed ones fail") {
  const Bytes program = program_of("set k v;get k\ndel k");
  CHECK(decode_units(program) == std::vector<std::vector<Words>>{{{"set", "k", "v"}, {"get", "k"}}, {{"del", "k"}}});
  for (const Bytes& wrong : {Bytes(), Bytes("\4"), program.substr(0, program.size() - 1)}) {
    CHECK_FALSE(decode_units(wrong));
    CHECK_FALSE(Key().run(wrong));
  }
}

TEST_CASE("a malformed value is reported and can be deleted") {
  Key key;
  key.value = "\1x\7y";
  key.input.type = ValueType::set;
  CHECK(key("sadd k z").contains("malformed"));
  CHECK(key("del k") == ":1");
}

TEST_CASE("keys are found among the words") {
  const auto positions = [](const Words& words) { return key_positions(*find_key_command(words[0]), words); };
  CHECK(*positions({"mset", "a", "1", "b", "2"}) == std::vector<std::size_t>{1, 3});
  CHECK(*positions({"lmpop", "2", "a", "b", "left"}) == std::vector<std::size_t>{2, 3});
  CHECK(positions({"eval", "", "0", "a"})->empty());
  CHECK_FALSE(positions({"eval", "", "2", "a"}));
  CHECK_FALSE(positions({"mset", "a", "1", "b", Bytes(wire::atomic_value_bytes_max + 1, 'x')}));
  CHECK_FALSE(find_key_command("getex")->needs_upgrade);
  CHECK(find_key_command("hset")->needs_upgrade);
}

TEST_CASE("deadlines are set from the latest time and pass by the earliest") {
  Key key;
  CHECK(key("set k v px 100;pttl k;pexpiretime k") == "+OK :100 :1000150");
  CHECK(key.last.needs_time);
  CHECK(key("append k w;pttl k") == ":2 :100");
  CHECK_FALSE(key.last.needs_time);
  CHECK(key("pexpireat k 1000001;exists k;pexpireat k 1000000;exists k") == ":1 :1 :1 :0");
  key.input.time.latest.reset();
  CHECK(key("set k v px 100;pexpiretime k") == "+OK :1000100");
}

TEST_CASE("the bucket's default TTL applies to new keys and to SET") {
  Key key;
  key.input.default_ttl_ms = 9000;
  for (const Bytes write :
       {"incr k", "set k v keepttl", "setbit k 1 1", "hset k a 1", "sadd k a", "zincrby k 1 a", "lpush k a"}) {
    CHECK(key("del k;" + write + ";ttl k").ends_with(" :9"));
    CHECK(key.last.needs_time);
    CHECK(key("persist k;" + write + ";ttl k").ends_with(" :-1"));
  }
  CHECK(key("rpop k;rpoplpush k k;lset k 0 b;ttl k").ends_with(" :-1"));
  CHECK(key("rpop k;rpush k a;ttl k").ends_with(" :9"));
  CHECK(key("persist k;set k v;ttl k") == ":1 +OK :9");
  CHECK(key.command({"restore", "k", "0", encode_dump(ValueType::set, "\1x"), "replace"}) == "+OK");
  CHECK(key("ttl k;smembers k") == ":9 *1 $1 x");
}

TEST_CASE("a write beyond 1 MiB has no effect") {
  const Bytes half(wire::atomic_value_bytes_max / 2, 'x');
  for (const BytesView write :
       {"append k ", "hset k {0} 1 f{0} ", "sadd k {0} {0}", "zadd k {0} a 1 {0}", "rpush k a "}) {
    Key key;
    key(fmt::format(fmt::runtime(write), 1) + half);
    CHECK(key(fmt::format(fmt::runtime(write), 2) + half + "y").contains("exceeds maximum allowed size"));
    CHECK_FALSE(key.last.changed);
  }
  Key key;
  for (const Bytes& write : Words{"setrange k 1048576 x", "setbit k 8388608 1", "rpush k " + half + half})
    CHECK((key(write).starts_with("-UNSUPPORTED") && !key.value));
  key("rpush k " + half + half.substr(5));
  CHECK(key("rpush k ab").starts_with("-UNSUPPORTED"));
  CHECK(key("rpush k a") == ":2");
  CHECK(key("del k;rpush k " + half + half).starts_with("-UNSUPPORTED list exceeds"));
  CHECK(key.eval("redis.call('del', 'k') redis.pcall('setrange', 'k', 1048576, 'x')").contains("exceeds"));
  CHECK(key.value->size() == wire::atomic_value_bytes_max);
}

TEST_CASE("the largest commands and transactions fit the limit on work") {
  CHECK(Key()("sadd k" + repeated(" {}", 100'000)) == ":100000");
  CHECK(Key()("lpush k" + repeated(" {}", 100'000)) == ":100000");
  for (const auto& [add, remove] :
       {std::pair{"hset k {} v;", "hdel k {};"}, {"zadd k {0} {0};", "zrem k {};"}, {"rpush k {};", "lpop k;"}}) {
    Key key;
    CHECK(key(repeated(add, 30'000) + "exists k").ends_with(" :1"));
    CHECK(is_canonical(key.input.type, *key.value));
    CHECK(key(repeated(remove, 30'000) + "exists k").ends_with(" :0"));
  }
}

TEST_CASE("a unit with too much work fails if it is the first, and else does not run") {
  Key key;
  key.input.unit_steps_max = 100'000;
  key("sadd k " + Bytes(5000, 'a') + repeated(" {}", 500));
  for (const Bytes& heavy : {Bytes("srandmember k -9223372036854775807"), "sscan k 0 match *" + Bytes(500, 'a') + "b",
                             repeated("sadd k x{};spop k;", 500) + "scard k"}) {
    CHECK(key("sadd k lost;" + heavy)
              .starts_with("-UNSUPPORTED the command or transaction needs more than 100000 steps"));
    CHECK(key("sadd k kept\nsadd k lost;" + heavy + "\ndel k") == ":1");
    CHECK(key("srem k kept;srem k lost") == ":1 :0");
  }
}

TEST_CASE("long replies end a program") {
  Key key;
  key("hset k f " + Bytes(200'000, 'x'));
  key("hget k f\nhget k f;hlen k\ndel k");
  CHECK(decode_items(key.last.replies)->size() == 3);
  CHECK(key("hmget k" + repeated(" f", 10'000)).starts_with("-UNSUPPORTED the reply would exceed"));
}

TEST_CASE("random choices follow from the seed, and reach every member") {
  std::set<Bytes> seen;
  for (std::uint64_t seed = 0; seed < 60; ++seed) {
    Key key;
    key.input.seed = seed;
    const BytesView program = "sadd k a b c;spop k 2;smembers k";
    CHECK(*seen.insert(Key(key)(program)).first == Key(key)(program));
  }
  CHECK(seen.size() == 6);
}

TEST_CASE("a script keeps its writes only after an error of its own") {
  Key key;
  const Bytes push = "redis.call('rpush', 'k', 'x') ";
  CHECK(key.eval(push + "error('own')").contains("own"));
  CHECK(key.eval(push + "pcall(redis.pcall, 'get', 'other')").contains("atomic only per key"));
  CHECK(key.last.undeclared_key == "other");
  CHECK(key.eval(push + "redis.call('publish', 'c', 'm')").contains("not supported by Starling"));
  CHECK(key("llen k") == ":1");
  CHECK(key.eval(push + "redis.pcall('publish', 'c', 'm') return 1") == ":1");
  CHECK(key("rpush k y;eval redis.call('del','k')redis.call('get','j') 1 k;llen k").starts_with("-UNSUPPORTED"));
  CHECK(key("rpush k y;eval redis.call('del','k')string.rep('x',1e9) 1 k;llen k").starts_with("-UNSUPPORTED"));
  CHECK(key("llen k") == ":2");
}

TEST_CASE("a script beyond its steps is retryable only if the node was busy") {
  Key key;
  const Bytes heavy = "redis.call('sadd', 'k', 'x') redis.pcall('srandmember', 'k', -1e9)";
  CHECK(key.eval(heavy).starts_with("-UNSUPPORTED the script exceeded the limit of 10000000 steps"));
  key.budget.spend(key.budget.grant(0), UINT32_MAX, false);
  CHECK(key.eval(heavy).starts_with("-OVERLOADED"));
  CHECK(key.eval("return redis.call('exists', 'k')") == ":0");
}

TEST_CASE("scripts without permission or key can read the time") {
  Key key;
  key.input.may_write = false;
  CHECK(key("set k v").starts_with("-NOPERM"));
  CHECK(key.eval("return redis.call('set', 'k', 'v')").starts_with("-NOPERM"));
  key.input.key.reset();
  CHECK(key("eval return~redis.call('time') 0") == "*2 $4 1000 $1 0");
  CHECK(key.last.needs_time);
  key("eval redis.call('set','j','v') 0");
  CHECK(key.last.undeclared_key == "j");
}

}  // namespace starling::redis_programs_tests
