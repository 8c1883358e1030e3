// A link destroys no plain value unasked, whatever the state of the other site.
#include <doctest/doctest.h>

#include "../support/known_fault.hpp"
#include "link_pull_scene.hpp"

namespace starling::sim {
namespace {

using Change = ring::SitesChange::Kind;

struct SafetyScene : PullScene {
  explicit SafetyScene(std::size_t count = 2) : PullScene(4, count) {}

  /// Each of these returns the refusal, or nothing.
  std::string add(Route route, bool force = false) {
    const port::LinkAddRequest add{
        .name = Wan::name_of(route.from), .endpoint = Wan::endpoint_of(route.from), .force = force};
    return refusal_in(ask(route.to, add));
  }
  std::string resume(SiteIndex at, bool force = false) {
    return refusal_in(ask(at, port::LinkResumeRequest{.name = Wan::name_of(1 - at), .force = force}));
  }
  static std::string refusal_in(const Result<port::ClientReply>& reply) { return reply ? "" : reply.error().message; }

  void erase(SiteIndex at, std::size_t count) {
    for (std::size_t key = 0; key < count; ++key)
      REQUIRE(ask(at, port::PutRequest{.key = named(key), .tombstone = true}));
  }
  std::size_t held(SiteIndex at, std::size_t count) {
    std::size_t found = 0;
    for (std::size_t key = 0; key < count; ++key) found += values(at, named(key)).size();
    return found;
  }
  void separate() {
    for (const SiteIndex at : {0, 1}) change(at, Change::remove, 1 - at);
  }

  void begin_session(SiteIndex at, std::size_t key = 0) {
    REQUIRE(ask(at, port::PutRequest{.key = named(key), .value = "session", .ttl_ms = 30'000}));
  }
  void extend_session(SiteIndex at) {
    REQUIRE(request<port::PutReply>(at, port::TouchRequest{named(0), 86'400'000}).value().siblings == 1);
  }
  bool is_stored(SiteIndex at, std::size_t key) {
    return !request<port::GetReply>(at, port::GetRequest{.key = named(key), .hidden = true}).value().values.empty();
  }
  /// Makes the site suspend its links, as a long cut or a shortage of space does.
  void reclaim(SiteIndex at) {
    run_for(10s);
    REQUIRE(ask(at, port::RepairNowRequest{.reclaim = true}));
  }
};

TEST_CASE_FIXTURE(SafetyScene, "the old cluster of a migration is not linked again unasked once it has deleted keys") {
  SUBCASE("that were written before the link") { fill(0, 20, 10); }
  REQUIRE(add({0, 1}) == "");
  if (held(0, 1) == 0) fill(0, 20, 10);
  REQUIRE(wait({0, 1}));
  REQUIRE(ask(1, port::PromoteRequest{.all = true}));
  separate();
  erase(0, 2);
  delete_and_reap(0, named(2));
  CHECK(add({0, 1}).contains("of 20 keys here, the link would delete 3 and replace 0"));
  REQUIRE(add({1, 0}) == "");
  CHECK(add({0, 1}).contains("--force"));
  run_for(10s);
  CHECK(held(1, 20) == 20);
  REQUIRE(add({0, 1}, /*force=*/true) == "");
  REQUIRE(wait({0, 1}));
  CHECK(held(1, 20) == 17);
}

TEST_CASE_FIXTURE(SafetyScene, "nor is a restored copy that has deleted keys") {
  fill(0, 2000, 10);
  for (std::size_t key = 0; key < 2000; key += 2) restore({0, 1}, named(key), named(key));
  erase(1, 10);
  CHECK(add({1, 0}).contains("the link would delete 5 "));
}

TEST_CASE_FIXTURE(SafetyScene, "a resume stops for the keys that a sink has written before its first link") {
  fill(1, 20, 10);
  REQUIRE(add({0, 1}) + add({1, 0}) == "");
  wait_all();
  change(1, Change::pause, 0);
  run_for(5s);
  erase(0, 20);
  check_known_fault("link resume deletes unasked what a sink wrote before its first link",
                    resume(1).contains("would delete 20"));
}

TEST_CASE_FIXTURE(SafetyScene, "a new link stops for values that would lose to later overwrites") {
  for (const SiteIndex at : {1, 0}) {
    REQUIRE(ask(at, port::PutRequest{.key = named(0), .value = Wan::name_of(at), .replace = true}));
    run_for(1s);
  }
  check_known_fault("link add replaces unasked the values that lose to later overwrites",
                    add({0, 1}).contains("replace 1"));
}

TEST_CASE_FIXTURE(SafetyScene, "a restored copy becomes a standby, although its origin has deleted keys since") {
  fill(0, 100, 10);
  for (std::size_t key = 0; key < 100; ++key) restore({0, 1}, named(key), named(key));
  erase(0, 10);
  REQUIRE(add({0, 1}) == "");
  REQUIRE(wait({0, 1}));
  CHECK(held(1, 100) == 90);
}

TEST_CASE_FIXTURE(SafetyScene,
                  "a standby is linked and resumed as ever, although its source has deleted and replaced keys") {
  fill(0, 20, 10);
  REQUIRE((link({0, 1}) && wait({0, 1})));
  change(1, Change::pause, 0);
  erase(0, 5);
  write(0, named(19), "new");
  CHECK(resume(1) == "");
  separate();
  erase(0, 15);
  CHECK(add({0, 1}) == "");
  REQUIRE(wait({0, 1}));
  CHECK(held(1, 20) == 5);
}

TEST_CASE("a resume at either site stops if the idle one has deleted or replaced the other's values") {
  for (const SiteIndex at : {0, 1}) {
    CAPTURE(at);
    SafetyScene scene;
    scene.link_all();
    scene.fill(0, 10, 10);
    scene.wait_all();
    scene.change(at, Change::pause, 1 - at);
    scene.run_for(3s);
    scene.erase(1, 3);
    scene.write(1, scene.named(9), "replaced");
    CHECK(scene.resume(at).contains("would delete 3 and replace 1"));
    scene.run_for(5s);
    CHECK(scene.held(0, 10) == 10);
    CHECK(scene.resume(at, /*force=*/true) == "");
    scene.wait_all();
    CHECK(scene.held(0, 10) == 7);
  }
}

TEST_CASE_FIXTURE(SafetyScene, "a link to a site that does not answer is resumed in time") {
  link_all();
  change(0, Change::pause, 1);
  isolate(1);
  const Instant began = now();
  CHECK(resume(0) == "");
  CHECK(now() < began + 10s);
  CHECK(noticed(0, port::NoticeKind::resumed_unchecked) == 1);
}

TEST_CASE_FIXTURE(SafetyScene, "an extended session outlives any outage of the links") {
  link_all();
  begin_session(0);
  wait_all();
  SUBCASE("a pause at the idle site") { change(1, Change::pause, 0); }
  SUBCASE("a pause at the active site") {
    change(0, Change::pause, 1);
    reclaim(1);
  }
  SUBCASE("a cut that suspends them") {
    isolate(1);
    reclaim(1);
  }
  run_for(3s);
  extend_session(0);
  run_for(5min);
  CHECK(world(1).host(0).policy()->sites.links.at(0).suspended);
  mend_all();
  CHECK((resume(0) == "" && resume(1) == ""));
  run_for(30s);
  wait_all();
  CHECK((held(0, 1) == 1 && held(1, 1) == 1));
}

TEST_CASE_FIXTURE(SafetyScene, "also if the other site's clocks were ahead at their last contact") {
  link_all();
  begin_session(0);
  wait_all();
  for (const auto by : {1h, -1h}) {
    for (HostIndex host = 0; host < 3; ++host) world(1).host(host).clock().jump(by);
    run_for(5s);
    isolate(1);
  }
  extend_session(1);
  run_for(2min);
  mend_all();
  wait_all();
  CHECK((held(0, 1) == 1 && held(1, 1) == 1));
}

TEST_CASE("values that a silent site cannot have got leave the disks without it") {
  for (const std::size_t sites : {2, 3}) {
    CAPTURE(sites);
    SafetyScene scene(sites);
    scene.link_all();
    scene.begin_session(0, 0);
    scene.isolate(1);
    for (SiteIndex at = 0; at < sites; at += 2) {
      scene.reclaim(at);
      scene.run_for(90s);
      scene.begin_session(0, 1 + at);
    }
    scene.run_for(2min);
    CHECK(scene.is_stored(0, 0));
    CHECK(scene.is_stored(0, 1) == (sites == 3));  // the third site was still serving it
    CHECK_FALSE(scene.is_stored(0, 3));
    scene.mend_all();
    scene.run_for(1min);
    CHECK_FALSE(scene.is_stored(0, 0));
  }
}

TEST_CASE_FIXTURE(SafetyScene,
                  "a lost source that returns spares the sessions that its promoted standby has extended") {
  REQUIRE(link({0, 1}));
  begin_session(0);
  REQUIRE(wait({0, 1}));
  kill(0);
  extend_session(1);
  REQUIRE(ask(1, port::PromoteRequest{.all = true, .force = true}));
  run_for(2min);
  world(0).start_all();
  run_for(2min);
  CHECK(held(1, 1) == 1);
  REQUIRE(add({1, 0}) == "");
  wait_all();
  run_for(1min);
  CHECK((held(0, 1) == 1 && held(1, 1) == 1));
}

// The source never hears of that touch, and the sink cannot tell its expiry from a delete.
TEST_CASE_FIXTURE(SafetyScene, "so does a source whose standby was not promoted") {
  REQUIRE(link({0, 1}));
  begin_session(0);
  REQUIRE(wait({0, 1}));
  extend_session(1);
  run_for(2min);
  check_known_fault("a source's expiry removes a value that its one-way standby has extended", held(1, 1) == 1);
}

TEST_CASE_FIXTURE(SafetyScene, "a full site gets the deletes that follow rows which it cannot store") {
  fill(0, 20, 1000);
  REQUIRE((link({0, 1}) && wait({0, 1})));
  for (HostIndex host = 0; host < 3; ++host) world(1).host(host).disk().ail(Ailment::full);
  fill(0, 40, 100'000, 20);
  run_for(10s);
  erase(0, 20);
  run_for(15s);
  CHECK(held(1, 20) == 0);
  CHECK(held(1, 60) < 40);
  for (HostIndex host = 0; host < 3; ++host) world(1).host(host).disk().ail(Ailment::none);
  REQUIRE(wait({0, 1}));
  CHECK(held(1, 60) == 40);
}

TEST_CASE_FIXTURE(SafetyScene, "the text of another site is cut and escaped") {
  REQUIRE(link({0, 1}));
  world(1).call_site = [this](HostIndex, const port::SiteCall&, const Host::SiteAnswered& answered) {
    agenda().after(100ms, [answered] { answered(fail(ErrorCode::unavailable, "\x1b[2J\n" + Bytes(1'000'000, 'x'))); });
  };
  run_for(20s);
  const std::string problem = request<port::StatusReply>(1, port::StatusRequest{}).value().links.at(0).problem;
  CHECK(problem.starts_with("\\x1b[2J\\nxxx"));
  CHECK(problem.size() < 1100);
}

TEST_CASE("an answer whose lists would take a gigabyte is refused before they do") {
  wire::AtomicBucketsReply reply;
  reply.buckets.resize(3'000'000);
  const Bytes answer = wire::encode_site_message({}, reply);
  CHECK(answer.size() < 10'000'000);
  CHECK(wire::decode_site_message(answer).error().code == ErrorCode::malformed);
}

}  // namespace
}  // namespace starling::sim
