#include "starling/atomic.hpp"

#include <cstdio>
#include <latch>

#include "client/cluster_view.hpp"
#include "format/key.hpp"
#include "scripted_node.hpp"
#include "starling/lock.hpp"
#include "starling/watch.hpp"

namespace starling::client {
namespace {

using namespace std::chrono_literals;

constexpr const char* applied_as_7 = R"({"applied": true, "version": 7})";
constexpr const char* own_at_8 = R"({"applied": false, "value": "OWN", "version": 8})";
constexpr const char* applied_as_9 = R"({"applied": true, "version": 9})";
constexpr const char* held_by_other = R"({"applied": false, "value": "other", "version": 5})";
constexpr const char* watched_own_at_8 = R"(watch {"value": "OWN", "version": 8})";
constexpr const char* watched_other_at_6 = R"(watch {"value": "other", "version": 6})";
constexpr const char* watched_absent = R"(watch {"version": 0})";

std::string sent_request_id(ScriptedNode& script, std::size_t request) {
  const auto bytes = script.params(request).back().at("request_id").get_binary();
  return {bytes.begin(), bytes.end()};
}

TEST_CASE("the client places atomic keys as the nodes do") {
  for (const char* bucket : {"", "b"})
    CHECK(atomic_token_of(bucket, "k") == ring::Key::make_atomic(bucket, "k")->token);
}

TEST_CASE("an option that a method lacks is refused by name, and nothing is sent") {
  ScriptedNode script({applied_as_7});
  api::Client client = client_of({script.node.address()});
  api::AtomicKeys atomic(client);
  CHECK(atomic.add("k", 1, {.keep_ttl = true}).error().message == "atomic.add takes no option keep_ttl");
  CHECK(atomic.get("k", {.if_version = 0}).error().message == "atomic.get takes no option if_version");
  CHECK(atomic.put("k", "v", {.if_value = ""}).error().message == "atomic.put takes no option if_value");
  CHECK(atomic.remove("k", {.ttl = 0s}).error().message == "atomic.delete takes no option ttl_ms");
  CHECK(atomic.watch("k", 0, {.request_id = 1}).error().message == "atomic.watch takes no option request_id");
  CHECK(client.touch("k", 1s, {.sloppy = true}).error().message == "kv.touch takes no option sloppy");
  CHECK(script.recorded() == 0);
}

TEST_CASE("all attempts of an atomic write have one request id") {
  ScriptedNode script({"hang up", "IN_DOUBT", R"({"value": -9223372036854775808, "version": 3, "ttl_ms": 9})"});
  api::Client client = client_of({script.node.address()});
  api::AtomicKeys atomic(client);
  const auto count = atomic.add("k", -5, {}, api::Client::later).get();
  REQUIRE(count);
  CHECK(count->value == INT64_MIN);
  CHECK(count->ttl == 9ms);
  CHECK(script.params(0)[1] == -5);
  REQUIRE(atomic.add("k", -5));
  const auto id = [&](std::size_t request) { return script.params(request).back().at("request_id").dump(); };
  CHECK((id(0) == id(1) && id(1) == id(2) && id(2) != id(3)));
}

TEST_CASE("successive atomic writes share a session, and concurrent ones do not") {
  ScriptedNode script({applied_as_7});
  api::Client client = client_of({script.node.address()});
  api::AtomicKeys atomic(client);
  std::latch done(2);
  atomic.put("k", "v", {}, [&](const auto&) {
    for (int write = 0; write < 2; ++write) atomic.put("k", "v", {}, [&](const auto&) { done.count_down(); });
  });
  done.wait();
  const std::string first = sent_request_id(script, 0), third = sent_request_id(script, 2);
  CHECK((first.starts_with("starling-session:") && first.ends_with(":1")));
  CHECK(sent_request_id(script, 1) == first.substr(0, first.size() - 1) + "2");
  CHECK((third != first && third.ends_with(":1")));
  REQUIRE(atomic.put("k", "v", {.request_id = 42}));
  CHECK(script.params(3).back().at("request_id") == 42);
}

TEST_CASE("a watch yields each new state through failures, and ends after a lasting error") {
  ScriptedNode script({held_by_other, "watch hang up", watched_other_at_6, watched_other_at_6, "watch UNAVAILABLE",
                       watched_absent, "watch UNSUPPORTED"});
  api::Client client = client_of({script.node.address()});
  std::string seen;
  for (const auto& state : api::Watch(client, "k"))
    seen += state ? std::to_string(state->version) + ' ' : std::string(api::name_of(state.error().code));
  CHECK(seen == "5 6 0 UNSUPPORTED");
  CHECK(script.params(2).back().at("timeout_ms").get<int>() < 30'000);
  CHECK(api::AtomicKeys(client).watch("k", 0, {.timeout = 61s}).error().code == api::ErrorCode::invalid);
  CHECK(api::AtomicKeys(client).watch("k", 0, {.ttl = 1s}).error().code == api::ErrorCode::invalid);
}

TEST_CASE("a watch stays with a node that answers greetings, until it is stopped") {
  ScriptedNode script({applied_as_7});
  api::Client client = client_of({script.node.address()}, {});
  const std::jthread watcher([&](const std::stop_token& stop) {
    api::Watch watch(client, "k", {.version = 7, .stop = stop});
    CHECK((watch.begin() == api::Watch::end()));
  });
  wait_until([&] { return script.node.greetings() >= 5; });  // longer than an attempt's timeout
  CHECK(script.node.requests() == 1);
}

TEST_CASE("an attempt states its age once an earlier one is in doubt") {
  ScriptedNode script({"OVERLOADED", "IN_DOUBT", applied_as_7});
  api::Client client = client_of({script.node.address()});
  api::AtomicKeys atomic(client);
  REQUIRE(atomic.put("k", "v"));
  CHECK_FALSE(script.params(1).back().contains("retry_age_ms"));
  CHECK(script.params(2).back().at("retry_age_ms").get<int>() > 0);
  REQUIRE(atomic.put("k", "v", {.request_id = 1, .retry_age = 1min}));
  CHECK(script.params(3).back().at("retry_age_ms").get<int>() >= 60'000);
  CHECK(atomic.put("k", "v", {.retry_age = 1min}).error().code == api::ErrorCode::invalid);
}

TEST_CASE("a plain write states its age only to a node that takes it") {
  for (const bool takes_it : {false, true}) {
    ScriptedNode script({"IN_DOUBT", "DENIED", "IN_DOUBT", "DENIED"});
    if (takes_it) script.node.take_retry_age();
    api::Client client = client_of({script.node.address()});
    CHECK(client.put("k", "v").error().outcome == api::Outcome::in_doubt);
    CHECK(client.touch("k", 1s).error().outcome == api::Outcome::in_doubt);
    for (const std::size_t attempt : {0U, 1U, 2U, 3U})
      CHECK(script.params(attempt).back().contains("retry_age_ms") == (takes_it && attempt % 2 == 1));
  }
}

TEST_CASE("an atomic write stays in doubt when its retry is refused") {
  ScriptedNode script({"IN_DOUBT", "DENIED"});
  api::Client client = client_of({script.node.address()});
  for (const api::Outcome outcome : {api::Outcome::in_doubt, api::Outcome::refused}) {
    const auto written = api::AtomicKeys(client).put("k", "v");
    REQUIRE_FALSE(written);
    CHECK(written.error().outcome == outcome);
  }
  const auto repeated = api::AtomicKeys(client).put("k", "v", {.request_id = 1, .retry_age = 1s});
  CHECK(repeated.error().outcome == api::Outcome::in_doubt);
}

TEST_CASE("the failed condition of a retry settles the doubt") {
  ScriptedNode script({"IN_DOUBT", held_by_other, "IN_DOUBT", held_by_other});
  api::Client client = client_of({script.node.address()});
  api::AtomicKeys atomic(client);
  CHECK_FALSE(atomic.put("k", "v", {.if_version = 4}).value().applied);
  CHECK_FALSE(atomic.put("k", "v", {.if_absent = true}).value().applied);
}

TEST_CASE("the late answer to a write is not taken for the answer to its retry") {
  std::atomic<int> attempts{};
  FakeNode node("a", [&](std::string_view, wire::Reader) {
    const bool is_first = attempts++ == 0;
    if (is_first) std::this_thread::sleep_for(700ms);
    const auto bytes = nlohmann::json::to_msgpack(nlohmann::json::parse(is_first ? held_by_other : applied_as_9));
    return FakeNode::Reply{"\xc0" + Bytes(bytes.begin(), bytes.end())};
  });
  api::Client client = client_of({node.address()}, {.timeout = 60s, .attempt_timeout = 400ms});
  const auto written = api::AtomicKeys(client).put("k", "v", {.if_absent = true});
  CHECK(written.value().applied == (attempts > 1));
}

TEST_CASE("a lock waits for its holder, and is released by version") {
  ScriptedNode script({held_by_other, held_by_other, watched_other_at_6, watched_own_at_8, applied_as_9});
  api::Client client = client_of({script.node.address()});
  const auto busy = api::Lock::acquire(client, "job", {.wait = 0s});
  REQUIRE_FALSE(busy);
  CHECK(busy.error().code == api::ErrorCode::timed_out);
  CHECK(script.options(0) == R"({"if_version":0,"ttl_ms":10000})");
  CHECK(api::Lock::acquire(client, "job", {.ttl = 1h}).value().token() == 9);
  CHECK(script.options(1) == R"({"if_version":0,"queue_ms":10000,"ttl_ms":3600000})");
  CHECK((script.params(2)[1] == 5 && script.params(3)[1] == 6));
  CHECK(script.options(4) == R"({"if_version":8,"ttl_ms":3600000})");
  CHECK(script.options(5) == R"({"if_version":9})");
  CHECK(script.params(0)[1] != script.params(1)[1]);
}

TEST_CASE("a waiter renews its place, and queues again if it has missed its turn") {
  ScriptedNode script({held_by_other, own_at_8, held_by_other, applied_as_9});
  api::Client client = client_of({script.node.address()});
  REQUIRE(api::Lock::acquire(client, "job", {.ttl = 1s}));
  for (const std::size_t request : {1U, 3U})
    CHECK(script.options(request) == R"({"if_version":0,"queue_ms":1000,"ttl_ms":1000})");
}

TEST_CASE("a lock that waits through an outage says so once on standard error, when the client's timeout has passed") {
  const auto warnings_within = [](std::chrono::milliseconds timeout) {
    ScriptedNode script({"UNAVAILABLE"});
    api::Client client = api::Client::open({.nodes = {script.node.address()}, .timeout = timeout}).value();
    char* text = nullptr;
    std::size_t size = 0;
    std::FILE* const original = std::exchange(stderr, open_memstream(&text, &size));
    CHECK_FALSE(api::Lock::acquire(client, "job", {.wait = 1s}));
    std::fclose(std::exchange(stderr, original));
    const std::string written(std::unique_ptr<char, decltype(&std::free)>(text, &std::free).get(), size);
    CHECK((written.empty() || written.contains("still waiting for the lock 'job' through an outage")));
    return std::ranges::count(written, '\n');
  };
  CHECK(warnings_within(50ms) == 1);
  CHECK(warnings_within(1min) == 0);
}

TEST_CASE("a waiter polls a cluster without queues") {
  for (const char* refusal : {"INVALID", "UNSUPPORTED"}) {
    ScriptedNode script({refusal, held_by_other, applied_as_7});
    api::Client client = client_of({script.node.address()});
    CHECK(api::Lock::acquire(client, "job", {.ttl = 1h}).value().token() == 7);
    CHECK(script.options(2) == R"({"if_version":0,"ttl_ms":3600000})");
    CHECK(script.options(3) == R"({"if_version":7})");
  }
}

TEST_CASE("a waiter that is stopped or times out withdraws") {
  for (const bool stops : {true, false}) {
    ScriptedNode script({held_by_other});
    api::Client client = client_of({script.node.address()});
    std::stop_source stop;
    api::LockOptions options{.wait = stops ? 1h : 20ms, .stop = stop.get_token()};
    if (stops) options.on_wait = [&](const api::Error&) { stop.request_stop(); };
    CHECK(api::Lock::acquire(client, "job", options).error().code == api::ErrorCode::timed_out);
    CHECK(script.params(1).back().at("if_value") == script.params(0)[1]);
  }
}

TEST_CASE("a claim in doubt is withdrawn by version from a cluster without queues") {
  ScriptedNode script({"IN_DOUBT", "DENIED", "DENIED", "INVALID", own_at_8, applied_as_9});
  api::Client client = client_of({script.node.address()});
  CHECK_FALSE(api::Lock::acquire(client, "job"));
  CHECK(script.options(5) == R"({"if_version":8})");
}

TEST_CASE("a minimum hold outlasts the lease and the release") {
  ScriptedNode script({applied_as_7});
  api::Client client = client_of({script.node.address()});
  CHECK(api::Lock::acquire(client, "job", {.min_hold = -1s}).error().code == api::ErrorCode::invalid);
  CHECK(api::Lock::acquire(client, "job", {.ttl = 10min, .wait = 0s, .min_hold = 1h}).value().release());
  CHECK(script.options(0) == R"({"if_version":0,"ttl_ms":3600000})");
  CHECK(script.params(1).back().at("ttl_ms").get<int>() > 3'000'000);
}

TEST_CASE("a lock settles an acquisition in doubt by the owner id, and starts a fresh lease") {
  ScriptedNode script({"IN_DOUBT", "DENIED", own_at_8, applied_as_9});
  api::Client client = client_of({script.node.address()});
  const auto lock = api::Lock::acquire(client, "job", {.ttl = 1h, .wait = 0s});
  REQUIRE(lock);
  CHECK(lock->held());
  CHECK(lock->token() == 9);
  CHECK(script.options(3) == R"({"if_version":8,"ttl_ms":3600000})");
}

TEST_CASE("a lock whose attempts stay in doubt is busy if a read finds another holder") {
  ScriptedNode script({"IN_DOUBT", "DENIED", "IN_DOUBT", "DENIED", held_by_other, held_by_other});
  api::Client client = client_of({script.node.address()});
  CHECK(api::Lock::acquire(client, "job", {.ttl = 1h, .wait = 0s}).error().code == api::ErrorCode::timed_out);
}

TEST_CASE("a release deletes a newer version only if the owner is the same") {
  for (const char* current : {own_at_8, held_by_other}) {
    ScriptedNode script({applied_as_7, R"({"applied": false})", current, applied_as_9});
    api::Client client = client_of({script.node.address()});
    api::Lock lock = api::Lock::acquire(client, "job", {.ttl = 1h}).value();
    CHECK(lock.release().has_value() == (current == own_at_8));
    CHECK(script.recorded() == (current == own_at_8 ? 4 : 3));
    CHECK_FALSE(lock.held());
  }
}

TEST_CASE("a lock keeps its token through renewals, and is lost when they fail") {
  for (const char* failure : {held_by_other, "DENIED"}) {
    ScriptedNode script({applied_as_7, own_at_8, applied_as_9, failure});
    api::Client client = client_of({script.node.address()});
    const api::Lock lock = api::Lock::acquire(client, "job", {.ttl = 3s}).value();
    std::latch lost(1);
    const std::stop_callback on_loss(lock.lost(), [&] { lost.count_down(); });
    lost.wait();
    CHECK_FALSE(lock.held());
    CHECK(api::name_of(lock.renewal_error().value().code) == (failure == held_by_other ? "NOT_FOUND" : "DENIED"));
    CHECK(lock.token() == 7);
    CHECK(script.options(3) == R"({"if_version":9,"ttl_ms":3000})");
  }
}

}  // namespace
}  // namespace starling::client
