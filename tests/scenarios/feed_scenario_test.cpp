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
  void add_consumer(std::set<Bytes> buckets) {
    run(port::PolicyRequest{ring::policy_change(
        {.kind = ring::SitesChange::Kind::add_consumer, .name = "index", .buckets = std::move(buckets)})});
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
  scene.add_consumer({});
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

TEST_CASE("feed: a consumer holds back only the tombstones of its buckets, and keeps its place") {
  FeedScene scene(1);
  scene.add_consumer({"docs", "pages"});
  scene.reader.request = {.bucket = "docs", .consumer = "index"};
  scene.fill(5, "v", "docs");
  scene.fill(600);
  scene.check_copy();
  for (std::size_t i = 0; i < 3; ++i) scene.erase(FeedScene::numbered(i, "docs"));
  SUBCASE("with all replicas") { scene.erase_many(); }
  SUBCASE("with a replica that learns of the deletes by anti-entropy") {
    scene.world.host(2).kill();
    scene.erase_many();
    scene.world.start_all();
  }
  CHECK(scene.world.run_until([&] { return scene.tombstones() == 3; }, 700s));
  scene.restart_all();
  CHECK(scene.check_copy() == 3);
  CHECK(scene.reader.restarts == "");

  scene.fill(1, "v", "pages");
  scene.erase(FeedScene::numbered(0, "pages"));
  scene.check_copy();
  CHECK(scene.world.run_until([&] { return scene.tombstones() == 1; }, 700s));
  scene.world.run_for(700s);
  CHECK(scene.tombstones() == 1);  // no reader of that bucket has confirmed it
}

TEST_CASE("feed: the deletes of a consumer's own bucket still expire an older position") {
  FeedScene scene(1);
  scene.add_consumer({""});
  scene.reader.request.bucket = "";
  scene.fill(600);
  scene.check_copy();
  FeedReader consumer(scene.world, 2, scene.verdict);
  consumer.request = {.bucket = "", .consumer = "index"};
  scene.fill(1, "v", "other");
  scene.erase(FeedScene::numbered(0, "other"));
  scene.erase_many();
  for (int polls = 0; polls < 5; ++polls, scene.world.run_for(2s)) consumer.poll(0);
  REQUIRE(scene.world.run_until([&] { return scene.tombstones() == 0; }, 700s));
  scene.restart_all();
  scene.check_copy();
  CHECK(scene.reader.restarts.contains("reaped"));
}

TEST_CASE("feed: adding a consumer again changes neither its owner nor its buckets") {
  using Change = ring::SitesChange;
  const auto add = [](const ring::Sites& sites, std::string user, std::set<Bytes> buckets) {
    return ring::apply(
        sites,
        {.kind = Change::Kind::add_consumer, .name = "c", .user = std::move(user), .buckets = std::move(buckets)},
        ClusterId{1});
  };
  const ring::Sites limited = add({}, "ann", {"a", "b"}).value(), unlimited = add({}, "ann", {}).value();
  CHECK(ring::decode_sites(encode(limited)) == limited);
  CHECK(add(limited, "", {}) == limited);
  CHECK(add(limited, "", {"a"}) == limited);
  CHECK(add(limited, "bob", {"c"}).error().message.contains("other buckets"));
  CHECK(add(unlimited, "", {"a"}).error().message.contains("all buckets"));
  CHECK(add(limited, "bob", {}).value().consumers.at(0).user == "bob");
}

TEST_CASE("feed: workers divide a position, and each holds back only its own partitions") {
  FeedScene scene(2);
  scene.add_consumer({});
  scene.reader.request.consumer = "index";
  scene.fill(600);
  scene.check_copy();
  std::deque<FeedReader> workers;
  for (std::uint32_t number = 0; number < 2; ++number) {
    FeedReader& worker = workers.emplace_back(scene.world, number, scene.verdict);
    worker.request = scene.reader.request;
    worker.request.share = {number, 2};
  }
  scene.erase_many();
  for (int polls = 0; polls < 5; ++polls, scene.world.run_for(2s)) workers[0].poll(0);
  CHECK(scene.world.run_until([&] { return scene.tombstones() == 0; }, 700s));
  scene.restart_all();
  while (!workers[1].poll(1)) REQUIRE(workers[1].restarts == "");
  CHECK(workers[0].delivered + workers[1].delivered == 600);
  CHECK(workers[1].delivered > 200);

  workers[0].request.share = {1, 2};
  workers[0].poll(0);
  CHECK(workers[0].last_error.value().message.contains("worker 0 of 2"));
}

TEST_CASE("feed: with tokens, the position costs little, and is whole at any time") {
  FeedScene scene(256);
  scene.fill(2000);
  scene.reader.uses_tokens = true;
  while (!scene.reader.poll(0)) continue;
  scene.reader.position_bytes = 0;
  const std::size_t whole = scene.reader.request.position.size();
  for (std::size_t i = 0; i < 300; ++i) {
    scene.run(port::PutRequest{.key = FeedScene::numbered(i, "new"), .value = "v"});
    REQUIRE(scene.reader.poll(0));
    CHECK(scene.reader.request.position.size() < whole * 5 / 2);
    CHECK(scene.reader.request.position.size() % 3 == 0);
  }
  CHECK(scene.reader.position_bytes / 300 < 500);
  scene.reader.delivered = 0;
  CHECK_FALSE(scene.reader.poll(1));  // that node does not know the token
  scene.reader.uses_tokens = false;
  CHECK(scene.check_copy() == 0);
}

TEST_CASE("feed: a reader that has caught up has every done write, whichever replica lacks it") {
  for (const std::size_t hosts : {3, 5}) {
    FeedScene scene(16, hosts);
    Random random(hosts);
    std::size_t checked = 0;
    for (std::size_t round = 0; round < 400; ++round) {
      Host& victim = scene.world.host(random.below(hosts));
      const std::uint64_t fault = random.below(12);
      if (fault < 4) victim.disk().stall(300ms);
      if (fault == 4) victim.freeze();
      if (fault == 5) victim.kill();
      const ring::Key key = FeedScene::numbered(round);
      const HostIndex host = (victim.index() + 1 + random.below(hosts - 1)) % hosts;
      const auto written = scene.world.ask(host, port::PutRequest{.key = key, .value = "v"});
      if (fault == 4) victim.thaw();
      scene.world.start_all();
      if (written && std::holds_alternative<port::PutReply>(*written) && scene.reader.poll(random.below(hosts))) {
        REQUIRE(scene.reader.copy.contains(key));
        ++checked;
      }
      scene.world.run_for(fault == 5 ? 3s : 400ms);
    }
    CHECK(checked > 250);
  }
}

/// Counts the searches of partitions on all disks.
struct SearchCount {
  explicit SearchCount(World& world) {
    for (HostIndex host = 0; host < world.hosts(); ++host)
      world.host(host).disk().on_committed = [this](const storage::Command& command, const auto&) {
        if (const auto* find = std::get_if<storage::FindChanged>(&command)) count += find->partitions.size();
      };
  }
  std::size_t count{};
};

TEST_CASE("feed: only a partition that has changed for the reader is searched") {
  FeedScene scene(64);
  scene.reader.request.bucket = "mine";
  scene.check_copy();
  scene.reader.poll(0);
  scene.world.run_for(1s);
  SearchCount searches(scene.world);
  scene.fill(100, "v", "other");
  CHECK(scene.reader.poll(0));
  CHECK(searches.count == 0);
  scene.fill(1, "v", "mine");
  scene.world.run_for(10ms);
  CHECK(scene.reader.poll(0));
  CHECK(scene.reader.delivered == 1);
  CHECK(searches.count == 3);
}

TEST_CASE("feed: a user's many readers get small batches") {
  FeedScene scene(16);
  scene.fill(40, Bytes(100'000, 'v'));
  std::size_t changes = 0, answers = 0;
  for (int reader = 0; reader < 100; ++reader)
    scene.world.host(0).ask(port::FeedRequest{}, [&](const auto& reply) {
      changes += std::get<port::FeedReply>(reply.value()).changes.size();
      ++answers;
    });
  scene.world.run_for(10s);
  CHECK(answers == 100);
  CHECK(changes >= 100);
  CHECK(changes <= 4 * 40 + 96);
}

TEST_CASE("feed: a user's readers leave places to other users") {
  FeedScene scene;
  scene.check_copy();
  std::map<std::string, std::size_t> waiting;
  const auto add_readers = [&](const std::string& user, std::size_t count) {
    port::FeedRequest request = scene.reader.request;
    request.timeout = 60s;
    request.requester = ring::Requester{user};
    waiting[user] += count;
    for (; count > 0; --count) scene.world.host(0).ask(request, [&waiting, user](const auto&) { --waiting[user]; });
    scene.world.run_for(1s);
  };
  add_readers("greedy", 300);
  CHECK(waiting["greedy"] == 256);
  add_readers("modest", 3);
  CHECK(waiting == std::map<std::string, std::size_t>{{"greedy", 253}, {"modest", 3}});
  add_readers("modest", 300);
  add_readers("greedy", 300);
  CHECK(waiting == std::map<std::string, std::size_t>{{"greedy", 128}, {"modest", 128}});
  scene.fill(1);
  scene.world.run_for(5s);
  CHECK(waiting == std::map<std::string, std::size_t>{{"greedy", 0}, {"modest", 0}});
}

TEST_CASE("feed: an expiry comes within about ten seconds, and is told from a delete") {
  FeedScene scene;
  SUBCASE("in a young cluster") {}
  SUBCASE("with a steady clock") { scene.world.run_for(70s); }
  SUBCASE("with a replica down") { scene.world.host(2).kill(); }
  using Kind = wire::AtomicOperation::Kind;
  const auto atomic = [](BytesView name) { return ring::Key::make_atomic("", name).value(); };
  scene.run(port::PutRequest{.key = FeedScene::numbered(0), .value = "v", .ttl_ms = 5000});
  scene.run(port::PutRequest{.key = FeedScene::numbered(1), .value = "v", .ttl_ms = 5000});
  for (const BytesView name : {"0", "1"})
    scene.run(port::AtomicRequest{atomic(name), {.kind = Kind::put, .value = "v", .ttl_ms = 5000}});
  scene.check_copy();
  scene.erase(FeedScene::numbered(1));
  scene.run(port::AtomicRequest{atomic("1"), {.kind = Kind::remove}});

  std::set<std::pair<ring::Key, bool>> deletes;
  const auto read_for = [&](Duration time) {
    for (const Instant end = scene.world.now() + time; scene.world.now() < end; scene.world.run_for(200ms)) {
      const auto batch = std::get<port::FeedReply>(scene.world.ask(0, scene.reader.request).value());
      scene.reader.request.position = batch.position;
      for (const port::KeyState& change : batch.changes)
        if (change.deleted) deletes.emplace(change.key, change.expired);
    }
  };
  const decltype(deletes) expected{
      {FeedScene::numbered(0), true}, {FeedScene::numbered(1), false}, {atomic("0"), true}, {atomic("1"), false}};
  read_for(20s);
  CHECK(deletes == expected);
  read_for(100s);  // the rows of atomic keys are swept
  CHECK(deletes == expected);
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
