#include <fmt/format.h>

#include "histories/collection_scene.hpp"
#include "histories/histories.hpp"
#include "sim/mutants.hpp"

namespace starling::sim {
namespace {

using Items = CollectionScene::Items;

/// Records the receiver of each message, but for flow control and the kinds that an idle cluster sends.
struct RequestTraffic {
  explicit RequestTraffic(World& world) {
    for (HostIndex host = 0; host < world.hosts(); ++host)
      world.host(host).misses = [this, host, until = world.now() + 1min, &world](const wire::Message& message) {
        if (world.now() < until || std::holds_alternative<wire::FlowMark>(message) ||
            std::holds_alternative<wire::FlowAck>(message))
          idle_kinds.insert(message.index());
        if (!idle_kinds.contains(message.index())) receivers.insert(host);
        return false;
      };
    world.run_for(1min);
  }

  std::set<std::size_t> idle_kinds;
  std::multiset<HostIndex> receivers;
};

TEST_CASE("collections: short reads, paging watches and waiting watches are right, and their planted bugs are found") {
  for (const PlantedHistory& history : collection_histories()) {
    INFO(std::string(history.what));
    for (const Violation& violation : history.live()) FAIL_CHECK(violation.rule << ": " << violation.what);
    plant(history.bug);
    const std::vector<Violation> found = history.live();
    plant(Bug::none);
    CHECK(std::ranges::count(found, history.rule, &Violation::rule) > 0);
  }
}

TEST_CASE("collections: a query asks only the collection's replicas") {
  node::Config node = HistoryScene::unhealing_node();
  node.partitions = 16;
  CollectionScene scene(7, node);
  RequestTraffic traffic(scene.world);
  scene.write(0, {0, 1, 2, 3, 4});
  scene.world.run_for(1s);
  const std::vector<NodeId> replicas = replicas_of(scene.world, scene.keys[0]);
  for (HostIndex asked = 0; asked < 7; ++asked) {
    traffic.receivers.clear();
    CHECK(scene.list({.reverse = true}, asked) == Items{4, 3, 2, 1, 0});
    CHECK(!traffic.receivers.empty());
    for (HostIndex host = 0; host < 7; ++host)
      if (host != asked)
        CHECK(std::ranges::count(traffic.receivers, host) <= std::ranges::count(replicas, scene.world.host(host).id()));
  }
}

TEST_CASE("collections: a query repairs the differences that it finds, also if it reads only names") {
  for (int variant = 0; variant < 4; ++variant) {
    CAPTURE(variant);
    CollectionScene scene;
    scene.write(2, {0, 1});
    scene.without(0, [&] {
      scene.erase(2, {0});
      scene.write(2, {1, 2});
    });
    scene.without(1, [&] { scene.write(2, {1, 3}); });
    scene.world.host(2).kill();
    scene.world.run_for(1s);
    REQUIRE_FALSE(converged(dump(scene.world, scene.history.keys())));
    CHECK(scene.list({.names_only = variant >= 2}, variant % 2 == 0 ? 0U : 1U) == Items{1, 2, 3});
    scene.world.run_for(1s);
    scene.check_with({.holdings = dump(scene.world, scene.history.keys()).holdings});
  }
}

/// Returns all that a client learns from a page.
std::vector<Bytes> contents_of(const port::ScanReply& page) {
  std::vector<Bytes> all{page.cursor};
  for (const auto& item : page.items)
    for (const Bytes& value : item.values) all.insert(all.end(), {item.key, value, item.context});
  for (std::size_t i = 0; page.packed && i < page.packed->size(); ++i) {
    const format::ItemPage& items = *page.packed;
    all.insert(all.end(), {Bytes(items[i].sort_key), Bytes(items[i].value), Bytes(items.context(i))});
  }
  return all;
}

TEST_CASE("collections: a query gives the same answer with and without packing") {
  CollectionScene scene;
  const ring::Key last = plain_key(scene.keys[4]);
  const Bytes collection(ring::split_item(last.bytes).value().prefix);
  const auto count_packed = [&](Bytes end) {
    scene.world.run_for(1s);
    int packed = 0;
    for (const std::uint8_t r : {1, 2, 3})
      for (const std::uint32_t limit : {0, 1, 2, 3})
        for (const bool reverse : {false, true}) {
          port::QueryRequest query{
              .range = {collection, {}, end, reverse}, .limit = limit, .r = {QuorumLevel::Kind::number, r}};
          const auto listed = std::get<port::ScanReply>(scene.world.ask(0, query).value());
          query.packs = true;
          const auto page = std::get<port::ScanReply>(scene.world.ask(0, query).value());
          CHECK(contents_of(page) == contents_of(listed));
          packed += page.packed ? 1 : 0;
        }
    return packed;
  };
  scene.write(1, {0, 1, 2});  // only the first values of a history are too short to be compressed
  CHECK(count_packed({}) == 16);
  scene.without(0, [&] { scene.write(2, {4}); });  // the confirming replica adds to the contexts
  CHECK(count_packed(Bytes(last.key())) == 16);
  scene.erase(1, {2});
  CHECK(count_packed({}) < 16);
}

TEST_CASE("collections: tombstones at a queue's head take few round trips, and a slow query returns a cursor") {
  constexpr std::size_t tombstones = 3000;
  World world({.engine = EngineKind::memory, .node = HistoryScene::unhealing_node()});
  world.start_all();
  REQUIRE(world.found());
  const auto name = [](std::size_t item) { return fmt::format("{:06}", item); };
  for (std::size_t item = 0; item <= tombstones; ++item) {
    world.host(0).ask(port::PutRequest{.key = *ring::Key::make_item("", "queue", name(item))}, [](auto) {});
    world.run_for(200us);
  }
  world.run_for(1s);
  RequestTraffic traffic(world);
  const Bytes queue = ring::collection_prefix("", "queue");
  std::optional<Results> cleared;
  call(world.host(0),
       {&gateway::method_named("item.delete_range"),
        {.timeout = 20s},
        gateway::op::DeleteRange{{queue, "", name(tombstones)}}},
       [&](std::optional<Results> results) { cleared = std::move(results); });
  world.run_until([&] { return cleared.has_value(); }, 20s);
  world.run_for(100ms);  // so many tombstones are reaped within seconds
  REQUIRE(std::get<port::ScanReply>(cleared.value().outcome).count == tombstones);

  traffic.receivers.clear();
  const auto head = [&](const Bytes& cursor) {
    return std::get<port::ScanReply>(world.ask(0, port::QueryRequest{{queue}, cursor, 1}).value());
  };
  CHECK(head("").items.at(0).key == name(tombstones));
  CHECK(traffic.receivers.count(0) <= 8);  // pages grow fourfold, up to 1,000 rows

  for (HostIndex host = 0; host < 3; ++host) world.host(host).disk().stall(1500ms);
  const port::ScanReply part = head("");
  CHECK(part.items.empty());
  REQUIRE(!part.cursor.empty());
  CHECK(head(part.cursor).items.at(0).key == name(tombstones));
}

TEST_CASE("collections: a query of several rounds waits only once for a frozen replica") {
  for (const HostIndex frozen : {1U, 2U}) {
    CollectionScene scene;
    scene.write(0, {0, 1, 2, 3, 4, 5, 6});
    scene.erase(0, {0, 1, 2, 3, 4, 5});
    scene.world.host(frozen).freeze();
    const Instant began = scene.world.now();
    CHECK(scene.page(scene.collections.open({.limit = 1}), 0) == Items{6});
    CHECK((scene.world.now() - began) / 1ms < 500);
  }
}

void check_collections_refused(CollectionScene& scene, std::string_view reason) {
  const auto check_refused = [&](OpId id) {
    const Op& op = scene.done(id);
    CHECK((op.attempts.back().error == ErrorCode::unsupported));
    CHECK_MESSAGE(op.words.contains(reason), op.words);
  };
  for (const Op::Kind kind : {Op::Kind::get, Op::Kind::put, Op::Kind::remove, Op::Kind::touch})
    check_refused(scene.clients.submit({.kind = kind, .key = scene.keys[0], .unread = kind == Op::Kind::remove}, 0));
  for (const Op::Ranged kind : {Op::Ranged::query, Op::Ranged::count, Op::Ranged::watch, Op::Ranged::remove})
    check_refused(scene.collections.advance(scene.collections.open({.kind = kind}), 1));
  CHECK(scene.done(scene.clients.scan(0, 2, {scene.keys[0]}, Op::Strength::majority)).outcome == Outcome::done);
}

TEST_CASE("collections: they are refused until the upgrade is finished") {
  node::Config node = HistoryScene::unhealing_node();
  node.speaks = wire::oldest_version;
  CollectionScene scene(3, node);
  for (HostIndex host = 0; host < 3; ++host) {
    check_collections_refused(scene, "upgrade");
    scene.world.host(host).pin_newest_release();
    scene.forget_acknowledgements(host);
    scene.world.run_for(5s);
  }
  check_collections_refused(scene, "upgrade finish");
  scene.world.ask(0, port::PolicyRequest{{.kind = ring::PolicyChange::Kind::finish_upgrade}});
  scene.world.run_for(5s);
  scene.write(1, {0});
  CHECK(scene.list({}, 2) == Items{0});
}

TEST_CASE("collections: they are refused if the partition count is no power of two") {
  node::Config node = HistoryScene::unhealing_node();
  node.partitions = 12;
  CollectionScene scene(3, node);
  check_collections_refused(scene, "power of two");
}

TEST_CASE("collections: a watch delivers a late write that sorts first, and a delete, once through any node") {
  CollectionScene scene(5);
  Query& watch = scene.collections.open({.kind = Op::Ranged::watch});
  scene.write(0, {8, 9});
  CHECK(scene.page(watch, 0) == Items{8, 9});
  for (HostIndex host = 0; host < 5; ++host) {
    scene.write(host, {7 - host});
    CHECK(scene.page(watch, (host + 1) % 5) == Items{7 - host});
  }
  scene.erase(0, {8});
  REQUIRE(scene.page(watch, 3) == Items{8});
  CHECK(watch.pages.back().items[0].deleted);
  for (HostIndex host = 0; host < 5; ++host) CHECK(scene.page(watch, host).empty());
  CHECK(scene.conclude().empty());
}

TEST_CASE("collections: the removal of an expired item wakes its watches") {
  CollectionScene scene(5);
  const ring::Key key = plain_key(scene.keys[0]);
  scene.world.host(0).ask(port::PutRequest{.key = key, .value = "v", .ttl_ms = 2000}, [](auto) {});
  scene.world.run_for(500ms);
  port::ItemWatchRequest watch{.range = {ring::collection_prefix(key.bucket(), key.collection())}, .timeout = 60s};
  scene.world.host(0).ask(watch, [&](auto reply) { watch.position = std::get<port::ScanReply>(*reply).cursor; });
  scene.world.run_for(500ms);
  std::size_t deleted = 0;
  for (HostIndex host = 0; host < 5; ++host)
    scene.world.host(host).ask(watch, [&](auto reply) {
      if (reply) deleted += std::get<port::ScanReply>(*reply).items.at(0).deleted;
    });
  scene.world.run_for(20s);
  CHECK(deleted == 5);
}

TEST_CASE("collections: a watch that resumes within minutes hears of a delete whose tombstone is reaped") {
  node::Config node = CollectionScene::unhealing_node();
  node.repair.interval = 5s;
  node.repair.settle = 1s;
  CollectionScene scene(3, node);
  Query& watch = scene.collections.open({.kind = Op::Ranged::watch});
  scene.write(0, {1});
  REQUIRE(scene.page(watch, 0) == Items{1});
  Query& clear = scene.collections.open({.kind = Op::Ranged::remove});
  REQUIRE(scene.page(clear, 0) == Items{1});
  scene.world.run_for(60s);
  scene.forget_acknowledgements(0);
  scene.world.host(1).kill();
  scene.world.run_for(2s);
  REQUIRE(scene.page(watch, 2) == Items{1});
  CHECK(watch.pages.back().items[0].deleted);
}

TEST_CASE("collections: a watch subscribes at every replica, so that any quorum wakes it and knows its changes") {
  CollectionScene scene(5);
  RequestTraffic traffic(scene.world);
  const std::vector<NodeId> replicas = replicas_of(scene.world, scene.keys[0]);
  for (HostIndex asked = 0; asked < 5; ++asked) {
    traffic.receivers.clear();
    CHECK(scene.page(scene.collections.open({.kind = Op::Ranged::watch}), asked).empty());
    for (HostIndex host = 0; host < 5; ++host)
      if (std::ranges::count(replicas, scene.world.host(host).id()) > 0) CHECK(traffic.receivers.contains(host));
  }
}

TEST_CASE("collections: an idle watch sends nothing") {
  CollectionScene scene(5);
  RequestTraffic traffic(scene.world);
  const ring::Key key = plain_key(scene.keys[0]);
  const port::ItemWatchRequest watch{.range = {ring::collection_prefix(key.bucket(), key.collection())},
                                     .timeout = 30s};
  std::size_t delivered = 0;
  for (HostIndex host = 0; host < 5; ++host)
    scene.world.host(host).ask(watch, [&](auto reply) { delivered += std::get<port::ScanReply>(*reply).items.size(); });
  scene.world.run_for(1s);
  traffic.receivers.clear();
  scene.world.run_for(25s);
  CHECK(traffic.receivers.size() == 0);
  scene.write(0, {0});
  scene.world.run_for(100ms);
  CHECK(delivered == 5);
}

}  // namespace
}  // namespace starling::sim
