#include "atomic/decoded_registers.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "../../support/redis_key.hpp"

namespace starling::atomic::test {
namespace {

causal::Object row_with(Bytes value, ValueType type = ValueType::string) {
  return {.siblings = {to_sibling({.version = 7, .value = std::move(value), .expires = 9'000'000, .type = type})}};
}

TEST_CASE("a large register is decoded once, and again when any of its bytes differs") {
  DecodedRegisters cache;
  const Bytes value(DecodedRegisters::proposal_bytes_min, 'a');
  const auto* first = cache.find_or_decode(row_with(value));
  REQUIRE(first != nullptr);
  CHECK(cache.find_or_decode(row_with(value.substr(1) + "b"))->state.value->ends_with('b'));
  CHECK(cache.find_or_decode(row_with(value)) == first);
  CHECK_FALSE(DecodedRegisters::is_large(row_with("small")));
  CHECK(cache.size() == 2);
}

TEST_CASE("the decoded registers are bounded in number and size, and the last one used stays") {
  for (const auto& [bytes, kept] : {std::pair{4096UZ, DecodedRegisters::entries_max}, {1'000'000, 5}}) {
    DecodedRegisters cache;
    const causal::Object hot = row_with(Bytes(bytes, 'h'));
    const auto* entry = cache.find_or_decode(hot);
    for (int other = 0; other < 100; ++other) {
      cache.find_or_decode(row_with(Bytes(bytes, 'v') + std::to_string(other)));
      cache.trim();
      REQUIRE(cache.find_or_decode(hot) == entry);
    }
    CHECK(cache.size() == kept);
  }
}

TEST_CASE("queries give the same replies with elements that earlier ones have decoded") {
  for (const auto& [fill, queries] :
       {std::pair{"hset k f{0} {0}", "hget k f7\nhlen k\nhmget k f1 f2 f3 f4 f5 f6 f7 f8 f9 none\ndump k\nhvals k"},
        {"zadd k {0} m{0}", "zrank k m7\nzrange k 3 9\nzscore k none\nhlen k"},
        {"rpush k {0}", "lindex k -2\neval return~redis.pcall('lpop',KEYS[1]) 1 k\nllen k"}}) {
    redis::TestKey key;
    for (int i = 0; i < 50; ++i) REQUIRE(key.run(redis::program_of(fmt::format(fmt::runtime(fill), i))));
    key.input.may_write = false;
    const Bytes expected = key.run(redis::program_of(queries)).value().replies;
    std::optional<redis::Elements> elements;
    key.input.decoded = &elements;
    for (int turn = 0; turn < 3; ++turn) {
      CHECK(key.run(redis::program_of(queries)).value().replies == expected);
      CHECK(elements.value().size() == 50);
    }
  }
}

TEST_CASE("commands that only ask for a key's type or lifetime need no value") {
  CHECK_FALSE(redis::needs_value(redis::program_of("ttl k;type k\nexists k k\npexpiretime k")));
  for (const char* text : {"ttl k\nhlen k", "ttl k;strlen k", "eval return~1 1 k", "unknown k"})
    CHECK(redis::needs_value(redis::program_of(text)));

  causal::Object row{.siblings = {to_sibling({.version = 7, .value = Bytes(9000, 'v'), .expires = 5}, true)}};
  const Register head = top_of(row, Decoding::without_value).value();
  CHECK((head.value == "" && head.version == 7 && head.expires == 5));
}

}  // namespace
}  // namespace starling::atomic::test
