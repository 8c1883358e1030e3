// A link destroys no plain value unasked, whatever the state of the other site.
#include <doctest/doctest.h>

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

TEST_CASE("nor by way of a third site") {
  for (const bool has_copy : {false, true}) {
    CAPTURE(has_copy);
    SafetyScene scene(3);
    scene.fill(1, 20, 10);
    REQUIRE((scene.link({1, 0}) && scene.wait({1, 0})));
    scene.separate();
    scene.erase(0, 5);
    REQUIRE(scene.add({2, 1}) == "");
    if (has_copy) REQUIRE((scene.link({1, 2}) && scene.wait({1, 2})));
    CHECK(scene.add({0, 2}).contains(has_copy ? "would delete 5" : "pulls from here and shares data"));
  }
}

TEST_CASE_FIXTURE(SafetyScene, "nor is a restored copy that has deleted keys") {
  fill(0, 2000, 10);
  for (std::size_t key = 0; key < 2000; key += 2) restore({0, 1}, named(key), named(key));
  erase(1, 10);
  CHECK(add({1, 0}).contains("the link would delete 5 "));
}

TEST_CASE("a cycle of sites that hold data is closed without force") {
  SafetyScene scene(3);
  for (const SiteIndex at : {0, 1, 2}) scene.fill(at, 10, 10, 10 * at);
  for (const Route route : {Route{0, 1}, Route{1, 2}, Route{2, 0}})
    REQUIRE((scene.add(route) == "" && scene.wait(route)));
}

TEST_CASE_FIXTURE(SafetyScene, "a resume stops for the keys that a sink has written before its first link") {
  fill(1, 20, 10);
  for (const Route route : {Route{0, 1}, Route{1, 0}}) REQUIRE((add(route) == "" && wait(route)));
  REQUIRE(held(0, 20) == 20);
  change(1, Change::pause, 0);
  run_for(5s);
  erase(0, 20);
  CHECK(resume(1).contains("would delete 20"));
}

TEST_CASE_FIXTURE(SafetyScene, "and if the former home of a migration was emptied during the pause") {
  fill(0, 20, 10);
  link_all();
  REQUIRE(ask(1, port::PromoteRequest{.all = true}));
  change(1, Change::pause, 0);
  run_for(5s);
  erase(0, 20);
  CHECK(resume(1).contains("would delete 20"));
}

TEST_CASE_FIXTURE(SafetyScene, "a new link stops for values that would lose to later overwrites") {
  for (const SiteIndex at : {1, 0}) {
    REQUIRE(ask(at, port::PutRequest{.key = named(0), .value = Wan::name_of(at), .replace = true}));
    run_for(1s);
  }
  CHECK(add({0, 1}).contains("replace 1"));
  CHECK(add({1, 0}) == "");
}

TEST_CASE_FIXTURE(SafetyScene, "but not for siblings, or for the same value") {
  for (const SiteIndex at : {1, 0}) {
    REQUIRE(ask(at, port::PutRequest{.key = named(0), .value = Wan::name_of(at)}));
    REQUIRE(ask(at, port::PutRequest{.key = named(1), .value = "same", .replace = true}));
    run_for(1s);
  }
  CHECK(add({0, 1}) == "");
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
  const auto resumed = request<port::PolicyReply>(0, port::LinkResumeRequest{.name = Wan::name_of(1)});
  CHECK(resumed.value().warnings.at(0).contains("could not be compared"));
  CHECK(now() < began + 10s);
  CHECK(noticed(0, port::NoticeKind::resumed_unchecked) == 1);
}

TEST_CASE("a link that has compared only a sample says so") {
  PullScene scene(64);
  for (const SiteIndex at : {0, 1}) scene.fill(at, 500, 10);
  scene.wan().delay_of_answer = [](BytesView) { return 6s; };
  const port::LinkAddRequest add{.name = Wan::name_of(0), .endpoint = Wan::endpoint_of(0)};
  CHECK(scene.request<port::LinkAddReply>(1, add).value().warnings.back().contains("sample of the keys"));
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

TEST_CASE_FIXTURE(SafetyScene, "or when they wrote it") {
  link_all();
  const auto jump = [this](std::chrono::minutes by) {
    for (HostIndex host = 0; host < 3; ++host) world(0).host(host).clock().jump(by);
    run_for(5s);
  };
  jump(3min);
  begin_session(0);
  jump(-3min);
  wait_all();
  isolate(1);
  extend_session(1);
  reclaim(0);
  run_for(5min);
  mend_all();
  run_for(30s);
  wait_all();
  CHECK((held(0, 1) == 1 && held(1, 1) == 1));
}

TEST_CASE_FIXTURE(SafetyScene, "or if the clocks of a one-way standby pass its new deadline for a while") {
  REQUIRE(link({0, 1}));
  begin_session(0);
  REQUIRE(wait({0, 1}));
  extend_session(1);
  for (const auto by : {48h, -48h}) {
    for (HostIndex host = 0; host < 3; ++host) world(1).host(host).clock().jump(by);
    run_for(90s);
  }
  CHECK(held(1, 1) == 1);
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

TEST_CASE("so does every site that the touch does not reach directly, and other values leave the disks") {
  const std::vector<std::vector<Route>> layouts{{{0, 2}},
                                                {{0, 1}, {1, 2}},
                                                {{0, 1}, {1, 0}, {1, 2}},
                                                {{0, 1}, {1, 2}, {2, 1}},
                                                {{0, 1}, {1, 0}, {1, 2}, {2, 1}},
                                                {{0, 1}, {1, 2}, {2, 0}}};
  for (std::size_t at = 0; at < 2 * layouts.size(); ++at) {
    CAPTURE(at);
    SafetyScene scene(3);
    for (const Route route : layouts[at / 2]) REQUIRE(scene.link(route));
    for (const std::size_t key : {0, 1}) scene.begin_session(0, key);
    scene.run_for(10s);
    if (at % 2 == 1) {
      scene.isolate(2);
      scene.reclaim(layouts[at / 2].size() == 1 ? 0 : 1);
    }
    scene.extend_session(2);
    scene.run_for(3min);
    scene.mend_all();
    scene.run_for(90s);
    CHECK(scene.held(2, 1) == 1);
    CHECK_FALSE(scene.is_stored(0, 1));
  }
}

TEST_CASE("a link from one standby does not bring its expiries to another that has extended the values") {
  for (const bool is_cut : {false, true}) {
    CAPTURE(is_cut);
    SafetyScene scene(3);
    for (const Route route : {Route{0, 1}, Route{0, 2}}) REQUIRE(scene.link(route));
    scene.begin_session(0);
    scene.run_for(10s);
    if (is_cut) scene.isolate(1);
    scene.extend_session(1);
    scene.run_for(3min);
    REQUIRE_FALSE(scene.is_stored(2, 0));
    CHECK(scene.add({2, 0}).contains(is_cut ? "would delete 1" : "has extended values"));
    scene.mend_all();
    scene.run_for(30s);
    CHECK(scene.held(1, 1) == 1);
  }
}

TEST_CASE("a resume in a cycle says that it has not compared the sites") {
  SafetyScene scene(3);
  for (const Route route : {Route{0, 1}, Route{1, 2}, Route{2, 0}}) REQUIRE(scene.link(route));
  scene.change(0, Change::pause, 1);
  const std::string consumer = scene.world(0).host(0).policy()->sites.consumers.at(0).name;
  const auto resumed = scene.request<port::PolicyReply>(0, port::LinkResumeRequest{.name = consumer});
  CHECK(resumed.value().warnings.at(0).contains("could not be compared"));
}

TEST_CASE("the last site of a chain keeps a session that the first has extended during a cut") {
  for (const SiteIndex writer : {0, 1}) {
    CAPTURE(writer);
    SafetyScene scene(3);
    for (const Route route : {Route{0, 1}, Route{1, 2}}) REQUIRE(scene.link(route));
    if (writer == 1) REQUIRE(scene.link({1, 0}));
    for (const std::size_t key : {0, 1}) scene.begin_session(writer, key);
    scene.run_for(10s);
    scene.isolate(0);
    scene.extend_session(0);
    scene.run_for(2min);
    scene.mend_all();
    scene.run_for(90s);
    CHECK(scene.held(2, 1) == 1);
    CHECK_FALSE(scene.is_stored(2, 1));
  }
}

TEST_CASE("it does not need the writer's tombstone to remove a value") {
  SafetyScene scene(3);
  for (const Route route : {Route{0, 1}, Route{1, 2}}) REQUIRE(scene.link(route));
  REQUIRE(scene.ask(0, port::PutRequest{.key = SafetyScene::named(0), .value = "lasting"}));
  scene.run_for(10s);
  REQUIRE(scene.request<port::PutReply>(2, port::TouchRequest{SafetyScene::named(0), 1000}).value().siblings == 1);
  scene.run_for(1min);
  CHECK_FALSE(scene.is_stored(2, 0));
  CHECK(scene.held(1, 1) == 1);
}

TEST_CASE_FIXTURE(SafetyScene, "a source keeps any number of values that its standby has extended, until they expire") {
  constexpr std::size_t count = 1500;
  REQUIRE(link({0, 1}));
  std::size_t answered = 0;
  const auto for_all = [&](SiteIndex at, const auto& request_for) {
    for (std::size_t key = answered = 0; key < count; ++key) {
      ask(at, request_for(named(key)), [&](const auto& reply) { answered += reply ? 1 : 0; });
      run_for(2ms);
    }
    REQUIRE(run_until([&] { return answered == count; }, 10s));
  };
  for_all(0, [](const ring::Key& key) { return port::PutRequest{.key = key, .value = "session", .ttl_ms = 30'000}; });
  REQUIRE(wait({0, 1}));
  for_all(1, [](const ring::Key& key) { return port::TouchRequest{key, 180'000}; });
  kill(1);
  world(1).start_all();
  run_for(90s);
  CHECK(held(1, count) == count);
  run_for(3min);
  for (std::size_t key = 0; key < count; key += 100) CHECK_FALSE(is_stored(0, key));
}

TEST_CASE("in a cycle of links, many extended values hold up no other expiry") {
  SafetyScene scene(3);
  for (const Route route : {Route{0, 1}, Route{1, 2}, Route{2, 0}}) REQUIRE(scene.link(route));
  scene.begin_session(0);
  scene.fill(0, 1500, 10, 1);
  scene.wait_all();
  for (std::size_t key = 1; key <= 1500; ++key) {
    scene.ask(1, port::TouchRequest{scene.named(key), 86'400'000}, [](const auto& reply) { CHECK(reply); });
    scene.run_for(2ms);
  }
  scene.run_for(90s);
  for (const SiteIndex at : {0, 1, 2}) CHECK_FALSE(scene.is_stored(at, 0));
}

TEST_CASE_FIXTURE(SafetyScene,
                  "a source keeps the values that its standby had written while the source still pulled from it") {
  link_all();
  begin_session(1);
  wait_all();
  for (const SiteIndex at : {0, 1}) {
    const auto scope = at == 0 ? ring::SitesChange::Scope::link : ring::SitesChange::Scope::consumer;
    const ring::SitesChange remove{.kind = Change::remove, .name = Wan::name_of(1 - at), .scope = scope};
    REQUIRE(ask(at, port::PolicyRequest{ring::policy_change(remove)}));
  }
  extend_session(1);
  run_for(2min);
  CHECK(held(1, 1) == 1);
}

TEST_CASE_FIXTURE(SafetyScene, "a standby's touch holds up no later value of its key") {
  REQUIRE(link({0, 1}));
  begin_session(0);
  REQUIRE(wait({0, 1}));
  extend_session(1);
  run_for(10s);
  REQUIRE(ask(0, port::PutRequest{.key = named(0), .value = "lasting", .replace = true}));
  begin_session(0);
  run_for(60s);
  CHECK(request<port::GetReply>(0, port::GetRequest{.key = named(0), .hidden = true}).value().values.size() == 1);
}

TEST_CASE_FIXTURE(SafetyScene, "nor a sibling of the value") {
  REQUIRE(link({0, 1}));
  begin_session(0);
  REQUIRE(wait({0, 1}));
  extend_session(1);
  REQUIRE(ask(0, port::PutRequest{.key = named(0), .value = "brief", .ttl_ms = 35'000}));
  run_for(90s);
  for (const SiteIndex at : {0, 1}) {
    const auto stored = request<port::GetReply>(at, port::GetRequest{.key = named(0), .hidden = true}).value().values;
    CHECK(stored.size() == 1);
  }
  CHECK(held(1, 1) == 1);
}

TEST_CASE_FIXTURE(SafetyScene, "nor does the touch of a value that only the standby has") {
  REQUIRE(link({0, 1}));
  begin_session(1);
  extend_session(1);
  REQUIRE(ask(0, port::PutRequest{.key = named(0), .value = "lasting"}));
  begin_session(0);
  run_for(60s);
  CHECK(request<port::GetReply>(0, port::GetRequest{.key = named(0), .hidden = true}).value().values.size() == 1);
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

TEST_CASE_FIXTURE(SafetyScene, "it also gets the deletes that its source has reaped, and keeps the replaced values") {
  fill(0, 30, 1000);
  REQUIRE((link({0, 1}) && wait({0, 1})));
  for (HostIndex host = 0; host < 3; ++host) world(1).host(host).disk().ail(Ailment::full);
  fill(0, 40, 100'000, 30);
  change(0, Change::pause, 1);
  erase(0, 19);
  delete_and_reap(0, named(19));
  for (std::size_t key = 20; key < 30; ++key)
    REQUIRE(ask(0, port::PutRequest{.key = named(key), .value = Bytes(100'000, 'n'), .replace = true}));
  change(0, Change::resume, 1);
  run_for(120s);
  CHECK(held(1, 20) == 0);
  CHECK(held(1, 30) == 10);
  for (HostIndex host = 0; host < 3; ++host) world(1).host(host).disk().ail(Ailment::none);
  REQUIRE(wait({0, 1}));
  CHECK(held(1, 70) == 50);
  CHECK(values(1, named(20)) == values(0, named(20)));
}

TEST_CASE_FIXTURE(SafetyScene, "and the short values that have taken the place of long ones") {
  fill(0, 20, 10'000);
  REQUIRE((link({0, 1}) && wait({0, 1})));
  for (HostIndex host = 0; host < 3; ++host) world(1).host(host).disk().ail(Ailment::full);
  fill(0, 40, 100'000, 20);
  for (std::size_t key = 0; key < 20; ++key)
    REQUIRE(ask(0, port::PutRequest{.key = named(key), .value = "short", .replace = true}));
  run_for(60s);
  for (std::size_t key = 0; key < 20; ++key) CHECK(values(1, named(key)) == values(0, named(key)));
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
