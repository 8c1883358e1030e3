#include <fmt/format.h>

#include "causal/codec.hpp"
#include "histories/expiry_scene.hpp"

namespace starling::sim {
namespace {

/// A cluster with one partition and otherwise default settings, and a consumer that keeps a copy of a collection.
struct WatchScene : HistoryScene {
  using Copy = std::map<Bytes, std::vector<Bytes>>;

  explicit WatchScene(std::size_t hosts = 3, std::size_t spare = 0)
      : HistoryScene(81, hosts, one_partition(), {.keys = 1}, spare) {
    REQUIRE(all_well(20s));
  }
  static node::Config one_partition() {
    node::Config node;
    node.partitions = 1;
    return node;
  }

  static ring::Key item(BytesView name) { return ring::Key::make_item("", "log", name).value(); }
  template <class Reply>
  Reply ask(port::ClientRequest request, HostIndex host = 0) {
    port::ClientReply reply = world.ask(host, std::move(request)).value();
    if (const auto* failure = std::get_if<port::Failure>(&reply)) FAIL(failure->error.message);
    return std::get<Reply>(std::move(reply));
  }
  void append(std::size_t count) {
    for (const std::size_t end = written + count; written < end; ++written) {
      const Bytes name = fmt::format("{:020}", scatters ? hash_words(written, written) : written);
      world.host(0).ask(port::PutRequest{.key = item(name), .value = "v"}, [](const auto&) {});
      world.run_for(200us);
    }
    world.run_for(20ms);
  }
  /// Deletes so many items that they are reaped early.
  void clear_and_reap() {
    for (const auto& one : ask<port::ScanReply>(port::QueryRequest{range}).items)
      ask<port::PutReply>(port::PutRequest{.key = item(one.key), .tombstone = true, .context = one.context});
    world.run_for(60s);
    const auto survey = world.host(0).disk().look(storage::Survey{{PartitionId{}}});
    REQUIRE(std::get<storage::SurveyAnswer>(survey.value()).partitions.at(0).tombstones == 0);
  }
  void declare_atomic() {
    ask<port::PolicyReply>(
        port::PolicyRequest{{.kind = ring::PolicyChange::Kind::set_bucket, .bucket = {.atomic_items = true}}});
  }
  void restart_all() {
    for (const HostIndex host : owners) forget_acknowledgements(host);
  }

  /// Applies one reply. Returns whether the consumer has caught up.
  bool poll(std::uint32_t limit = 0, HostIndex host = 0) {
    const auto reply =
        world.ask(host, port::ItemWatchRequest{.range = range, .position = position, .limit = limit, .timeout = 1ms});
    if (const auto* failure = std::get_if<port::Failure>(&reply.value())) {
      REQUIRE_MESSAGE((failure->error.code == ErrorCode::position_expired), failure->error.message);
      restarts += failure->error.message;
      position.clear();
      copy.clear();
      return false;
    }
    const auto& page = std::get<port::ScanReply>(reply.value());
    for (const auto& one : page.items) {
      copy[one.key] = one.values;
      if (one.deleted) copy.erase(one.key);
    }
    delivered += page.items.size();
    position = page.cursor;
    return !page.more;
  }
  void check_copy(HostIndex host = 0) {
    for (int polls = 0; !poll(0, host); ++polls) REQUIRE(polls < 20);
    Copy truth;
    for (const auto& one : ask<port::ScanReply>(port::QueryRequest{range}, host).items) truth[one.key] = one.values;
    CHECK(copy == truth);
  }

  /// Keeps a watch waiting at host 0, and counts its items.
  void keep_watching(BytesView prefix, Bytes from = {}) {
    port::ItemWatchRequest watch{.range = range, .position = std::move(from), .timeout = 60s};
    watch.range.keep_prefix(prefix);
    world.host(0).ask(watch, [this, prefix = Bytes(prefix)](const std::optional<port::ClientReply>& reply) {
      if (!reply) return;
      const auto& page = std::get<port::ScanReply>(*reply);
      delivered += page.items.size();
      world.agenda().after(1ms * (delivered % 200),
                           [this, prefix, next = page.cursor] { keep_watching(prefix, next); });
    });
  }

  const ring::ItemRange range{ring::collection_prefix("", "log")};
  Copy copy;
  Bytes position;
  std::string restarts;  ///< their messages
  std::size_t written{}, delivered{};
  bool scatters{};
};

TEST_CASE("watches: a position expires only once no replica can name its reaped deletes") {
  WatchScene scene;
  scene.append(600);
  scene.check_copy();
  scene.clear_and_reap();
  const Bytes before = scene.position;
  scene.forget_acknowledgements(0);
  scene.check_copy();
  scene.append(3);
  scene.restart_all();
  scene.check_copy();
  CHECK(scene.restarts.empty());
  scene.position = before;
  scene.check_copy();
  CHECK(scene.restarts.contains("reaped"));
}

TEST_CASE("watches: a tombstone that a merge removes counts as reaped") {
  WatchScene scene(1);
  const ring::Key key = WatchScene::item("k");
  const auto put = scene.ask<port::PutReply>(port::PutRequest{.key = key, .value = "v"});
  scene.check_copy();
  scene.ask<port::PutReply>(port::PutRequest{.key = key, .tombstone = true, .context = put.context});
  // As read repair sends it, from a replica that has just reaped.
  Disk& disk = scene.world.host(0).disk();
  causal::Object reaped = std::get<storage::GetAnswer>(disk.look(storage::Get{{}, key}).value()).object;
  reaped.siblings.clear();
  disk.submit({}, storage::Merge{{}, key, causal::encode(reaped)});
  scene.world.run_for(10ms);
  scene.restart_all();
  scene.check_copy();
}

TEST_CASE("watches: a new replica knows what its source had reaped, and no more") {
  WatchScene scene(2, 1);
  scene.append(600);
  scene.check_copy();
  const Bytes before = scene.position;
  scene.clear_and_reap();
  scene.check_copy();
  scene.append(3);
  scene.world.put_to_use(1);
  scene.world.run_for(10s);
  scene.order(0, HistoryScene::Kind::join, {1});
  scene.world.run_for(30s);
  scene.forget_acknowledgements(0);
  REQUIRE(replicas_of(scene.world, 0).size() == 2);
  scene.check_copy(1);
  CHECK(scene.restarts.empty());
  scene.position = before;
  scene.check_copy(1);
  CHECK(scene.restarts.contains("reaped"));
}

TEST_CASE("watches: a position expires if a lone node returns to a snapshot unannounced") {
  WatchScene scene(1);
  Host& host = scene.world.host(0);
  scene.append(2);
  const auto snapshot = host.disk().copy();
  scene.append(2);
  scene.check_copy();
  host.kill();
  host.disk().restore(snapshot);
  host.start();
  REQUIRE(scene.all_well(90s));
  scene.check_copy();
  CHECK(scene.restarts.contains("rollback"));
}

TEST_CASE("watches: a position expires if the only copy of a delivered write is lost") {
  WatchScene scene;
  Host& host = scene.world.host(0);
  scene.append(2);
  const auto snapshot = host.disk().copy();
  scene.keep_writes_on_first_node();
  scene.append(1);
  scene.check_copy();
  REQUIRE(scene.copy.size() == 3);
  host.kill();
  scene.world.run_for(1s);
  scene.poll(0, 1);
  CHECK(scene.restarts.empty());  // the write may yet return
  SUBCASE("its node stays down") { scene.world.run_for(40s); }
  SUBCASE("its node returns without it") {
    host.disk().restore(snapshot);
    host.start();
    REQUIRE(scene.all_well(90s));
  }
  scene.check_copy(1);
  CHECK(scene.copy.size() == 2);
}

// Also found by `kvsim --sites --seed 3210000105`, where damage takes the place of the snapshot.
TEST_CASE("watches: a lost write leaves the copy although its dot is issued again") {
  WatchScene scene;
  scene.append(2);
  std::size_t lost = 1;
  std::function<void()> write = [&] { scene.append(lost); };
  std::function<void()> write_again = write;
  const port::PutRequest put{.key = WatchScene::item("k"), .value = "lost"};
  SUBCASE("to another item") {}
  SUBCASE("to the same item") {
    write = [&] { scene.ask<port::PutReply>(port::PutRequest{.key = put.key, .value = "lost", .w = one_replica}); };
    write_again = [&] { scene.ask<port::PutReply>(port::PutRequest{.key = put.key, .value = "new"}); };
  }
  SUBCASE("after a delete") {
    const Bytes context = scene.ask<port::PutReply>(put).context;
    write = [&, context] {
      scene.ask<port::PutReply>(
          port::PutRequest{.key = put.key, .tombstone = true, .context = context, .w = one_replica});
    };
  }
  SUBCASE("many of them") { lost = 50; }
  scene.check_copy();

  scene.lose_writes_unnoticed([&] {
    write();
    scene.check_copy();
    const std::size_t delivered = scene.delivered;
    scene.check_copy();
    CHECK(scene.delivered == delivered);
    CHECK(scene.position.size() < 100);
  });
  write_again();
  scene.check_copy();
  CHECK(scene.restarts.contains("rollback"));
}

TEST_CASE("watches: a write that has the dot of a lost one is delivered, although the lost item is written again") {
  WatchScene scene;
  scene.append(2);
  scene.check_copy();
  const port::PutRequest put{.key = WatchScene::item("k"), .value = "v", .w = one_replica};
  scene.lose_writes_unnoticed([&] {
    scene.ask<port::PutReply>(put);
    scene.check_copy();
  });
  scene.append(1);
  scene.ask<port::PutReply>(put);
  scene.check_copy();
  CHECK(scene.copy.size() == 4);
}

TEST_CASE("watches: a position expires after an unannounced rollback, whatever is written before it is used") {
  for (const std::size_t hosts : {1, 3}) {
    WatchScene scene(hosts);
    scene.append(2);
    std::vector<DirectoryCopy> snapshots;
    for (HostIndex host = 0; host < hosts; ++host) scene.world.host(host).ask_to_stop();
    scene.world.run_for(20s);
    for (HostIndex host = 0; host < hosts; ++host) snapshots.push_back(scene.world.host(host).disk().copy());
    scene.world.start_all();
    REQUIRE(scene.all_well(90s));
    scene.append(3);
    scene.check_copy();
    for (HostIndex host = 0; host < hosts; ++host) {
      scene.world.host(host).kill();
      scene.world.host(host).disk().restore(snapshots[host]);
    }
    scene.world.start_all();
    REQUIRE(scene.all_well(90s));
    scene.append(5);
    scene.check_copy();
    CHECK(scene.restarts.contains("rollback"));
  }
}

TEST_CASE("watches: so does it after a crash that only one node has, while its peers go on or restart") {
  for (const bool peers_restart : {false, true}) {
    WatchScene scene;
    scene.append(2);
    scene.world.run_for(10s);
    Host& host = scene.world.host(0);
    const auto snapshot = host.disk().copy();
    scene.keep_writes_on_first_node();
    scene.append(1);
    scene.check_copy();
    for (const HostIndex peer : peers_restart ? std::vector<HostIndex>{1, 2} : std::vector<HostIndex>()) {
      scene.world.host(peer).kill();
      scene.world.host(peer).start();
      scene.world.run_for(2s);
    }
    host.kill();
    for (const HostIndex peer : {1, 2}) scene.world.host(peer).misses = {};
    host.disk().restore(snapshot);
    host.start();
    REQUIRE(scene.all_well(90s));
    scene.append(2);
    scene.check_copy();
  }
}

TEST_CASE("watches: a write that only one replica had does not expire the position unless it is lost") {
  WatchScene scene;
  scene.append(600);
  scene.keep_writes_on_first_node();
  scene.append(3);
  scene.check_copy();
  for (const HostIndex host : {1, 2}) scene.world.host(host).misses = {};
  SUBCASE("the nodes restart") {
    scene.restart_all();
    scene.world.run_for(60s);
  }
  SUBCASE("it is deleted and reaped") { scene.clear_and_reap(); }
  scene.check_copy();
  CHECK(scene.restarts.empty());
  CHECK(scene.position.size() < 100);
}

TEST_CASE("watches: replicas that lack a delivered write neither delete it nor expire the position") {
  for (const std::uint32_t limit : {0U, 1U}) {
    WatchScene scene;
    scene.keep_writes_on_first_node();
    scene.append(5);
    for (int polls = 0; polls < 30; ++polls) {
      const std::size_t before = scene.copy.size();
      scene.poll(limit, polls % 3);
      CHECK(scene.copy.size() >= before);
    }
    CHECK(scene.restarts.empty());
    if (limit == 0) CHECK(scene.delivered == 5);
  }
}

TEST_CASE("watches: a restore that only removes a sibling is delivered") {
  WatchScene scene;
  const ring::Key key = WatchScene::item("k");
  for (const char* value : {"a", "b"}) scene.ask<port::PutReply>(port::PutRequest{.key = key, .value = value});
  scene.check_copy();
  causal::Object state =
      std::get<storage::GetAnswer>(scene.world.host(0).disk().look(storage::Get{{}, key}).value()).object;
  state.siblings.pop_back();
  scene.ask<port::PutReply>(port::RestoreRequest{key, causal::encode(state)});
  scene.check_copy();
  CHECK(scene.copy.at("k").size() == 1);
}

TEST_CASE("watches: a consumer that is a quarter faster than its producer catches up") {
  for (int variant = 0; variant < 4; ++variant) {
    CAPTURE(variant);
    WatchScene scene(1);
    scene.scatters = variant % 2 == 1;
    scene.check_copy();
    scene.append(200);
    for (int polls = 0; !scene.poll(20); ++polls) {
      REQUIRE(polls < 120);
      scene.append(200 + scene.delivered * 4 / 5 - scene.written);
      if (variant >= 2) scene.restart_all();  // so that each page is found by a walk
    }
    CHECK(scene.copy.size() == scene.written);
    CHECK(scene.delivered < scene.written * 11 / 10);
  }
}

TEST_CASE("watches: a write costs a few reads, however many watch its range and others") {
  WatchScene scene;
  for (int watcher = 0; watcher < 200; ++watcher) {
    scene.keep_watching("shared");
    scene.keep_watching(fmt::format("other {} ", watcher));
    scene.append(1);  // so that their positions differ
  }
  std::size_t scans = 0;
  scene.world.host(1).misses = [&](const wire::Message& message) {
    scans += std::holds_alternative<wire::ScanRequest>(message);
    return false;
  };
  for (const char* name : {"shared 1", "shared 2"}) {
    scene.ask<port::PutReply>(port::PutRequest{.key = WatchScene::item(name), .value = "v"});
    scene.world.run_for(1s);
  }
  CHECK(scene.delivered == 400);
  CHECK(scans <= 16);
}

TEST_CASE("watches: an atomic item that only one replica has accepted is settled before it is delivered") {
  for (std::size_t place = 0; place < 2; ++place) {
    WatchScene scene;
    scene.declare_atomic();
    scene.check_copy();
    const ring::Key key = WatchScene::item("job").atomic_item();
    for (const HostIndex host : scene.owners)
      scene.world.host(host).misses = [](const wire::Message& message) {
        return std::holds_alternative<wire::AtomicAccept>(message);
      };
    const auto put =
        scene.world.ask(scene.owners[0], port::AtomicRequest{key, {wire::AtomicOperation::Kind::put, "v"}, 100ms});
    REQUIRE(std::holds_alternative<port::Failure>(put.value()));
    scene.world.run_for(3s);
    for (const HostIndex host : scene.owners) scene.world.host(host).misses = nullptr;
    scene.world.host(scene.owners[2]).kill();
    scene.world.run_for(1s);
    scene.poll(0, scene.owners[place]);
    REQUIRE(scene.copy.contains("job"));
    scene.world.host(scene.owners[2]).start();
    REQUIRE(scene.all_well(20s));
    scene.world.host(scene.owners[0]).kill();
    scene.world.run_for(1s);
    CHECK(scene.ask<port::AtomicReply>(port::AtomicRequest{key}, scene.owners[2]).value == "v");
  }
}

TEST_CASE("watches: the expiry of an atomic item is delivered soon, also just after a start and with a replica down") {
  for (const bool is_down : {false, true}) {
    WatchScene scene;
    scene.declare_atomic();
    if (is_down) {
      scene.world.run_for(70s);
      scene.world.host(2).kill();
    }
    scene.world.run_for(1s);
    scene.ask<port::AtomicReply>(
        port::AtomicRequest{WatchScene::item("job").atomic_item(),
                            {.kind = wire::AtomicOperation::Kind::put, .value = "v", .ttl_ms = 2000}});
    scene.check_copy();
    REQUIRE(scene.copy.size() == 1);
    scene.world.run_for(15s);
    scene.poll();
    CHECK(scene.copy.empty());
    CHECK(scene.restarts.empty());
  }
}

TEST_CASE("watches: a consumer that has missed the swept delete of an atomic item starts again") {
  WatchScene scene;
  scene.declare_atomic();
  const ring::Key key = WatchScene::item("job").atomic_item();
  scene.ask<port::AtomicReply>(port::AtomicRequest{key, {wire::AtomicOperation::Kind::put, "v"}});
  scene.check_copy();
  scene.ask<port::AtomicReply>(port::AtomicRequest{key, {wire::AtomicOperation::Kind::remove}});
  scene.world.run_for(30min);
  scene.restart_all();
  scene.check_copy();
  CHECK(!scene.restarts.empty());
}

TEST_CASE("watches: a waiting watch starts again when its bucket changes kind") {
  WatchScene scene;
  scene.check_copy();
  const auto reply = std::make_shared<std::optional<port::ClientReply>>();
  scene.world.host(1).ask(port::ItemWatchRequest{.range = scene.range, .position = scene.position, .timeout = 60s},
                          [reply](const auto& given) { *reply = given; });
  scene.world.run_for(1s);
  scene.declare_atomic();
  scene.world.run_for(2s);
  CHECK((std::get<port::Failure>(reply->value()).error.code == ErrorCode::position_expired));
}

}  // namespace
}  // namespace starling::sim
