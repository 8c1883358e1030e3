#include <fmt/format.h>

#include "histories/history_scene.hpp"
#include "sim/workloads/feed_reader.hpp"

namespace starling::sim {
namespace {

/// A cluster with default settings but for its partitions, and a reader of its feed.
struct FeedScene : HistoryScene {
  explicit FeedScene(std::uint32_t partitions = 4, std::size_t hosts = 3)
      : HistoryScene(87, hosts, with_partitions(partitions), {.keys = 1}) {
    REQUIRE(all_well(20s));
  }
  static node::Config with_partitions(std::uint32_t partitions) {
    node::Config node;
    node.partitions = partitions;
    return node;
  }

  static ring::Key numbered(std::size_t number, BytesView bucket = "") {
    return ring::Key::make(bucket, fmt::to_string(number)).value();
  }
  void run(port::ClientRequest request) {
    const port::ClientReply reply = world.ask(0, std::move(request)).value();
    if (const auto* failure = std::get_if<port::Failure>(&reply)) FAIL(failure->error.message);
  }
  void fill(std::size_t count, const Bytes& value = "v", BytesView bucket = "") {
    for (std::size_t i = 0; i < count; ++i) run(port::PutRequest{.key = numbered(i, bucket), .value = value});
  }
  void erase(const ring::Key& key) {
    const auto read = std::get<port::GetReply>(world.ask(0, port::GetRequest{key}).value());
    run(port::PutRequest{.key = key, .tombstone = true, .context = read.context});
  }
  /// Deletes the 600 keys of fill(), which are so many that they are reaped early.
  void erase_many() {
    for (std::size_t i = 0; i < 600; ++i) erase(numbered(i));
    world.run_for(60s);
  }
  std::uint64_t tombstones() {
    const auto survey = world.host(0).disk().look(storage::Survey{{PartitionId{}}});
    return std::get<storage::SurveyAnswer>(survey.value()).partitions.at(0).tombstones;
  }
  void let_latest_win(const Bytes& bucket) {
    run(port::PolicyRequest{
        {.kind = ring::PolicyChange::Kind::set_bucket, .bucket = {.bucket = bucket, .replace = true}}});
  }
  void restart_all() {
    for (HostIndex host = 0; host < world.hosts(); ++host) forget_acknowledgements(host);
  }

  /// Catches up through the first two nodes, and returns the number of changes.
  std::size_t check_copy() {
    for (std::size_t polls = 0; !reader.poll(polls % 2); ++polls) REQUIRE(polls < 200);
    CHECK(reader.compare(0) == "");
    CHECK(verdict.take().empty());
    return std::exchange(reader.delivered, 0);
  }

  Verdict verdict;
  FeedReader reader{world, 1, verdict};
};

TEST_CASE("feed: each change of each kind comes once, in batches of any size") {
  for (const std::uint32_t limit : {0U, 1U, 7U}) {
    FeedScene scene(32, 5);
    scene.reader.request.limit = limit;
    const ring::Key item = ring::Key::make_item("b", "c", "k").value(),
                    atomic = ring::Key::make_atomic("b", "k").value();
    using Kind = wire::AtomicOperation::Kind;
    scene.fill(100);
    scene.run(port::PutRequest{.key = item, .value = "v"});
    scene.run(port::AtomicRequest{atomic, {.kind = Kind::put, .value = "v"}});
    CHECK(scene.check_copy() == 102);
    scene.fill(50, "sibling");
    scene.erase(item);
    scene.run(port::AtomicRequest{atomic, {.kind = Kind::remove}});
    CHECK(scene.check_copy() == 52);
    CHECK(scene.check_copy() == 0);
  }
}

TEST_CASE("feed: a write wakes a reader that began from now, unless it is of another bucket") {
  FeedScene scene;
  scene.fill(10, "v", "mine");
  scene.reader.request = {.bucket = "mine", .from_now = true};
  CHECK(scene.reader.poll(1));
  std::optional<port::ClientReply> reply;
  scene.reader.request.timeout = 30s;
  scene.world.host(1).ask(scene.reader.request, [&](auto answer) { reply = std::move(answer); });
  scene.fill(10);
  scene.world.run_for(2500ms);
  CHECK_FALSE(reply);
  scene.fill(1, "w", "mine");
  scene.world.run_for(200ms);
  CHECK(std::get<port::FeedReply>(reply.value()).changes.size() == 1);

  scene.reader.request.bucket = "other";
  scene.reader.poll(0);
  CHECK(scene.reader.last_error.value().message.contains("name the same bucket"));
}

TEST_CASE("feed: a reader that loses a position while loading still hears of the deletes of that batch") {
  FeedScene scene(64);
  scene.fill(200);
  scene.reader.request.limit = 1;
  scene.reader.poll(0);
  scene.reader.request.limit = 0;
  scene.reader.poll(0, false);
  REQUIRE(scene.reader.copy.size() > 1);
  for (const auto& [key, state] : scene.reader.copy) scene.erase(key);
  scene.check_copy();
}

TEST_CASE("feed: a batch of large values is bounded in bytes") {
  FeedScene scene;
  scene.fill(10, Bytes(1'000'000, 'v'));
  scene.reader.poll(0);
  CHECK(scene.reader.delivered <= 5);
  CHECK(scene.check_copy() == 10);
}

TEST_CASE("feed: a position expires only once no replica can name its reaped deletes") {
  FeedScene scene(1);
  scene.fill(600);
  scene.check_copy();
  const Bytes before = scene.reader.request.position;
  scene.erase_many();
  REQUIRE(scene.tombstones() == 0);
  scene.forget_acknowledgements(0);
  CHECK(scene.check_copy() == 600);
  scene.fill(3);
  scene.restart_all();
  CHECK(scene.check_copy() == 3);
  CHECK(scene.reader.restarts == "");
  scene.reader.request.position = before;
  scene.check_copy();
  CHECK(scene.reader.restarts.contains("reaped"));
}

TEST_CASE("feed: a lost write leaves the copy although its dot is issued again") {
  for (const std::size_t lost : {1, 50}) {
    CAPTURE(lost);
    FeedScene scene(1);
    scene.fill(2);
    scene.check_copy();
    scene.lose_writes_unnoticed([&] {
      for (std::size_t i = 0; i < lost; ++i)
        scene.run(port::PutRequest{.key = FeedScene::numbered(i, "lost"), .w = {QuorumLevel::Kind::one}});
      while (!scene.reader.poll(0)) continue;
      REQUIRE(scene.reader.copy.size() == 2 + lost);
    });
    scene.fill(lost, "v", "new");
    scene.check_copy();
    CHECK(scene.reader.restarts.contains("rollback"));
  }
}

TEST_CASE("feed: replicas that lack a delivered write neither delete it nor expire the position") {
  FeedScene scene(1);
  scene.reader.request.limit = 1;
  scene.keep_writes_on_first_node();
  for (std::size_t i = 0; i < 5; ++i)
    scene.run(port::PutRequest{.key = FeedScene::numbered(i), .w = {QuorumLevel::Kind::one}});
  for (int polls = 0; polls < 30; ++polls) {
    const std::size_t before = scene.reader.copy.size();
    scene.reader.poll(polls % 3);
    CHECK(scene.reader.copy.size() >= before);
  }
  CHECK(scene.reader.restarts.empty());
}

TEST_CASE("feed: tombstones wait until a consumer has passed a position behind them") {
  FeedScene scene(1);
  scene.run(port::PolicyRequest{ring::policy_change({.kind = ring::SitesChange::Kind::add_consumer, .name = "index"})});
  scene.reader.request.consumer = "index";
  scene.fill(600);
  scene.check_copy();
  scene.erase_many();
  scene.restart_all();
  CHECK(scene.check_copy() == 600);
  CHECK(scene.reader.restarts == "");
  scene.world.run_for(60s);
  CHECK(scene.tombstones() == 600);
  scene.reader.poll(0);
  CHECK(scene.world.run_until([&] { return scene.tombstones() == 0; }, 700s));
}

TEST_CASE("feed: a new rule for conflicts restarts only a reader that has met some in that bucket") {
  FeedScene scene;
  scene.fill(1, "a", "carts");
  scene.fill(1, "b", "carts");
  scene.fill(1, "a", "cache");
  scene.check_copy();
  scene.let_latest_win("cache");
  CHECK(scene.check_copy() == 0);
  scene.let_latest_win("carts");
  scene.check_copy();
  CHECK(scene.reader.restarts.contains("conflicts"));
}

TEST_CASE("feed: it needs a majority, and does not wait for a frozen replica") {
  FeedScene scene;
  scene.check_copy();
  scene.world.host(2).freeze();
  scene.fill(20);
  const Instant began = scene.world.now();
  CHECK(scene.reader.poll(0));
  CHECK(scene.world.now() - began < 300ms);
  CHECK(scene.reader.delivered == 20);
  scene.world.host(1).kill();
  CHECK_FALSE(scene.reader.poll(0));
  CHECK(scene.reader.last_error.value().message.contains("2 of 3 replicas"));
}

TEST_CASE("feed: the checker rejects a falsified copy") {
  FeedScene scene;
  scene.fill(3);
  scene.check_copy();
  auto& copy = scene.reader.copy;
  SUBCASE("a missing key") { copy.erase(copy.begin()); }
  SUBCASE("a stale value") { copy.begin()->second.values = {"old"}; }
  SUBCASE("a missed delete") { copy[FeedScene::numbered(7)].values = {"v"}; }
  CHECK(scene.reader.compare(0) != "");
}

TEST_CASE("feed: wrong clocks excuse only the lack of a value that they can have expired") {
  FeedScene scene;
  scene.run(port::PutRequest{.key = FeedScene::numbered(0), .value = "v", .ttl_ms = 60'000});
  const auto wrong_by = [](Duration error) { return Clocks{.faults = {{Exemption::wrong_clocks, {}, {}, error}}}; };
  CHECK(scene.reader.compare(0, wrong_by(30s)) != "");
  CHECK(scene.reader.compare(0, wrong_by(90s)) == "");
  scene.fill(1, "lasting");
  CHECK(scene.reader.compare(0, wrong_by(90s)) != "");
}

}  // namespace
}  // namespace starling::sim
