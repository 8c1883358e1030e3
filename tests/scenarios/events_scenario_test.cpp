// The recent events in the status: each appears once, and every member tells the same.
#include <algorithm>

#include "changing.hpp"
#include "health/observe/event_log.hpp"

namespace starling::sim {
namespace {

struct EventScene : Changing {
  explicit EventScene(std::size_t spare = 0) : Changing(1, 3 + spare, {}, EngineKind::memory, small_node(), spare) {
    run(5s);
  }

  /// Lets time pass while the nodes measure their usage, as the runtime has them do.
  void run(Duration length) {
    for (const Instant end = world.now() + length; world.now() < end; world.run_for(250ms))
      for (const auto& [host, usage] : running) world.host(host).set_usage(usage);
  }

  std::vector<wire::ClusterEvent> events_at(HostIndex host) {
    world.ask(host, port::StatusRequest{});
    run(1s);
    return std::get<port::StatusReply>(world.ask(host, port::StatusRequest{}).value()).events;
  }

  /// Counts the events with these words, and checks that all running nodes have the same events.
  std::ptrdiff_t count(std::string_view words) {
    const auto events = events_at(0);
    for (const auto& [host, usage] : running) CHECK((events_at(host) == events));
    return std::ranges::count_if(events, [&](const wire::ClusterEvent& event) { return event.text.contains(words); });
  }

  std::map<HostIndex, wire::Usage> running{{0, {}}, {1, {}}, {2, {}}};
};

TEST_CASE("events: they outlive a rolling restart in which nobody asks for them") {
  EventScene scene;
  for (HostIndex host = 0; host < 3; ++host) {
    scene.world.host(host).kill();
    scene.running.erase(host);
    scene.run(30s);
    scene.world.host(host).start();
    REQUIRE(scene.all_well(20s));
    scene.running[host] = {};
    scene.run(10s);
  }
  CHECK(scene.count("went down") == 3);
  CHECK(scene.count("started") >= 5);
  CHECK(scene.count("started") <= 6);
}

TEST_CASE("events: a change in a cluster's first second is recorded") {
  Scene scene(1, 1, {}, EngineKind::memory);
  scene.world.ask(0, port::PolicyRequest{{.kind = ring::PolicyChange::Kind::set_bucket,
                                          .bucket = {.bucket = "early", .replace = true}}});
  const auto events = std::get<port::StatusReply>(scene.world.ask(0, port::StatusRequest{}).value()).events;
  CHECK(std::ranges::count(events, "the defaults of bucket 'early' were set", &wire::ClusterEvent::text) == 1);
}

TEST_CASE("events: a node that is cut off reports its isolation, and not the death of the others") {
  EventScene scene;
  auto& links = scene.world.network().links();
  for (HostIndex other = 0; other < 2; ++other) {
    links.block(2, other);
    links.block(other, 2);
  }
  scene.run(120s);
  links.mend_all();
  scene.run(60s);
  for (const std::string_view words : {"went down", "answered again", "had no majority", "reached a majority again"})
    CHECK_MESSAGE(scene.count(words) == 1, words);
}

TEST_CASE("events: each loss of the majority is listed, even if it ends before anybody is declared dead") {
  EventScene scene;
  for (int outage = 0; outage < 3; ++outage) {
    for (HostIndex host = 1; host < 3; ++host) scene.world.host(host).freeze();
    const auto all = std::exchange(scene.running, {{0, {}}});
    scene.run(12s);
    for (HostIndex host = 1; host < 3; ++host) scene.world.host(host).thaw();
    scene.running = all;
    scene.run(30s);
  }
  CHECK(scene.count("had no majority") == 3);
}

TEST_CASE("events: a new member learns of its own join") {
  EventScene scene(1);
  scene.join(0, 3);
  scene.running[3] = {};
  scene.run(60s);
  for (const std::string_view words : {"began to join", "joined the ring", "began to move", "the ring change ended"})
    CHECK_MESSAGE(scene.count(words) == 1, words);
}

TEST_CASE("events: a node that takes over after the loss of its disk has not left") {
  EventScene scene;
  Host& host = scene.world.host(2);
  host.kill();
  host.disk().wipe();
  host.config().init = node::InitMode::automatic;
  host.config().seeds = {World::address_of(0)};
  host.start();
  scene.run(90s);
  CHECK(scene.count("'n2' joined the ring") == 1);
  CHECK(scene.count("'n2' (its former id) left the ring") == 1);
}

TEST_CASE("events: an overload that comes and goes is one event, and the log is bounded") {
  EventScene scene;
  for (const char* overload : {"its disk", "", "its disk", ""}) {
    scene.running[1].overload = overload;
    scene.run(20s);
  }
  CHECK(scene.count("began to shed load: its disk") == 1);
  for (HostIndex backup = 0; backup < 150; ++backup) {
    scene.world.ask(backup % 3, port::BackupFinishedRequest{});
    scene.run(250ms);
  }
  CHECK(scene.count("a backup was completed") == health::EventLog::capacity);
}

TEST_CASE("events: the status sums the members' loads, and estimates their latency together") {
  EventScene scene;
  scene.running[1].load = {.requests = 60, .failed = 1, .latencies = {0, 50}};
  scene.running[2].load = {.requests = 70, .shed = 2, .latencies = {0, 0, 0, 0, 50}};
  scene.run(1s);
  scene.events_at(0);
  const auto load = std::get<port::StatusReply>(scene.world.ask(0, port::StatusRequest{}).value()).load.value();
  CHECK(load.requests == 130);
  CHECK(load.failed == 1);
  CHECK(load.shed == 2);
  CHECK(load.p50 / 1us == 1000);
  CHECK(load.p99 / 1us == 9900);
}

}  // namespace
}  // namespace starling::sim
