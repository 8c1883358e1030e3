// A cluster frees the keys that were restored into it, and loses no write of a later backup for that.
#include <doctest/doctest.h>

#include "causal/codec.hpp"
#include "histories/restore_scene.hpp"
#include "sim/faults/age.hpp"
#include "wire/site_codec.hpp"

namespace starling::sim {
namespace {

using backup::RestoreMode;
constexpr std::size_t restored_keys = 100;

TEST_CASE("restores: deleted keys are freed, in every mode and with any number of partitions") {
  for (const auto& [saved, partitions] : {std::pair{1U, 1U}, {4U, 1U}, {2U, 8U}})
    for (const RestoreMode mode : {RestoreMode::join, RestoreMode::missing, RestoreMode::exact}) {
      CAPTURE(saved);
      CAPTURE(mode);
      RestoreScene scene(saved, partitions);
      scene.fill(restored_keys);
      REQUIRE(scene.restore(scene.back_up(), mode));
      CHECK(scene.demand_equal_sites(restored_keys).empty());
      CHECK(scene.rows_left_after_deleting(restored_keys) == 0);
    }
}

TEST_CASE("restores: so is a key beside a partition that was never written") {
  RestoreScene scene(4, 1);
  scene.fill(1);
  REQUIRE(scene.restore(scene.back_up()));
  CHECK(scene.rows_left_after_deleting(1) == 0);
}

TEST_CASE("restores: of a backup under load, only the keys written meanwhile wait for the next one") {
  RestoreScene scene;
  scene.fill(restored_keys);
  std::size_t changed = 0;
  const auto full = scene.back_up({}, [&] { scene.set(RestoreScene::source, changed++, "meanwhile"); });
  REQUIRE(changed > 3);
  REQUIRE(scene.restore(full));
  SUBCASE("without it") { CHECK(scene.rows_left_after_deleting(restored_keys) <= changed); }
  SUBCASE("with an increment") {
    REQUIRE(scene.restore(scene.back_up(full)));
    CHECK(scene.demand_equal_sites(restored_keys).empty());
    CHECK(scene.rows_left_after_deleting(restored_keys) == 0);
  }
  SUBCASE("with a link") {
    REQUIRE(scene.link({RestoreScene::source, RestoreScene::target}));
    scene.wait_all();
    CHECK(scene.demand_equal_sites(restored_keys).empty());
  }
}

TEST_CASE("restores: a context keeps a replaced write that the replicas receive only during the backup") {
  RestoreScene scene;
  scene.fill(restored_keys);
  World& source = scene.world(RestoreScene::source);
  // The last key of the backup gets a value that only its issuer has, and then a successor.
  ring::Key last = RestoreScene::numbered(0);
  for (std::size_t key = 0; key < restored_keys; ++key) last = std::max(last, RestoreScene::numbered(key));
  for (const HostIndex host : {0, 1})
    source.host(host).misses = [](const wire::Message& message) {
      const auto* merge = std::get_if<wire::MergeRequest>(&message);
      return merge != nullptr && BytesView(merge->object).contains("replaced");
    };
  source.ask(2, port::PutRequest{.key = last, .value = "replaced", .w = {QuorumLevel::Kind::one}});
  const auto late = std::get<storage::GetAnswer>(source.host(2).disk().look(storage::Get{{}, last}).value()).object;
  const auto read = source.ask(2, port::GetRequest{.key = last, .r = {QuorumLevel::Kind::one}});
  source.ask(0,
             port::PutRequest{.key = last, .value = "new", .context = std::get<port::GetReply>(read.value()).context});

  const auto saved = scene.back_up({}, [&] {
    for (const HostIndex host : {0, 1})
      source.host(host).disk().submit({}, storage::Merge{{}, last, causal::encode(late)});
    scene.set(RestoreScene::source, restored_keys, "load");
  });
  const auto& keys = saved.front()->keys;
  const auto row = std::ranges::find(keys, last.bytes, &backup::SavedKey::key);
  REQUIRE(row != keys.end());
  REQUIRE(backup::visible_values(late) == std::vector<Bytes>{"replaced", "second"});
  REQUIRE(backup::visible_values(row->state) == std::vector<Bytes>{"new"});
  CHECK(backup::visible_values(causal::join(row->state, late)) == std::vector<Bytes>{"new"});
}

TEST_CASE("restores: the operator can close what a restore has left open") {
  RestoreScene scene;
  scene.fill(restored_keys);
  const auto saved = scene.back_up();
  SUBCASE("a backup without a clock") {
    saved.front()->clock.reset();
    REQUIRE(scene.restore(saved));
  }
  SUBCASE("a selection") {
    REQUIRE(scene.restore(saved, {}, [](BytesView key) { return !key.ends_with('7'); }));
  }
  SUBCASE("a restore while a replica was down") {
    scene.world(RestoreScene::target).host(2).kill();
    scene.run_for(10s);
    CHECK(scene.restore(saved).error().code == api::ErrorCode::unavailable);
    CHECK_FALSE(scene.close_for_good());
    scene.world(RestoreScene::target).host(2).start();
  }
  REQUIRE(scene.rows_left_after_deleting(restored_keys / 2) > restored_keys * 3 / 4);
  const auto before = scene.contents(RestoreScene::target, restored_keys);
  REQUIRE(scene.close_for_good());
  scene.run_for(1min);
  CHECK(scene.contents(RestoreScene::target, restored_keys) == before);
  CHECK(scene.rows_left_after_deleting(restored_keys) == 0);

  CHECK(scene.restore(saved).error().message.contains("--missing"));
  REQUIRE(scene.restore(saved, RestoreMode::missing));
  CHECK(scene.demand_equal_sites(restored_keys).empty());
}

TEST_CASE("restores: a closed history is not linked unasked, and a linked one is not closed") {
  RestoreScene scene;
  scene.fill(restored_keys);
  REQUIRE(scene.restore(scene.back_up(), {}, [](BytesView key) { return !key.ends_with('7'); }));
  SUBCASE("closed first") {
    REQUIRE(scene.close_for_good());
    for (const SiteIndex from : {0, 1}) {
      const port::LinkAddRequest add{.name = Wan::name_of(from), .endpoint = Wan::endpoint_of(from)};
      CHECK(scene.ask(1 - from, add).error().message.contains("has closed that history"));
    }
  }
  SUBCASE("linked first") {
    scene.add_site(RestoreScene::with_partitions(1));
    REQUIRE(scene.link({RestoreScene::target, 2}));
    CHECK(scene.close_for_good().error().message.contains("remove all links"));
  }
}

TEST_CASE("restores: the status warns of the large contexts of an open history") {
  RestoreScene scene;
  Random random(1);
  add_former_actors(scene.world(RestoreScene::source), random, 200);
  scene.fill(restored_keys);
  REQUIRE(scene.restore(scene.back_up(), {}, [](BytesView key) { return key.ends_with('7'); }));
  const auto advises_closing = [&] {
    scene.run_for(15s);
    const auto status = scene.request<port::StatusReply>(RestoreScene::target, port::StatusRequest{});
    return std::ranges::any_of(status.value().warnings, [](const auto& one) { return one.contains("--close"); });
  };
  CHECK(advises_closing());
  REQUIRE(scene.close_for_good());
  CHECK_FALSE(advises_closing());
}

TEST_CASE("restores: a closed cluster serves no new site of release 0.6.0, which would not stop") {
  RestoreScene scene;
  scene.fill(restored_keys);
  REQUIRE(scene.restore(scene.back_up(), {}, [](BytesView key) { return key.ends_with('7'); }));
  const wire::SiteHeader header{scene.world(RestoreScene::source).host(0).hello().cluster};
  const auto greet = [&](wire::SiteHello hello, wire::Version version) {
    return scene.ask(RestoreScene::target, port::SiteRequest{wire::encode_site_message(header, hello, version)});
  };
  CHECK(greet({.inspect = true}, wire::oldest_site_version));
  REQUIRE(scene.close_for_good());
  for (const wire::SiteHello hello : {wire::SiteHello{.inspect = true}, {.subscribe = true}})
    CHECK(greet(hello, wire::oldest_site_version).error().message.contains("first upgrade this site"));
  CHECK(greet({.inspect = true}, wire::site_version));
}

TEST_CASE("restores: the operator cannot close while a downgrade is still possible") {
  WorldConfig config = RestoreScene::with_partitions(1);
  config.node.speaks = ring::Feature::baselines.since.protocol - 1;
  SitesScene scene(1, config);
  World& cluster = scene.world(0);
  for (HostIndex host = 0; host < cluster.hosts(); ++host) {
    cluster.host(host).kill();
    cluster.host(host).pin_newest_release();
    cluster.host(host).start();
    scene.run_for(10s);
  }
  const port::CloseHistoryRequest close{.clock = causal::VersionVector({{ActorId{7}, 3}}), .is_final = true};
  CHECK(scene.ask(0, close).error().message.contains("upgrade finish"));
}

TEST_CASE("restores: a backup of a closed selection deletes no value that it never had") {
  RestoreScene scene;
  scene.fill(restored_keys);
  REQUIRE(scene.restore(scene.back_up(), {}, [](BytesView key) { return !key.ends_with('7'); }));
  REQUIRE(scene.close_for_good());
  scene.run_for(1min);
  SUBCASE("by a put") { scene.set(RestoreScene::target, 7, "of the copy"); }
  SUBCASE("by a delete") { scene.erase(RestoreScene::target, 7); }
  const ring::Key key = RestoreScene::numbered(7);
  const auto read = scene.request<port::BackupReply>(RestoreScene::target, port::BackupGetRequest{key});
  const auto saved = std::make_shared<MemoryBackup>();
  saved->keys.push_back({key.bytes, backup::decode_state(read.value().items.at(0).states).value(), {}});

  CHECK_FALSE(restore_into(scene.world(RestoreScene::source), {saved}));
  CHECK(scene.contents(RestoreScene::source, restored_keys).at(key.bytes) == std::vector<Bytes>{"second"});
}

TEST_CASE("restores: a standby of the restored cluster frees the keys too") {
  RestoreScene scene;
  scene.add_site(RestoreScene::with_partitions(1));
  REQUIRE(scene.link({RestoreScene::target, 2}));
  scene.fill(restored_keys);
  REQUIRE(scene.restore(scene.back_up()));
  scene.wait_all();
  CHECK(scene.contents(2, restored_keys) == scene.contents(RestoreScene::source, restored_keys));
  CHECK(scene.rows_left_after_deleting(restored_keys) == 0);
  CHECK(scene.contents(2, restored_keys).empty());
}

}  // namespace
}  // namespace starling::sim
