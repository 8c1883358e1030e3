#include <doctest/doctest.h>

#include <algorithm>

#include "sites_scene.hpp"

namespace starling::sim {
namespace {

/// Site 1 pulls from site 0.
struct WatchedLink : SitesScene {
  using State = port::LinkStatus::State;

  explicit WatchedLink(const WorldConfig& config = impatient()) : SitesScene(2, config) {
    demand(link({0, 1}));
    wait_all();
    run_for(5s);
  }

  static WorldConfig impatient() {
    WorldConfig config = small_site();
    config.node.link_suspend_after = 1min;
    return config;
  }

  /// Returns a status with the reports of all members.
  port::StatusReply status(SiteIndex at) {
    for (int polls = 0;; ++polls) {
      auto reply = request<port::StatusReply>(at, port::StatusRequest{}).value();
      if (reply.links.at(0).partitions_unreported == 0 || polls == 10) return reply;
      run_for(100ms);
    }
  }
  bool is(SiteIndex at, State state) { return status(at).links.at(0).state == state; }
};

}  // namespace

TEST_CASE_FIXTURE(WatchedLink, "both sites report a cut link, suspend it once, and resume it") {
  CHECK((is(0, State::running) && is(1, State::running)));
  CHECK(status(0).homes.at(0).site == "here");
  CHECK(status(1).homes.at(0).site == Wan::name_of(0));
  const Epoch before = status(0).epoch;

  isolate(1);
  put(0, 1);
  run_for(40s);
  CHECK((is(0, State::behind) && is(1, State::down)));
  const port::StatusReply source = status(0);
  CHECK(source.links.at(0).lag_ms.value() >= 39'000);
  CHECK(source.links.at(0).lag_bytes > 0);
  CHECK(source.garbage.at(0).waits_for == "link");
  CHECK(source.problems.empty());
  CHECK(std::ranges::any_of(source.warnings, [](const std::string& text) { return text.contains("s behind"); }));

  run_for(1min);
  CHECK((is(0, State::suspended) && is(1, State::suspended)));
  mend_all();
  run_for(30s);
  CHECK((is(0, State::running) && is(1, State::running)));
  CHECK(status(0).epoch.value == before.value + 4);  // it was also closed and opened
  CHECK(problems() == "");
}

TEST_CASE("a source that runs short of space suspends a cut link early") {
  WatchedLink scene(SitesScene::small_site());
  scene.isolate(1);
  scene.put(0, 1);
  scene.remove(0, 1);
  scene.run_for(2min);
  CHECK(scene.is(0, WatchedLink::State::behind));
  scene.world(0).host(2).set_usage({.keys = 1, .data_bytes = 1000, .disk_free_bytes = 100, .tombstones = 5000});
  scene.run_for(10s);
  CHECK(scene.is(0, WatchedLink::State::suspended));
  CHECK(scene.is(1, WatchedLink::State::down));
}

TEST_CASE_FIXTURE(WatchedLink, "a link is suspended and resumed while each site lacks a node") {
  isolate(1);
  run_for(30s);
  world(0).host(0).kill();
  world(1).host(0).kill();
  run_for(45s);
  CHECK((is(0, State::suspended) && is(1, State::suspended)));
  mend_all();
  run_for(30s);
  CHECK((is(0, State::running) && is(1, State::running)));
}

TEST_CASE("a node that has been away suspends no link that works") {
  for (const SiteIndex at : {0, 1}) {
    for (const bool is_frozen : {true, false}) {
      CAPTURE(at);
      CAPTURE(is_frozen);
      WatchedLink scene;
      World& world = scene.world(at);
      if (is_frozen) world.host(0).freeze();
      for (HostIndex other = 1; !is_frozen && other < 3; ++other) world.cut(0, other);
      scene.run_for(90s);
      world.heal();
      scene.run_for(30s);
      CHECK(scene.noticed(at, port::NoticeKind::link_suspended) == 0);
      CHECK(scene.is(at, WatchedLink::State::running));
    }
  }
}

TEST_CASE_FIXTURE(WatchedLink, "other nodes pull for one that alone cannot reach the source, and the status names it") {
  world(1).call_site = [pass = world(1).call_site](HostIndex caller, port::SiteCall call, Host::SiteAnswered answered) {
    pass(caller, std::move(call), [caller, answered = std::move(answered)](Result<Bytes> answer) {
      if (caller == 2) answer = fail(ErrorCode::unavailable, "no route");
      answered(std::move(answer));
    });
  };
  run_for(20s);
  for (std::size_t key = 0; key < 30; ++key) put(0, key);
  CHECK(wait({0, 1}, 5s));
  CHECK(is(1, State::running));
  CHECK(status(1).links.at(0).silent_nodes.ends_with("2'"));
  isolate(1);
  run_for(40s);
  CHECK(is(1, State::down));
  CHECK(status(1).links.at(0).silent_nodes == "");
  CHECK(problems() == "");
}

TEST_CASE_FIXTURE(WatchedLink, "reclaiming suspends only a link that lags") {
  demand(ask(0, port::RepairNowRequest{.reclaim = true}));
  run_for(15s);
  CHECK(noticed(0, port::NoticeKind::link_suspended) == 0);
  isolate(1);
  demand(ask(0, port::RepairNowRequest{.reclaim = true}));
  run_for(25s);
  CHECK(is(0, State::suspended));
}

TEST_CASE_FIXTURE(WatchedLink, "a link that is paused at either site delivers only after it is resumed") {
  for (const SiteIndex at : {SiteIndex{0}, SiteIndex{1}}) {
    const std::string name = status(at).links.at(0).name;
    demand(ask(at, port::PolicyRequest{ring::policy_change({ring::SitesChange::Kind::pause, name})}));
    const OpId value = put(0, at);
    run_for(15s);
    CHECK(is(at, State::paused));
    CHECK(get(1, at).values.empty());
    demand(ask(at, port::PolicyRequest{ring::policy_change({ring::SitesChange::Kind::resume, name})}));
    run_for(15s);
    CHECK(get(1, at).values.contains(value));
  }
  CHECK(problems() == "");
}

}  // namespace starling::sim
