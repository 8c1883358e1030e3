// Writes with an Idempotency-Key over HTTP, cut off after each of their steps.
#include <fmt/format.h>

#include "histories/idempotency_scene.hpp"

using namespace starling;
using namespace starling::sim;

namespace {

/// A write to the key at `target`, which holds "1" before and `result` afterwards.
struct KeyedWrite {
  std::string target;
  HttpRequest request;
  Bytes result;
  HttpResponse answer{};

  HttpRequest set(const Bytes& value) const {
    return {"PUT", target + (target.contains("/atomic/") ? "" : "&replace"), value};
  }
};

std::vector<KeyedWrite> keyed_writes(std::size_t round) {
  std::vector<KeyedWrite> all;
  const auto name = [&] { return fmt::format("{}-{}", round, all.size()); };
  const auto add = [&](const std::string& target, const HttpRequest& request, const Bytes& result) {
    all.push_back({target, request.with("Idempotency-Key", "order 17"), result});
  };
  const auto plain = [&] { return "/v1/kv/" + name() + "?bucket="; };
  const auto atomic = [&] { return "/v1/atomic/" + name() + "?bucket="; };
  const auto item = [&](const char* bucket) { return "/v1/items/" + name() + "?collection=c&bucket=" + bucket; };
  add(plain(), {"PUT", plain(), "2"}, "300");
  add(plain(), {"PUT", plain() + "&replace", "2"}, "2");
  add(plain(), HttpRequest{"PUT", plain(), "2"}.with("If-Match", gateway::etag_of({"1"})), "2");
  add(plain(), HttpRequest{"DELETE", plain()}.with("If-Match", "*"), "404");
  add(plain(), {"DELETE", plain()}, "404");
  add(plain(), {"PATCH", plain() + "&ttl=1h"}, "1");
  add(plain(), {"PUT", "/put?value=2&key=" + name()}, "2");
  add(plain(), {"POST", "/v1/batch/put?replace", R"([{"value": "2", "key": ")" + name() + "\"}]"}, "2");
  add(plain(), {"POST", "/v1/batch/delete", "[\"" + name() + "\"]"}, "404");
  add(atomic(), {"POST", atomic() + "&add=1"}, "2");
  add(atomic(), {"PUT", atomic(), "2"}, "2");
  add(atomic(), {"DELETE", atomic()}, "404");
  for (const char* bucket : {"", "seats"}) {
    add(item(bucket), {"PUT", item(bucket) + "&replace", "2"}, "2");
    add(item(bucket), {"DELETE", item(bucket)}, "404");
  }
  return all;
}

/// Sends each kind of write to new keys, once for each step after which it can be cut off, and once whole.
std::vector<KeyedWrite> cut_off_writes(IdempotencyScene& scene) {
  REQUIRE(scene.http(0, {"POST", "/v1/bucket/set", R"({"name": "seats", "items": "atomic"})"}).status == 200);
  std::vector<KeyedWrite> sent;
  for (std::size_t step = 1; step <= 7; ++step) {
    for (KeyedWrite& write : keyed_writes(step)) {
      REQUIRE(scene.http(0, write.set("1")).status == 200);
      write.answer = scene.http(0, write.request, step);
      sent.push_back(write);
    }
  }
  return sent;
}

HttpRequest keyed(const HttpRequest& request) { return request.with("Idempotency-Key", "a"); }

constexpr const char* with_uuid = "&request_id=7c9e6679-7425-40de-944b-e07fc1f90ae7";

/// Repeats a write of "k" at a lone replica that has missed both it and a newer write. Returns the final value.
Bytes value_after_lone_repeat(const HttpRequest& write) {
  IdempotencyScene scene;
  REQUIRE(scene.http(0, {"PUT", "/v1/kv/k?w=all", "first"}).status == 200);
  scene.world.host(2).kill();
  scene.world.run_for(10s);
  REQUIRE(scene.http(0, write).status == 200);
  REQUIRE(scene.http(0, {"PUT", "/v1/kv/k?replace", "new"}).status == 200);
  scene.world.run_for(10min);
  for (HostIndex host = 0; host < 2; ++host) scene.world.host(host).kill();
  scene.world.host(2).start();
  scene.world.run_for(30s);
  scene.http(2, write);
  scene.restart_all();
  return scene.value("/v1/kv/k?r=all");
}

}  // namespace

TEST_CASE("a write that was cut off is completed once, and its answer outlasts newer writes and a restart") {
  IdempotencyScene scene;
  auto writes = cut_off_writes(scene);
  for (KeyedWrite& write : writes) {
    write.answer = scene.http(1, write.request);
    INFO(write.request.verb << " " << write.request.target << ": " << write.answer.body);
    CHECK(write.answer.status == 200);
    CHECK(scene.value(write.target) == write.result);
    scene.http(0, write.set("70"));
  }
  scene.restart_all();
  for (const KeyedWrite& write : writes) {
    INFO(write.request.verb << " " << write.request.target);
    CHECK(scene.http(2, write.request).body == write.answer.body);
    CHECK(scene.value(write.target) == "70");
    CHECK(scene.http(0, {"GET", write.target}).header("Starling-TTL-Ms").empty());
  }
}

TEST_CASE("a write that was applied without an answer is never applied again") {
  IdempotencyScene scene(4, 1);
  auto writes = cut_off_writes(scene);
  std::erase_if(writes, [&](const KeyedWrite& write) { return scene.value(write.target) == "1"; });
  for (const KeyedWrite& write : writes) scene.http(0, write.set("70"));
  Bytes expected = "70";
  bool may_doubt = true;
  SUBCASE("at once") { may_doubt = false; }
  SUBCASE("after a restart of all nodes") { scene.restart_all(); }
  SUBCASE("after a ring change") {
    scene.world.put_to_use(3);
    scene.world.run_for(5s);
    scene.order(0, IdempotencyScene::Kind::join, {3});
    scene.world.run_for(30s);
  }
  SUBCASE("long after a delete") {
    for (const KeyedWrite& write : writes) scene.http(0, {"DELETE", write.target});
    scene.world.run_for(15min);
    scene.restart_all();
    expected = "404";
  }
  for (const KeyedWrite& write : writes) {
    const HttpResponse repeat = scene.http(1, write.request);
    INFO(write.request.verb << " " << write.request.target << ": " << repeat.body);
    CHECK((repeat.body.contains("IN_DOUBT") ? may_doubt : repeat.status == 200));
    CHECK(scene.value(write.target) == expected);
  }
}

TEST_CASE("an add counts once after thousands of other adds") {
  IdempotencyScene scene;
  const HttpRequest add{"POST", "/v1/atomic/n?add=1"};
  scene.http(0, keyed(add), 4);
  for (int other = 0; other < 2000; ++other) scene.http(0, add.with("Idempotency-Key", std::to_string(other)));
  scene.restart_all();
  scene.http(1, keyed(add));
  CHECK(scene.value("/v1/atomic/n") == "2001");
}

TEST_CASE("a first attempt that wakes in a frozen node changes nothing") {
  IdempotencyScene scene;
  for (int delay = 0; delay < 20; ++delay) {
    const std::string target = fmt::format("/v1/kv/{}", delay);
    const HttpRequest write = keyed({"PUT", target + "?replace", "first"});
    send_http(scene.world.host(2), write, [](const HttpResponse&) {});
    scene.world.run_for(delay * 500us);
    scene.world.host(2).freeze();
    scene.world.run_for(1s);
    CHECK(scene.http(0, write).status == 200);
    scene.http(1, {"DELETE", target});
    scene.world.host(2).thaw();
    scene.world.run_for(5s);
    CHECK(scene.value(target + "?r=all") == "404");
  }
}

TEST_CASE("after a failed condition, the idempotency key serves a repeat or another write") {
  IdempotencyScene scene;
  for (const char* value : {"ben", "cai"}) {
    const std::string target = fmt::format("/v1/atomic/{}", value);
    scene.http(0, {"PUT", target, "ann"});
    CHECK(scene.http(1, keyed({"PUT", target, "ben"}).with("If-None-Match", "*")).status == 412);
    scene.http(0, {"DELETE", target});
    CHECK(scene.http(2, keyed({"PUT", target, value}).with("If-None-Match", "*")).status == 200);
  }
}

TEST_CASE("a repeat after the window is a new write") {
  IdempotencyScene scene;
  REQUIRE(scene.http(0, {"POST", "/v1/bucket/set", R"({"name": "seats", "items": "atomic"})"}).status == 200);
  for (int round = 0; round < 2; ++round) {
    for (const KeyedWrite& write : keyed_writes(0)) {
      CAPTURE(write.request.target);
      REQUIRE(scene.http(0, write.set("1")).status == 200);
      CHECK(scene.http(1, write.request).status == 200);
      CHECK(scene.value(write.target) == write.result);
    }
    scene.world.run_for(2h);
  }
}

TEST_CASE("a repeat after the window that states its age is no new write") {
  IdempotencyScene scene;
  for (const std::string age : {"2h", "61m"}) {  // the second is wrong by almost a window
    const std::string plain = fmt::format("/v1/kv/{}", age), atomic = fmt::format("/v1/atomic/{}", age);
    const auto write = [&](const std::string& more) {
      return std::pair(scene.http(0, keyed({"PUT", plain + "?replace" + more, "old"})).status,
                       scene.http(0, keyed({"POST", atomic + "?add=1" + more})).status);
    };
    REQUIRE(write("") == std::pair(200, 200));
    scene.http(1, {"PUT", plain + "?replace", "new"});
    scene.world.run_for(2h);
    const auto [put, add] = write(fmt::format("&retry_age={}", age));
    if (age == "2h") CHECK((put == 200 && add == 200));
    CHECK(scene.value(plain) == "new");
    CHECK(scene.value(atomic) == "1");
  }
}

TEST_CASE("all attempts of a streamed large value store one value") {
  IdempotencyScene scene;
  for (HostIndex host = 0; host < 3; ++host)
    scene.world.host(host).gateway()->inline_bytes_max = scene.world.host(host).gateway()->chunk_bytes = 64 * 1024;
  const Bytes film(70'000, 'f');
  for (int step = 1, status = 0; status == 0; ++step) {
    const std::string target = fmt::format("/v1/kv/{}", step);
    status = scene.http(0, keyed({"PUT", target, film}), step).status;
    CHECK(scene.http(1, keyed({"PUT", target, film})).status == 200);
    CHECK(scene.value(target).size() == film.size());
    CHECK(scene.http(2, keyed({"PUT", target, Bytes(film.size(), 'g')})).status == 422);
  }
}

TEST_CASE("a range delete runs at most once") {
  IdempotencyScene scene;
  for (const std::size_t step : {5U, 100U}) {
    const std::string collection = fmt::format("?collection={}", step);
    scene.http(0, {"PUT", "/v1/items/a" + collection, "old"});
    const HttpResponse first = scene.http(0, keyed({"DELETE", "/v1/items" + collection}), step);
    scene.http(0, {"PUT", "/v1/items/b" + collection, "new"});
    const HttpResponse repeat = scene.http(1, keyed({"DELETE", "/v1/items" + collection}));
    CHECK(repeat.body.contains(first.status == 200 ? first.body : "IN_DOUBT"));
    CHECK(scene.value("/v1/items/b" + collection) == "new");
  }
}

TEST_CASE("without a majority a repeat is in doubt, and a write with w=one and a UUID still works") {
  IdempotencyScene scene;
  scene.http(0, keyed({"PUT", "/v1/kv/k", "v"}));
  for (HostIndex host = 0; host < 3; ++host) scene.world.host(host).kill();
  scene.world.host(0).start();
  scene.world.run_for(30s);
  CHECK(scene.http(0, keyed({"PUT", "/v1/kv/k", "v"})).body.contains("IN_DOUBT"));
  for (int attempt = 0; attempt < 2; ++attempt)
    CHECK(scene.http(0, {"PUT", std::string("/v1/kv/weak?w=one") + with_uuid, "v"}).status == 200);
  CHECK(scene.value("/v1/kv/weak?r=one") == "v");
}

TEST_CASE("the status of a batch with an Idempotency-Key tells whether to repeat it") {
  IdempotencyScene scene;
  const HttpRequest batch{"POST", "/v2/batch/put", R"([{"key": "a", "value": "1"}])"};
  for (HostIndex host = 1; host < 3; ++host) scene.world.host(host).kill();
  const HttpResponse failed = scene.http(0, keyed(batch));
  CHECK(failed.status == 503);
  CHECK(failed.body.contains("IN_DOUBT"));
  CHECK(scene.http(0, keyed({"POST", "/v2/batch/get", R"(["a"])"})).status >= 500);
  CHECK(scene.http(0, keyed({"POST", "/v1/batch/put", batch.body})).status == 200);
  scene.restart_all();
  CHECK(scene.http(1, keyed(batch)).status == 200);
  CHECK(scene.value("/v1/kv/a") == "1");
}

TEST_CASE("a small quorum does not let an Idempotency-Key write twice") {
  CHECK(value_after_lone_repeat(keyed({"PUT", "/v1/kv/k?replace&w=one", "old"})) == "new");
}

// Released programs expect this write to work on a lone replica, which cannot tell it from a first attempt.
TEST_CASE("a small quorum does not let a UUID without an age write twice") {
  const std::string target = std::string("/v1/kv/k?w=one") + with_uuid;
  CHECK(value_after_lone_repeat({"PUT", target + "&replace", "old"}) == "new");
  CHECK(value_after_lone_repeat({"PUT", target + "&replace&sloppy", "old"}) == "new");
  CHECK(value_after_lone_repeat({"PUT", target, "old"}) == "new");
  CHECK(value_after_lone_repeat({"DELETE", target}) == "new");
}

TEST_CASE("a key takes thousands of writes with w=one and a UUID while a replica is down") {
  IdempotencyScene scene;
  scene.world.host(2).kill();
  for (int id = 1; id <= 2000; ++id)
    REQUIRE(scene.http(id % 2, {"PUT", fmt::format("/v1/kv/k?replace&w=one&request_id={:032}", id), "v"}).status ==
            200);
}

TEST_CASE("a write with an Idempotency-Key needs only the replicas of its key") {
  IdempotencyScene scene(5);
  for (const HostIndex host : {scene.others[0], scene.others[1], scene.owners[2]}) scene.world.host(host).kill();
  scene.world.run_for(10s);
  const HttpRequest put{"PUT", "/v1/kv/" + History::key_name(0), "v"};
  for (int key = 0; key < 20; ++key)
    CHECK(scene.http(scene.owners[0], put.with("Idempotency-Key", std::to_string(key))).status == 200);
}

TEST_CASE("a full disk takes a delete with an Idempotency-Key") {
  IdempotencyScene scene;
  scene.http(0, {"PUT", "/v1/kv/k", "v"});
  for (HostIndex host = 0; host < 3; ++host) scene.world.host(host).disk().ail(Ailment::full);
  CHECK(scene.http(0, keyed({"PUT", "/v1/kv/other", "v"})).status == 507);
  CHECK(scene.http(0, keyed({"DELETE", "/v1/kv/k"})).status == 200);
}

TEST_CASE("idempotency: a key is one write with and without the encoding of the TypeScript package") {
  IdempotencyScene scene;
  const auto add = [&](const std::string& key, std::optional<std::size_t> breaks_at = {}) {
    return scene.http(0, HttpRequest{"POST", "/v1/atomic/sold?add=1"}.with("Idempotency-Key", key), breaks_at).status;
  };
  std::size_t sales = 0;
  for (std::size_t step = 1; step <= 8; ++step) {
    for (const auto& [plain, encoded] : {std::pair{"sale ", "sale%20"},
                                         {"a%2F", "a%252F"},
                                         {"b%2f", "b%252f"},
                                         {"100%-", "100%25-"},
                                         {"\xc3\xa9", "%c3%a9"}}) {
      const std::string number = std::to_string(step);
      add((step % 2 == 0 ? plain : encoded) + number, step);
      for (const char* spelling : {plain, encoded}) CHECK(add(spelling + number) == 200);
      CHECK(scene.value("/v1/atomic/sold") == std::to_string(++sales));
    }
  }
}
