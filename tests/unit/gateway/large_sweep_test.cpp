#include <doctest/doctest.h>

#include <algorithm>

#include "channel_client.hpp"
#include "format/large/chunks.hpp"
#include "format/reserved_bucket.hpp"

using namespace starling;
using namespace starling::gateway;
using namespace starling::format::large;
using namespace starling::gateway::large;

namespace {

constexpr std::uint64_t hour = 3'600'000;

std::uint64_t sweep(TinyStore& node, std::uint64_t hours_later) {
  return node.run<Done>("uploads.sweep", op::Sweep{{TinyStore::start.unix_ms + hours_later * hour}}).value().count;
}

/// Keys of the reserved bucket that have a value.
std::size_t left_behind(const StoreNode& node) {
  return static_cast<std::size_t>(std::ranges::count_if(
      node.keys, [](const auto& one) { return one.first.starts_with(ring::reserved_bucket) && !one.second.empty(); }));
}

constexpr std::size_t large_size = 36 * TinyStore::chunk + 1;

}  // namespace

TEST_CASE("an upload that was left alone goes after a day, and leaves nothing") {
  TinyStore node;
  node.upload(noise(40 * TinyStore::chunk + 5));
  for (const std::uint64_t hours : {1, 12, 23}) CHECK(sweep(node, hours) == 0);
  CHECK(left_behind(node) == 43);
  CHECK(sweep(node, 25) == 0);
  CHECK(sweep(node, 25) == 0);
  CHECK(sweep(node, 27) == 1);
  CHECK(left_behind(node) == 0);
  CHECK(sweep(node, 28) == 0);
}

TEST_CASE("a value that is there keeps its chunks, for years") {
  TinyStore node;
  REQUIRE(node.commit(node.upload(noise(large_size))));
  const std::size_t before = left_behind(node);
  for (const std::uint64_t hours : {1, 30, 40, 10'000, 20'000}) CHECK(sweep(node, hours) == 0);
  CHECK(left_behind(node) == before);
}

TEST_CASE("the chunks of a value that was replaced go an hour after that was seen, the new ones stay") {
  TinyStore node;
  const UploadToken first = node.upload(noise(large_size));
  REQUIRE(node.commit(first));
  const UploadToken second = node.upload(noise(large_size));
  REQUIRE(node.commit(second, {.read_first = true}));
  CHECK(sweep(node, 2) == 0);
  CHECK(sweep(node, 4) == 1);
  CHECK(node.read(key_of_chunk(first.upload, 0)).values.empty());
  CHECK(node.read(key_of_chunk(second.upload, 36)).values.size() == 1);
  for (const std::uint64_t hours : {10, 100}) CHECK(sweep(node, hours) == 0);
}

TEST_CASE("the sweep asks for expired and overwritten values too") {
  TinyStore node;
  REQUIRE(node.commit(node.upload(noise(large_size))));
  std::vector<bool> hidden;
  node.trouble = [&](const port::ClientRequest& request) -> std::optional<Error> {
    const auto* get = std::get_if<port::GetRequest>(&request);
    if (get != nullptr && get->key == node.key) hidden.push_back(get->hidden);
    return std::nullopt;
  };
  sweep(node, 2);
  CHECK(hidden == std::vector{true});
}

TEST_CASE("siblings all keep their chunks") {
  TinyStore node;
  for (int twice = 0; twice < 2; ++twice) REQUIRE(node.commit(node.upload(noise(large_size))));
  for (const std::uint64_t hours : {2, 4, 50}) CHECK(sweep(node, hours) == 0);
}

TEST_CASE("nothing is decided while a replica is away") {
  TinyStore node;
  const UploadToken token = node.upload(noise(large_size));
  node.trouble = [&](const port::ClientRequest& request) -> std::optional<Error> {
    const auto* get = std::get_if<port::GetRequest>(&request);
    if (get == nullptr || get->key != token.key) return std::nullopt;
    CHECK(get->r.kind == port::QuorumLevel::Kind::all);
    return Error{ErrorCode::unavailable, "one is away"};
  };
  for (const std::uint64_t hours : {30, 40, 50}) CHECK(sweep(node, hours) == 0);
  node.trouble = {};
  CHECK(sweep(node, 60) == 0);
  CHECK(sweep(node, 62) == 1);
}

TEST_CASE("a look that breaks off anywhere is made up for by later ones") {
  for (int broken = 0; broken < 400; broken += 7) {
    TinyStore node;
    node.upload(noise(40 * TinyStore::chunk));
    sweep(node, 25);
    int asked = 0;
    node.trouble = [&](const port::ClientRequest&) -> std::optional<Error> {
      if (asked++ < broken) return std::nullopt;
      return Error{ErrorCode::timed_out, "silence"};
    };
    sweep(node, 27);
    node.trouble = {};
    sweep(node, 29);
    CHECK(left_behind(node) == 0);
  }
}

TEST_CASE("an aborted upload is marked at the next look, and goes an hour later") {
  TinyStore node;
  REQUIRE(node.abort(node.upload(noise(TinyStore::chunk))));
  CHECK(sweep(node, 1) == 0);
  CHECK(sweep(node, 3) == 1);
  CHECK(left_behind(node) == 0);
}

TEST_CASE("aborting what is committed takes nothing from it") {
  TinyStore node;
  const UploadToken token = node.upload(noise(large_size));
  REQUIRE(node.commit(token));
  REQUIRE(node.abort(token));
  for (const std::uint64_t hours : {1, 3, 30, 50}) CHECK(sweep(node, hours) == 0);
}

TEST_CASE("an urgent sweep deletes a replaced value at once, unless its manifest may still be read or written") {
  TinyStore node;
  const UploadToken first = node.upload(noise(large_size));
  const auto run = [&](op::Sweep::Mode mode) {
    return node.run<Done>("uploads.sweep", op::Sweep{TinyStore::start, mode}).value().count;
  };
  bool goes = false;
  SUBCASE("one commit") { goes = node.commit(first).has_value(); }
  SUBCASE("a replica is down") {
    goes = node.commit(first).has_value();
    SUBCASE("with majority quorums") {}
    SUBCASE("and reads default to one") {
      node.gateway.levels = [] { return std::pair(QuorumLevel{QuorumLevel::Kind::one}, QuorumLevel{}); };
    }
    SUBCASE("and commits write only one") {
      node.gateway.levels = [] { return std::pair(QuorumLevel{}, QuorumLevel{QuorumLevel::Kind::one}); };
      goes = false;
    }
    node.trouble = [](const port::ClientRequest& request) -> std::optional<Error> {
      const auto* get = std::get_if<port::GetRequest>(&request);
      if (get == nullptr || get->r.kind != port::QuorumLevel::Kind::all) return std::nullopt;
      return Error{ErrorCode::unavailable, "one is down"};
    };
  }
  SUBCASE("two commits") {
    for (int twice = 0; twice < 2; ++twice) REQUIRE(node.commit(first));
  }
  SUBCASE("a commit in doubt") {
    node.trouble = [&](const port::ClientRequest& request) -> std::optional<Error> {
      const auto* put = std::get_if<port::PutRequest>(&request);
      if (put == nullptr || put->key != node.key) return std::nullopt;
      return Error{ErrorCode::in_doubt, "no answer"};
    };
    REQUIRE_FALSE(node.commit(first));
    node.trouble = [](const auto&) { return std::optional<Error>(); };
  }
  SUBCASE("the replacement has not reached the replicas") {
    REQUIRE(node.commit(first));
    node.unanimous = false;
  }
  const UploadToken second = node.upload(noise(large_size));
  REQUIRE(node.commit(second, {.read_first = true}));
  const wire::UnreferencedChunks& left = node.gateway.unreferenced;
  CHECK(run(op::Sweep::Mode::count) == 0);
  CHECK(left.replaced_bytes + left.other_bytes == large_size);
  CHECK(run(op::Sweep::Mode::urgent) == (goes ? 1 : 0));
  CHECK(left.replaced_bytes + left.other_bytes == (goes ? 0 : large_size));
  CHECK(node.download(first).has_value() == !goes);
  CHECK(node.download(second));
}

TEST_CASE("a second commit at any step of an urgent sweep fails, or keeps its chunks") {
  for (int steps = 0; steps < 90; ++steps) {
    TinyStore node;
    const UploadToken first = node.upload(noise(large_size));
    REQUIRE(node.commit(first));
    node.keys[node.key.bytes].clear();
    ChannelClient sweeper(node.gateway, node);
    sweeper.channel.submit({&method_named("uploads.sweep"), {}, op::Sweep{TinyStore::start, op::Sweep::Mode::urgent}});
    for (int step = 0; step < steps; ++step)
      for (Asked& one : sweeper.poll()) sweeper.channel.reply(one.id, node.answer(std::move(one.request)));
    const bool committed = node.commit(first).has_value();
    sweeper.serve();
    CHECK(node.download(first).has_value() == committed);
  }
}
