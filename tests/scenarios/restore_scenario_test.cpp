// A cluster frees the keys that were restored into it, and loses no write of a later backup for that.
#include <doctest/doctest.h>

#include "histories/restore_scene.hpp"
#include "support/known_fault.hpp"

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

TEST_CASE("restores: of a backup under load, only the keys written meanwhile wait for the next one") {
  RestoreScene scene;
  scene.fill(restored_keys);
  std::size_t changed = 0;
  const auto full = scene.back_up({}, [&] { scene.set(RestoreScene::source, changed++, "meanwhile"); });
  REQUIRE(changed > 3);
  REQUIRE(scene.restore(full));
  SUBCASE("without it") {
    check_known_fault("a restore frees few keys of a backup that was taken under load",
                      scene.rows_left_after_deleting(restored_keys) <= changed);
  }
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
  const backup::SavedKey saved{key.bytes, backup::decode_state(read.value().items.at(0).states).value(), {}};

  BackupClient original = scene.client(RestoreScene::source);
  const backup::RecordSource no_chunks;
  CHECK_FALSE(scene.await<backup::Fate>(
      [&](auto then) { backup::restore_key(original, no_chunks, saved, {}, then, {.foreign_id = 1}); }));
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
