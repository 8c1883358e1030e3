// A link destroys no plain value unasked, whatever the state of the other site.
#include <doctest/doctest.h>

#include "link_pull_scene.hpp"

namespace starling::sim {
namespace {

using Change = ring::SitesChange::Kind;

struct SafetyScene : PullScene {
  explicit SafetyScene(std::size_t count = 2, std::size_t hosts = 3) : PullScene(4, count, hosts) {}

  /// Each of these returns the refusal, or nothing.
  std::string add(Route route, bool force = false) {
    const port::LinkAddRequest add{
        .name = Wan::name_of(route.from), .endpoint = Wan::endpoint_of(route.from), .force = force};
    return refusal_in(ask(route.to, add));
  }
  std::string resume(SiteIndex at, bool force = false) { return resume_with(at, 1 - at, force); }
  std::string resume_with(SiteIndex at, SiteIndex other, bool force = false) {
    return refusal_in(ask(at, port::LinkResumeRequest{.name = name_at(at, other), .force = force}));
  }
  /// Returns the warning of a resume that succeeds.
  std::string resume_warning(SiteIndex at, SiteIndex other) {
    return request<port::PolicyReply>(at, port::LinkResumeRequest{.name = name_at(at, other)}).value().warnings.at(0);
  }
  bool warns(SiteIndex at, std::string_view text) {
    return std::ranges::any_of(request<port::StatusReply>(at, port::StatusRequest{}).value().warnings,
                               [&](const std::string& warning) { return warning.contains(text); });
  }
  void link_cycle() {
    for (const Route route : {Route{0, 1}, Route{1, 2}, Route{2, 0}}) REQUIRE(link(route));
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

TEST_CASE_FIXTURE(SafetyScene, "a link to a site that does not answer is resumed once that is back") {
  link_all();
  fill(0, 10, 10);
  wait_all();
  change(0, Change::pause, 1);
  erase(0, 3);
  isolate(1);
  const Instant began = now();
  CHECK(resume_warning(0, 1).contains("continues by itself"));
  CHECK(now() < began + 10s);
  run_for(1min);
  CHECK(warns(0, "once the sites have been compared"));
  mend_all();
  wait_all();
  CHECK(held(1, 10) == 7);
  CHECK(problems() == "");
}

TEST_CASE_FIXTURE(SafetyScene, "unless that site has deleted the other's values meanwhile") {
  link_all();
  fill(0, 10, 10);
  wait_all();
  SiteIndex at = 0;
  SUBCASE("resumed at the active site") {}
  SUBCASE("resumed at the idle site") { at = 1; }
  change(at, Change::pause, 1 - at);
  run_for(3s);
  isolate(1);
  erase(1, 3);
  CHECK(resume(at) == "");
  kill(at);
  world(at).start_all();
  mend_all();
  run_for(1min);
  CHECK(held(0, 10) == 10);
  CHECK(warns(at, "would delete 3"));
  CHECK(resume(at).contains("would delete 3"));
  CHECK(resume(at, /*force=*/true) == "");
  wait_all();
  CHECK(held(0, 10) == 7);
}

TEST_CASE_FIXTURE(SafetyScene, "a new suspension ends a resume that is still pending") {
  link_all();
  change(0, Change::pause, 1);
  isolate(1);
  CHECK(resume(0) == "");
  change(0, Change::pause, 1);
  mend_all();
  run_for(1min);
  CHECK(warns(0, "is paused"));
}

TEST_CASE_FIXTURE(SafetyScene, "the source of a one-way link lets its sink compare the sites") {
  fill(0, 20, 10);
  REQUIRE((link({0, 1}) && wait({0, 1})));
  change(0, Change::pause, 1);
  erase(0, 5);
  CHECK(resume(0) == "");
  REQUIRE(wait({0, 1}));
  CHECK(held(1, 20) == 15);

  // The migration ends, and the old cluster is emptied.
  REQUIRE(ask(1, port::PromoteRequest{.all = true}));
  change(0, Change::pause, 1);
  run_for(3s);
  erase(0, 20);
  for (int attempt = 0; attempt < 2; ++attempt) CHECK(resume(0).contains("would delete 15"));
  isolate(1);
  CHECK(resume_warning(0, 1).contains("continues by itself"));
  mend_all();
  run_for(1min);
  CHECK(warns(0, "would delete 15"));
  CHECK(held(1, 20) == 15);
  CHECK(resume(0, /*force=*/true) == "");
  REQUIRE(wait({0, 1}));
  CHECK(held(1, 20) == 0);
}

TEST_CASE("a resume in a cycle stops for the values of any site, but not for that site's own deletes") {
  for (const SiteIndex at : {0, 1})
    for (const SiteIndex writer : {1, 2})
      for (const SiteIndex remover : {0, 1, 2}) {
        if (remover != 0 && remover < writer) continue;  // it does not get the values
        INFO("resumed at ", at, ", written at ", writer, ", deleted at ", remover);
        SafetyScene scene(3);
        scene.link_cycle();
        scene.change(at, Change::pause, 1 - at);
        scene.run_for(3s);
        scene.fill(writer, 10, 10);
        scene.run_for(10s);
        scene.erase(remover, 3);
        scene.run_for(10s);
        const std::string refusal = scene.resume_with(at, 1 - at);
        CHECK_MESSAGE((remover == writer ? refusal.empty() : refusal.contains("would delete 3")), refusal);
        scene.run_for(20s);
        CHECK(scene.held(writer, 10) == (remover == writer ? 7 : 10));
      }
}

TEST_CASE("a resume stops for the values of a third site that the link would reach") {
  const std::vector<std::vector<Route>> layouts{{{0, 1}, {1, 0}, {1, 2}, {2, 1}},
                                                {{0, 1}, {1, 0}, {1, 2}, {2, 1}, {0, 2}, {2, 0}}};
  for (const std::vector<Route>& layout : layouts)
    for (const SiteIndex at : {0, 1})
      for (const bool is_cut : {false, true}) {
        INFO(layout.size(), " links, resumed at ", at, std::string(is_cut ? ", with the third site cut off" : ""));
        SafetyScene scene(3);
        for (const Route route : layout) REQUIRE(scene.link(route));
        scene.fill(2, 10, 10);
        scene.run_for(10s);
        scene.change(at, Change::pause, 1 - at);
        if (layout.size() > 4) scene.change(2, Change::pause, 0);
        scene.run_for(3s);
        scene.erase(0, 3);
        if (is_cut) scene.isolate(2);
        const std::string refusal = scene.resume_with(at, 1 - at);
        scene.run_for(1min);
        scene.mend_all();
        scene.run_for(1min);
        CHECK((is_cut ? scene.warns(at, "would delete 3") : refusal.contains("would delete 3")));
        CHECK(scene.held(2, 10) == 10);
      }
}

TEST_CASE("a resume waits for a third site that is down, if only that can tell what it would lose") {
  for (const bool is_deleted : {false, true}) {
    CAPTURE(is_deleted);
    SafetyScene scene(3);
    scene.link_all();
    scene.fill(2, 10, 10, 10);
    scene.wait_all();
    scene.change(0, Change::pause, 1);
    scene.cut({2, 1});
    scene.run_for(3s);
    scene.fill(2, 3, 10);
    scene.run_for(5s);
    scene.change(0, Change::pause, 2);
    scene.kill(2);
    if (is_deleted) scene.erase(0, 3);
    CHECK(scene.resume_warning(0, 1).contains("continues by itself"));
    scene.run_for(1min);
    scene.mend_all();
    scene.world(2).start_all();
    scene.run_for(1min);
    CHECK(scene.warns(0, "would delete 3") == is_deleted);
    CHECK(scene.held(2, 3) == 3);
    if (!is_deleted) CHECK(scene.wait({0, 1}));
  }
}

TEST_CASE("a resume does not stop for the sessions that have ended while the last site of a chain was down") {
  SafetyScene scene(3);
  for (const Route route : {Route{0, 1}, Route{1, 2}}) REQUIRE(scene.link(route));
  scene.begin_session(0);
  scene.run_for(10s);
  scene.kill(2);
  scene.change(0, Change::pause, 1);
  scene.run_for(3s);
  scene.erase(0, 1);
  scene.run_for(1min);
  CHECK(scene.resume(0) == "");
  CHECK(scene.wait({0, 1}));
}

TEST_CASE_FIXTURE(SafetyScene, "a resume stops for the values that a touch at the other site has ended") {
  link_all();
  fill(1, 3, 10);
  wait_all();
  change(0, Change::pause, 1);
  run_for(3s);
  for (std::size_t key = 0; key < 3; ++key) REQUIRE(ask(0, port::TouchRequest{named(key), 1000}));
  run_for(15s);
  CHECK(resume(0).contains("would delete 3"));
}

TEST_CASE_FIXTURE(SafetyScene, "a promotion waits for a resume that is just being compared") {
  REQUIRE((link({0, 1}) && wait({0, 1})));
  change(1, Change::pause, 0);
  isolate(1);
  CHECK(resume(1) == "");
  mend_all();
  CHECK_FALSE(request<port::PromoteReply>(1, port::PromoteRequest{.all = true}).value().forced);
}

TEST_CASE("a resume does not stop for what two other sites do to each other over a running link") {
  SafetyScene scene(3);
  scene.link_all();
  scene.fill(2, 10, 10);
  scene.wait_all();
  scene.change(1, Change::pause, 0);
  scene.change(1, Change::pause, 2);
  scene.cut({0, 2});
  scene.erase(0, 3);
  CHECK(scene.resume_with(1, 0) == "");
}

TEST_CASE_FIXTURE(SafetyScene, "a new link does not bring an expiry to a site that has extended the value since") {
  REQUIRE(link({0, 1}));
  fill(0, 10, 10, 1);
  begin_session(0);
  REQUIRE(wait({0, 1}));
  separate();
  extend_session(1);
  run_for(3min);
  REQUIRE_FALSE(is_stored(0, 0));
  CHECK(add({0, 1}).contains("would delete 1"));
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
  for (const int variant : {0, 1, 2, 3}) {
    CAPTURE(variant);
    const bool is_cut = variant % 2 == 1;
    SafetyScene scene(3);
    for (const Route route : {Route{0, 1}, Route{0, 2}}) REQUIRE(scene.link(route));
    scene.begin_session(0);
    scene.run_for(10s);
    if (is_cut) scene.isolate(1);
    scene.extend_session(1);
    if (variant >= 2) REQUIRE(scene.ask(0, port::PutRequest{.key = scene.named(0), .value = "a sibling"}));
    scene.run_for(3min);
    CHECK(scene.add({2, 0}).contains(variant >= 2 ? "replace 1" : "would delete 1"));
    scene.mend_all();
    scene.run_for(30s);
    CHECK(scene.held(1, 1) == (variant >= 2 ? 2 : 1));
  }
}

TEST_CASE("expired values that no standby has extended stop no link, whichever node is asked") {
  SafetyScene scene(3, /*hosts=*/5);
  REQUIRE(scene.link({1, 2}));
  scene.fill(0, 100, 10, 20);
  for (HostIndex host = 0; host < 5; ++host) {
    REQUIRE(scene.link({0, 1}));
    for (std::size_t key = 0; key < 20; ++key) scene.begin_session(0, key);
    scene.run_for(10s);
    scene.separate();
    scene.erase(0, 20);
    scene.run_for(25s);  // site 1 has not removed them yet
    const port::LinkAddRequest add{.name = Wan::name_of(0), .endpoint = Wan::endpoint_of(0)};
    const auto added = scene.world(1).ask(host, add).value();
    const auto* failure = std::get_if<port::Failure>(&added);
    CHECK_MESSAGE(failure == nullptr, (failure != nullptr ? failure->error.message : ""));
  }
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
