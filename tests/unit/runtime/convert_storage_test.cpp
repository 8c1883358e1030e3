#include "runtime/disk/convert_storage.hpp"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <set>
#include <string>

#include "runtime/disk/open_storage.hpp"
#include "support/temp_directory.hpp"

using namespace starling;
using namespace starling::runtime;

namespace {

struct Converted {
  Converted() {
    settings.node.data_dir = place.path();
    settings.storage.engine = EngineKind::sqlite;
  }

  OpenStorage open() { return open_storage(settings, random).value(); }
  std::set<std::string> files() const {
    std::set<std::string> names;
    for (const auto& entry : std::filesystem::directory_iterator(place.path()))
      names.insert(entry.path().filename().native());
    return names;
  }

  test::TempDirectory place;
  Settings settings;
  Random random{1};
};

TEST_CASE("a node goes on as itself with all of its rows in the other engine, and back") {
  Converted node;
  NodeId id;
  {
    const auto begun = node.open();
    id = begun.boot.node;
    REQUIRE(begun.engine->begin());
    for (std::uint64_t i = 0; i < 1000; ++i)
      REQUIRE(begun.engine->insert({.bytes = "key", .token = Token{i << 50}}, Bytes(100, 'x')));
    REQUIRE(begun.engine->commit());
  }
  for (const EngineKind to : {EngineKind::log, EngineKind::sqlite, EngineKind::log}) {
    const auto converted = convert_storage(node.settings, to, {});
    REQUIRE_MESSAGE(converted, converted.error().message);
    CHECK(converted->find("1000 rows") != std::string::npos);
    CHECK(node.files().contains("starling.db") == (to == EngineKind::sqlite));
    CHECK(node.files().contains("starling.log") == (to == EngineKind::log));
    const auto again = node.open();
    CHECK(again.boot.node == id);
    CHECK(again.boot.damage.empty());
    Bytes row;
    CHECK(again.engine->get({.bytes = "key", .token = Token{999ULL << 50}}, row).value());
  }
  CHECK(convert_storage(node.settings, EngineKind::log, {})->starts_with("nothing to do"));
}

TEST_CASE("a directory with the files of two engines is neither opened nor converted") {
  Converted node;
  node.settings.storage.engine = EngineKind::log;
  const NodeId id = node.open().boot.node;
  const auto database = node.place.path() / "starling.db";
  SUBCASE("an empty file") { std::ofstream{database}.close(); }
  SUBCASE("another node's database") {
    Converted other;
    other.random = Random{2};
    other.open();
    std::filesystem::copy(other.place.path() / "starling.db", database);
  }
  const auto opened = open_storage(node.settings, node.random);
  REQUIRE_FALSE(opened);
  CHECK(opened.error().message.contains("two storage engines"));
  for (const EngineKind to : {EngineKind::log, EngineKind::sqlite}) {
    const auto converted = convert_storage(node.settings, to, {});
    REQUIRE_FALSE(converted);
    CHECK(converted.error().message.contains("two storage engines"));
  }
  REQUIRE(std::filesystem::remove(database));
  CHECK(node.open().boot.node == id);
}

TEST_CASE("a conversion that was interrupted between its renames is finished by the next one") {
  Converted node;
  const NodeId id = node.open().boot.node;
  for (const EngineKind to : {EngineKind::log, EngineKind::sqlite}) {
    const std::string original = to == EngineKind::log ? "starling.db" : "starling.log";
    REQUIRE(convert_storage(node.settings, to, {}));
    std::filesystem::rename(node.place.path() / (original + ".converted"), node.place.path() / original);
    REQUIRE(convert_storage(node.settings, to, {}));
    CHECK_FALSE(node.files().contains(original));
    CHECK(node.open().boot.node == id);
  }
}

TEST_CASE("a conversion keeps the originals of earlier conversions") {
  Converted node;
  node.open();
  for (const EngineKind to : {EngineKind::log, EngineKind::sqlite, EngineKind::log})
    REQUIRE(convert_storage(node.settings, to, {}));
  CHECK(node.files().contains("starling.db.converted"));
  CHECK(node.files().contains("starling.db.converted.2"));
}

TEST_CASE("a directory that a node uses, or that has nothing, is not converted") {
  Converted node;
  CHECK_FALSE(convert_storage(node.settings, EngineKind::log, {}));
  CHECK(node.files().empty());
  const auto running = node.open();
  const auto refused = convert_storage(node.settings, EngineKind::log, {});
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message.find("in use") != std::string::npos);
}

}  // namespace
