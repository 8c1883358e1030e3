#include "base/request_name.hpp"
#include "histories/expiry_scene.hpp"
#include "histories/histories.hpp"

using namespace starling;
using namespace starling::sim;

namespace {

constexpr std::chrono::milliseconds a_year = 365 * 24h;

port::PolicyRequest set_bucket(ring::BucketChange change) {
  change.bucket = "bucket";
  return {{.kind = ring::PolicyChange::Kind::set_bucket, .bucket = std::move(change)}};
}

std::string clock_problems(ExpiryScene& scene, HostIndex host) {
  std::string text;
  for (const auto& problem : scene.ask<port::StatusReply>(host, port::StatusRequest{}).problems)
    if (problem.what.contains("clock")) text += problem.what;
  return text;
}

}  // namespace

TEST_CASE("the histories of the planted expiry and overwrite bugs keep every promise") {
  for (const auto live :
       {sweep_reads_expired_manifest, rewound_session, expiry_after_clean_stop, first_replica_missed_touch,
        touch_slower_than_sweep, overwrite_after_clocks_go_back, overwrites_of_many_clients, overwrite_at_frozen_node,
        winner_expires_before_loser, delete_beside_overwrite})
    for (const Violation& violation : live()) FAIL_CHECK(violation.what);
}

TEST_CASE("a value written right after the founding leaves reads and scans within milliseconds of its deadline") {
  for (const std::size_t hosts : {1, 2, 3, 7}) {
    INFO(hosts);
    ExpiryScene scene(hosts);
    const Instant began = scene.world.now();
    scene.write(hosts - 1, {.value = "v", .ttl_ms = 1000});
    const auto scan = [&] { return scene.ask<port::ScanReply>(0, port::ScanRequest{.bucket = "bucket"}).items; };
    CHECK(scan().at(0).ttls_ms.at(0) > 980);
    scene.world.agenda().run_to(began + 990ms);
    CHECK(scene.read(0).ttls_ms.at(0) < 20);
    scene.world.agenda().run_to(began + 1010ms);
    CHECK(scene.values(0).empty());
    CHECK(scan().empty());
    CHECK_FALSE(scene.touch(0, 1000));
    CHECK(clock_problems(scene, 0) == "");
  }
}

TEST_CASE("one wrong clock among three or more changes no life, and every status names it") {
  for (const std::size_t hosts : {3, 7})
    for (const auto jump : {a_year, -a_year}) {
      ExpiryScene scene(hosts);
      const HostIndex wrong = scene.owners[0];
      scene.write(wrong, {.value = "before", .ttl_ms = 30'000});
      scene.world.host(wrong).clock().jump(jump);
      scene.write(wrong, {.value = "after", .ttl_ms = 30'000});
      scene.world.run_for(29800ms);
      for (HostIndex host = 0; host < hosts; ++host) {
        CHECK(scene.values(host) == Values{"before", "after"});
        const std::string problems = clock_problems(scene, host);
        CHECK_MESSAGE(problems.contains(fmt::format("n{}", wrong)), problems);
        CHECK(problems.contains(jump > 0s ? "ahead" : "behind"));
      }
      scene.world.run_for(300ms);
      for (HostIndex host = 0; host < hosts; ++host) CHECK(scene.values(host).empty());
    }
}

TEST_CASE("a clock that jumps by less than a second changes no life") {
  for (const auto jump : {700ms, -700ms}) {
    ExpiryScene scene(3);
    scene.world.run_for(3150ms);
    scene.world.host(0).clock().jump(jump);
    scene.world.run_for(300ms);
    scene.write(0, {.value = "v", .ttl_ms = 200});
    scene.world.run_for(180ms);
    CHECK(scene.values(0) == Values{"v"});
    scene.world.run_for(40ms);
    CHECK(scene.values(0).empty());
  }
}

TEST_CASE("nor does it if the write is the first event after the jump") {
  constexpr std::uint64_t slow_probe_ms = 50;
  for (Duration before = 3s; before < 4s; before += 50ms)
    for (const auto jump : {700ms, -700ms}) {
      ExpiryScene scene(3);
      const auto true_ms = [&] { return scene.world.host(1).clock().wall().unix_ms; };
      scene.world.run_for(before);
      scene.world.host(0).clock().jump(jump);
      const std::uint64_t began = true_ms();
      scene.write(0, {.value = "v", .ttl_ms = 200});
      CHECK(scene.row(0).siblings.at(0).expires >= began + 200);
      CHECK(scene.row(0).siblings.at(0).expires <= true_ms() + 200 + slow_probe_ms);
    }
}

TEST_CASE("the wrong clock of a node that is down does not help a second one to shorten a life") {
  ExpiryScene scene(3);
  scene.world.host(2).clock().jump(-1min);
  scene.world.run_for(5s);
  scene.world.host(2).kill();
  scene.world.run_for(10s);
  scene.world.host(0).clock().jump(-a_year);
  scene.world.run_for(5s);
  scene.write(1, {.value = "v", .ttl_ms = 30'000});
  scene.world.host(0).clock().mend();
  scene.world.run_for(25s);
  CHECK(scene.values(1) == Values{"v"});
}

TEST_CASE("a node that starts with a wrong clock beside a single other one shortens no life") {
  for (const std::size_t hosts : {2, 3})
    for (const auto jump : {a_year, -a_year}) {
      ExpiryScene scene(hosts);
      scene.write(0, {.value = "before", .w = all_replicas, .ttl_ms = 120'000});
      if (hosts == 3) scene.world.host(2).kill();
      scene.world.host(0).kill();
      scene.world.host(0).clock().jump(jump);
      scene.start(0);
      scene.write(0, {.value = "after", .ttl_ms = 120'000});
      scene.world.run_for(50s);
      CHECK(clock_problems(scene, 1).contains("n0"));
      CHECK(scene.values(0) == Values{"before", "after"});
      scene.world.host(0).clock().mend();
      scene.world.run_for(50s);
      CHECK(scene.values(1) == Values{"before", "after"});
    }
}

TEST_CASE("a member that has heard no other clock refuses what depends on the time, and removes nothing") {
  ExpiryScene scene(2);
  scene.write(0, {.value = "v", .ttl_ms = 600'000});
  scene.world.host(0).kill();
  scene.world.host(1).kill();
  scene.world.host(0).clock().jump(a_year);
  scene.start(0);
  scene.world.run_for(30s);
  CHECK(scene.refusal(0, port::GetRequest{.key = scene.key, .r = one_replica}) == unknown_time());
  CHECK(scene.refusal(0, port::PutRequest{.key = scene.key, .w = one_replica, .ttl_ms = 1}) == unknown_time());
  scene.heal();
  CHECK(scene.values(0) == Values{"v"});
}

TEST_CASE("expired siblings do not count against the limit, and go without their permanent sibling") {
  ExpiryScene scene;
  scene.write(0, {.value = "permanent"});
  for (int i = 0; i < 99; ++i) scene.write(0, {.value = std::to_string(i), .ttl_ms = 1000});
  CHECK(scene.refusal(0, port::PutRequest{.key = scene.key}).code == ErrorCode::too_many_siblings);
  scene.world.run_for(1100ms);
  CHECK(scene.write(0, {.value = "later", .ttl_ms = 60'000}).siblings == 2);
  scene.world.run_for(15s);
  for (const HostIndex host : scene.owners) CHECK(causal::live_dots(scene.row(host)).size() == 2);
  CHECK(scene.values(1) == Values{"permanent", "later"});
  CHECK(scene.read(1).ttls_ms.at(0) == 0);
}

TEST_CASE("the context of a put covers an expired sibling, but not one whose touch the coordinator has missed") {
  for (const QuorumLevel w : {one_replica, QuorumLevel{}})
    for (const bool touched : {false, true}) {
      ExpiryScene scene;
      scene.write(0, {.value = "session", .w = all_replicas, .ttl_ms = 2000});
      scene.world.host(0).kill();
      if (touched) REQUIRE(scene.touch(1, 0));
      scene.world.host(1).kill();  // with its hint
      scene.world.run_for(2100ms);
      scene.start(0);
      const port::PutReply reply = scene.write(0, {.value = "first", .w = w});
      CHECK(reply.siblings == (touched ? 2 : 1));
      scene.write(0, {.value = "second", .context = reply.context});
      CHECK(scene.values(0) == (touched ? Values{"session", "first", "second"} : Values{"second"}));
    }
}

TEST_CASE("a retry keeps the deadline, but an id that is reused after the expiry writes again") {
  ExpiryScene scene;
  const port::PutRequest put{.value = "v", .request_id = 1, .ttl_ms = 1000};
  scene.write(0, put);
  scene.world.run_for(600ms);
  scene.write(0, put);
  scene.world.run_for(600ms);
  CHECK(scene.values(1).empty());
  scene.write(0, put);
  CHECK(scene.values(1) == Values{"v"});
}

TEST_CASE("a touch extends, removes and shortens the deadlines of all siblings, and of no later value") {
  ExpiryScene scene(5);
  const HostIndex host = scene.others[0];
  scene.write(0, {.value = "a", .ttl_ms = 1000});
  scene.write(1, {.value = "b"});
  CHECK(scene.touch(host, 60'000));
  scene.world.run_for(40s);
  CHECK(scene.read(2).ttls_ms.size() == 2);
  CHECK(scene.touch(host, 0));
  CHECK(scene.read(2).ttls_ms.empty());
  CHECK(scene.touch(host, 100));
  scene.write(1, {.value = "c"});
  scene.world.run_for(200ms);
  CHECK(scene.values(3) == Values{"c"});
}

TEST_CASE("concurrent touches neither duplicate a value, nor outlive a put or a delete") {
  ExpiryScene scene(5);
  const auto touch_everywhere = [&] {
    for (std::size_t client = 0; client < 200; ++client)
      scene.world.host(client % 5)
          .ask(
              port::TouchRequest{.key = scene.key, .request_id = single_write | scene.world.random().below(1ULL << 50)},
              [](const auto& reply) { CHECK(std::holds_alternative<port::PutReply>(*reply)); });
  };
  const Bytes context = scene.write(0, {.value = "old", .ttl_ms = 5000}).context;
  touch_everywhere();
  scene.world.run_for(1s);
  CHECK(scene.values(1) == Values{"old"});
  CHECK(scene.row(scene.owners[0]).siblings.size() <= 4);
  touch_everywhere();
  const auto written = scene.write(1, {.value = "new", .context = context});
  scene.world.run_for(1s);
  CHECK(scene.values(2) == Values{"new"});
  touch_everywhere();
  scene.write(2, {.tombstone = true, .context = written.context});
  scene.world.run_for(10s);
  for (const HostIndex host : scene.owners) CHECK_FALSE(scene.row(host).live());
}

TEST_CASE("an overwrite replaces siblings, hides no later plain put, and works sloppily with one replica") {
  ExpiryScene scene(5, Scene::small_node());
  scene.key = ring::Key::make("", History::key_name(0)).value();
  scene.write(0, {.value = "a"});
  scene.write(1, {.value = "b"});
  const port::PutRequest overwrite{.value = "c", .request_id = single_write | 1, .replace = true};
  for (HostIndex host = 0; host < 5; ++host) CHECK(scene.write(host, overwrite).siblings == 1);
  scene.write(0, {.value = "d", .w = all_replicas});
  CHECK(scene.values(3) == Values{"c", "d"});
  scene.world.host(scene.owners[0]).kill();
  scene.world.host(scene.owners[1]).kill();
  scene.world.run_for(5s);
  CHECK(scene.refusal(scene.others[0], port::PutRequest{.key = scene.key, .replace = true}).code ==
        ErrorCode::unavailable);
  const port::PutRequest sloppy{.value = "e", .request_id = single_write | 2, .sloppy = true, .replace = true};
  for (int attempt = 0; attempt < 2; ++attempt) CHECK_FALSE(scene.write(scene.others[0], sloppy).stand_ins.empty());
  scene.heal();
  CHECK(scene.values(0, all_replicas) == Values{"e"});
}

TEST_CASE("a restore keeps deadlines, and a rewind keeps the loser of an overwrite hidden") {
  ExpiryScene source;
  source.write_alone(0, {.value = "loser", .replace = true});
  source.write_alone(1, {.value = "winner", .replace = true});
  source.heal();
  REQUIRE(source.values(0, all_replicas) == Values{"winner"});
  source.touch(0, 60'000);
  const Bytes state = source.saved_state();

  ExpiryScene target(1);
  target.ask<port::PutReply>(0, port::RestoreRequest{.key = target.key, .state = state});
  CHECK(target.values(0) == Values{"winner"});
  CHECK(target.read(0).ttls_ms.size() == 1);
  target.write(0, {.value = "newer", .replace = true});
  for (const std::uint32_t index : {0, 1})
    target.ask<port::PutReply>(0, port::RewindRequest{target.key, state, index, index > 0});
  CHECK(target.values(0) == Values{"winner"});
}

TEST_CASE("bucket defaults apply to the requests that name none") {
  ExpiryScene scene;
  const Bytes stale = scene.write(0, {.value = "a"}).context;
  scene.write(0, {.value = "b"});
  scene.ask<port::PolicyReply>(0, set_bucket({.replace = true, .ttl_ms = 60'000}));
  CHECK(scene.values(1) == Values{"b"});
  scene.write(1, {.value = "c", .context = stale});
  CHECK(scene.values(2) == Values{"c"});
  CHECK(scene.read(2).ttls_ms.at(0) > 59'000);
  CHECK(scene.refusal(0, port::PutRequest{.key = scene.key, .context = "forged"}).code == ErrorCode::bad_context);
  scene.write(2, {.value = "d", .ttl_ms = 0});
  scene.write(2, {.value = "e", .ttl_ms = 0, .replace = false});
  CHECK(scene.values(0) == Values{"d", "e"});
  CHECK(scene.read(0).ttls_ms.empty());

  CHECK(scene.refusal(0, set_bucket({.w = QuorumLevel{QuorumLevel::Kind::number, 4}})).code == ErrorCode::invalid);
  scene.ask<port::PolicyReply>(0, set_bucket({.r = all_replicas, .w = all_replicas}));
  scene.world.host(2).kill();
  scene.world.run_for(5s);
  for (const auto& request :
       std::vector<port::ClientRequest>{port::GetRequest{scene.key}, port::PutRequest{scene.key},
                                        port::TouchRequest{scene.key}, port::ScanRequest{"bucket"}})
    CHECK(scene.refusal(0, request).code == ErrorCode::unavailable);
  scene.write(0, {.value = "f", .w = one_replica});
  CHECK(scene.values(0, one_replica) == Values{"f"});
}

TEST_CASE("everything that older releases would misread waits for the end of the upgrade") {
  ExpiryScene finished(1);
  finished.write(0, {.value = "v", .ttl_ms = 60'000});
  const Bytes state = finished.saved_state();
  const ring::Key key = finished.key;
  CHECK(finished.refusal(0, port::PutRequest{.key = key, .ttl_ms = ring::ttl_ms_max + 1}).code == ErrorCode::invalid);

  node::Config older = ExpiryScene::unhealing_node();
  older.speaks = ring::Feature::policy.since.protocol - 1;
  ExpiryScene scene(3, older);
  const std::vector<port::ClientRequest> requests{port::PutRequest{.key = key, .ttl_ms = 1},
                                                  port::PutRequest{.key = key, .expires = 1},
                                                  port::PutRequest{.key = key, .replace = true},
                                                  port::TouchRequest{key},
                                                  port::RestoreRequest{key, state},
                                                  port::RewindRequest{key, state},
                                                  set_bucket({.replace = true})};
  for (const auto& request : requests) CHECK(scene.refusal(0, request).message.contains("cluster upgrade finish"));
  scene.write(0, {.value = "plain", .ttl_ms = 0, .replace = false});
  CHECK(scene.values(1) == Values{"plain"});
}

TEST_CASE("a value that is written after a batch has compared its key stays") {
  ExpiryScene scene;
  scene.write(0, {.value = "old", .w = all_replicas, .ttl_ms = 1000});
  const HostIndex first = scene.owners[0], last = scene.owners[2];
  bool compared = false, removed = false;
  scene.on_commit<storage::FindExpired>(first, [&](const auto&) { scene.world.host(last).disk().stall(500ms); });
  scene.on_commit<storage::GetDigests>(first, [&](const auto&) { compared = true; });
  scene.on_commit<storage::RemoveExpired>(first, [&](const auto&) { removed = true; });
  REQUIRE(scene.world.run_until([&] { return compared; }, 20s));
  scene.world.run_for(50ms);
  scene.write(first, {.value = "new"});
  REQUIRE_FALSE(removed);
  scene.world.run_for(2s);
  CHECK(removed);
  CHECK(scene.values(0, all_replicas) == Values{"new"});
}

TEST_CASE("steadily written keys go in batches, and as fast as they come") {
  constexpr std::size_t per_second = 20, seconds = 120;
  for (const bool atomic : {false, true}) {
    INFO("atomic " << atomic);
    node::Config node;
    node.partitions = 4;
    ExpiryScene scene(3, node);
    scene.world.run_for(70s);
    std::size_t puts = 0, batches = 0;
    for (HostIndex host = 0; host < 3; ++host) {
      scene.on_commit<storage::Put>(host, [&](const auto&) { ++puts; });
      scene.on_commit<storage::RemoveExpired>(host, [&](const auto& batch) { batches += !batch.puts.empty(); });
    }
    const auto rows = [&] {
      const storage::Scan all{.last = Token{UINT64_MAX}, .rows_max = 5000, .bytes_max = UINT32_MAX};
      return std::get<storage::ScanAnswer>(scene.world.host(0).disk().look(all).value()).rows;
    };
    for (std::size_t i = 0; i < per_second * seconds; ++i) {
      const std::string name = std::to_string(i);
      port::ClientRequest put = port::PutRequest{.key = *ring::Key::make("", name), .ttl_ms = 1000};
      if (atomic)
        put = port::AtomicRequest{*ring::Key::make_atomic("", name),
                                  {.kind = wire::AtomicOperation::Kind::put, .ttl_ms = 1000}};
      scene.world.host(i % 3).ask(put,
                                  [](const auto& reply) { CHECK(!std::holds_alternative<port::Failure>(*reply)); });
      if ((i + 1) % per_second == 0) scene.world.run_for(1s);
    }
    const auto live = std::ranges::count_if(rows(), [](const auto& row) { return row.object.live(); });
    CHECK(live <= per_second * (atomic ? 70 : 11));
    scene.world.run_for(11min);
    CHECK(rows().empty());
    CHECK(puts < per_second * seconds * 101 / 100);
    CHECK(batches < per_second * seconds / 10);
  }
}

TEST_CASE("expired rows leave both engines without a request, also after a crash and on full disks") {
  for (const EngineKind engine : {EngineKind::log, EngineKind::sqlite})
    for (const bool full : {false, true}) {
      INFO("engine " << int(engine) << ", full " << full);
      node::Config node;
      node.partitions = 2;
      Scene scene(301, 3, {}, engine, node);
      World& world = scene.world;
      for (std::size_t i = 0; i < 1500; ++i) {
        const port::PutRequest put{.key = *ring::Key::make("", std::to_string(i)), .ttl_ms = i < 10 ? 0 : 20'000};
        world.host(i % 3).ask(put, [](const auto& reply) { REQUIRE(std::holds_alternative<port::PutReply>(*reply)); });
      }
      world.run_for(3s);
      for (HostIndex host = 0; host < 3; ++host)
        full ? world.host(host).disk().ail(Ailment::full) : world.host(host).kill();
      world.start_all();
      world.run_for(11min);
      for (HostIndex host = 0; host < 3; ++host) {
        const storage::Scan all{.last = Token{UINT64_MAX}, .rows_max = 2000, .bytes_max = UINT32_MAX};
        CHECK(std::get<storage::ScanAnswer>(world.host(host).disk().look(all).value()).rows.size() == 10);
      }
    }
}
