#include "runtime/disk/open_storage.hpp"

#include <doctest/doctest.h>

#include <fstream>

#include "node/lone_cluster.hpp"
#include "ring/plan.hpp"
#include "storage/records.hpp"
#include "support/temp_directory.hpp"
#include "topology/cluster_record.hpp"

using namespace starling;
using namespace starling::runtime;

namespace {

/// A data directory whose file has rows, and then a flipped bit in the middle of them.
struct DamagedFile {
  DamagedFile() {
    settings.node.data_dir = place.path();
    settings.storage.engine = EngineKind::sqlite;
    {
      const auto begun = open();
      REQUIRE(begun->engine->begin());
      for (std::uint64_t i = 0; i < 2000; ++i)
        REQUIRE(begun->engine->insert({.bytes = "key", .token = Token{i << 50}}, Bytes(100, 'x')));
      REQUIRE(begun->engine->commit());
    }
    std::fstream file(path("starling.db"), std::ios::in | std::ios::out | std::ios::binary);
    const auto middle = static_cast<std::streamoff>(std::filesystem::file_size(path("starling.db")) / 2);
    file.seekg(middle);
    const char byte = static_cast<char>(file.get() ^ 1);
    file.seekp(middle);
    file.put(byte);
  }

  Result<OpenStorage> open() { return open_storage(settings, random); }
  std::filesystem::path path(const char* file) const { return place.path() / file; }

  test::TempDirectory place;
  Settings settings;
  Random random{1};
};

}  // namespace

TEST_CASE("a start after a crash does not read the whole file: damage is found by whoever reads it, and by the scrub") {
  DamagedFile directory;
  const auto again = directory.open();
  REQUIRE(again);
  CHECK(again->boot.unclean_stop);
  CHECK(again->boot.damage.empty());
}

TEST_CASE("after a life in which storage failed the file is checked, and gives way to what can be read of it") {
  DamagedFile directory;
  doubt_storage(directory.settings);
  {
    const auto again = directory.open();
    REQUIRE(again);
    REQUIRE(again->boot.damage.size() == 1);
    CHECK(again->boot.damage[0].find("was damaged") != std::string::npos);
    CHECK(again->boot.lost.size() == 1);
  }
  CHECK(std::filesystem::exists(directory.path("starling.db.damaged")));
  CHECK(directory.open()->boot.damage.empty());
}

TEST_CASE("a directory goes on with the engine that it began with") {
  for (const EngineKind first : {EngineKind::sqlite, EngineKind::log}) {
    test::TempDirectory place;
    Settings settings;
    settings.node.data_dir = place.path();
    Random random{1};
    settings.storage.engine = first;
    const NodeId node = open_storage(settings, random)->boot.node;
    settings.storage.engine = first == EngineKind::log ? EngineKind::sqlite : EngineKind::log;
    CHECK(open_storage(settings, random)->boot.node == node);
    CHECK(std::filesystem::exists(place.path() / "starling.db") == (first == EngineKind::sqlite));
    CHECK(std::filesystem::exists(place.path() / "starling.log") == (first == EngineKind::log));
  }
}

TEST_CASE("a damaged log gives way to what can be read of it, and that is told") {
  test::TempDirectory place;
  Settings settings;
  settings.node.data_dir = place.path();
  settings.storage.engine = EngineKind::log;
  Random random{1};
  NodeId node;
  {
    const auto begun = open_storage(settings, random);
    REQUIRE(begun);
    node = begun->boot.node;
    for (std::uint64_t i = 0; i < 100; ++i) {
      REQUIRE(begun->engine->begin());
      REQUIRE(begun->engine->insert({.bytes = "key", .token = Token{i << 50}}, Bytes(100, 'x')));
      REQUIRE(begun->engine->commit());
    }
  }
  {
    std::fstream file(place.path() / "starling.log/segment-0000000001",
                      std::ios::in | std::ios::out | std::ios::binary);
    Bytes head(11'000, '\0');
    file.read(head.data(), std::ssize(head));
    file.seekp(static_cast<std::streamoff>(head.rfind(Bytes(100, 'x'))));  // a value, and not a frame's header
    file.put('?');
  }
  doubt_storage(settings);
  const auto again = open_storage(settings, random);
  REQUIRE(again);
  CHECK(again->boot.node == node);
  CHECK(again->boot.lost.size() == 1);
  REQUIRE(again->boot.damage.size() == 1);
  CHECK(again->boot.damage[0].find("was damaged: 99 rows") != std::string::npos);
  CHECK(std::filesystem::exists(place.path() / "starling.log/damaged-0000000001"));
  Bytes row;
  int rows = 0;
  for (std::uint64_t i = 0; i < 100; ++i)
    rows += again->engine->get({.bytes = "key", .token = Token{i << 50}}, row).value() ? 1 : 0;
  CHECK(rows == 99);
}

TEST_CASE("a node that was alone is a new one when its settings name seeds, unless anything was written") {
  for (const bool written : {false, true}) {
    test::TempDirectory place;
    Settings settings;
    settings.node.data_dir = place.path();
    Random random{1};
    const std::vector<ring::Member> members{{{1}, "", 1}};
    const auto ring = ring::Ring::make({9}, {1}, 1, members, *ring::plan(members, 4, 1));
    NodeId before;
    {
      const auto alone = open_storage(settings, random);
      REQUIRE(alone);
      before = alone->boot.node;
      storage::Engine& engine = *alone->engine;
      REQUIRE(engine.begin());
      REQUIRE(storage::save_sealed_record(engine, topology::ring_record_name, encode(*ring)));
      REQUIRE(storage::save_sealed_record(engine, node::lone_record_name, "1"));
      if (written) REQUIRE(engine.save_states(std::vector<storage::Engine::StateRow>{{PartitionId{1}, "state"}}));
      REQUIRE(engine.commit());
    }
    CHECK(open_storage(settings, random)->boot.node == before);
    settings.cluster.seeds = {"db-1:4702", settings.listen.peer};
    CHECK(open_storage(settings, random)->boot.node == before);  // the others join it
    settings.cluster.seeds = {"db-1:4702"};
    const auto among_others = open_storage(settings, random);
    REQUIRE(among_others);
    CHECK(among_others->left_alone == !written);
    CHECK((among_others->boot.node == before) == written);
    CHECK(among_others->boot.records.contains(topology::ring_record_name) == written);
  }
}

TEST_CASE("a doubt that was without cause is gone with the next start") {
  test::TempDirectory place;
  Settings settings;
  settings.node.data_dir = place.path();
  Random random{1};
  const auto files = [&] { return std::distance(std::filesystem::directory_iterator(place.path()), {}); };
  REQUIRE(open_storage(settings, random));
  const auto before = files();
  doubt_storage(settings);
  CHECK(files() == before + 1);
  REQUIRE(open_storage(settings, random));
  CHECK(files() == before);
}

TEST_CASE("a directory whose SQLite file was removed or emptied does not start as a new node") {
  test::TempDirectory place;
  Settings settings;
  settings.node.data_dir = place.path();
  settings.storage.engine = EngineKind::sqlite;
  Random random{1};
  REQUIRE(open_storage(settings, random));
  SUBCASE("removed") { std::filesystem::remove(place.path() / "starling.db"); }
  SUBCASE("emptied") { std::filesystem::resize_file(place.path() / "starling.db", 0); }
  const auto opened = open_storage(settings, random);
  REQUIRE_FALSE(opened);
  CHECK(opened.error().message.contains("missing or empty"));
}

TEST_CASE("a commit fails once the file that would hold it has been deleted") {
  for (const auto& [kind, deleted] :
       {std::pair{EngineKind::log, ""}, std::pair{EngineKind::log, "starling.log"}, std::pair{EngineKind::sqlite, ""},
        std::pair{EngineKind::sqlite, "starling.db"}, std::pair{EngineKind::sqlite, "starling.db-wal"}}) {
    const test::TempDirectory place;
    Settings settings;
    settings.node.data_dir = place.path() / "data";
    settings.storage.engine = kind;
    Random random{1};
    const auto opened = open_storage(settings, random).value();
    REQUIRE(std::filesystem::remove_all(settings.node.data_dir / deleted) > 0);
    REQUIRE(opened.engine->begin());
    REQUIRE(opened.engine->insert({.bytes = "key", .token = Token{1}}, "row"));
    const auto committed = opened.engine->commit();
    REQUIRE_FALSE(committed);
    CHECK(committed.error().code == ErrorCode::storage_failed);
    CHECK(committed.error().message.contains("while the node was running"));
  }
}

TEST_CASE("a log stays locked after its lock file has been deleted") {
  const test::TempDirectory place;
  Settings settings;
  settings.node.data_dir = place.path();
  Random random{1};
  const auto first = open_storage(settings, random).value();
  REQUIRE(std::filesystem::remove(place.path() / "starling.log/lock"));
  const auto second = open_storage(settings, random);
  REQUIRE_FALSE(second);
  CHECK(second.error().message.contains("in use by another process"));
}
