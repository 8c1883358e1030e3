#include "storage/sqlite/salvage_file.hpp"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>

#include "storage/boot.hpp"
#include "storage/records.hpp"
#include "storage/shard.hpp"
#include "storage/transient_records.hpp"
#include "support/temp_directory.hpp"

using namespace starling;
using namespace starling::storage;

namespace {

constexpr std::uint64_t keys = 2000;

ring::Key key(std::uint64_t number) { return ring::Key::make("", "key " + std::to_string(number)).value(); }

/// A file with many rows of one partition.
struct Directory {
  Directory() {
    auto engine = SqliteEngine::open(options).value();
    boot(*engine, random, Durability::full).value();
    auto shard = Shard::open(*engine, random.fork()).value();
    std::vector<Command> commands;
    for (std::uint64_t i = 0; i < keys; ++i)
      commands.emplace_back(Put{.partition = {0}, .key = key(i), .sibling = {.value = "a value that fills pages"}});
    for (const auto& answer : shard.run(commands)) REQUIRE(answer);
  }

  void flip(std::streamoff at) const {
    std::fstream file(path(), std::ios::in | std::ios::out | std::ios::binary);
    file.seekg(at);
    const char byte = static_cast<char>(file.get() ^ 1);
    file.seekp(at);
    file.put(byte);
  }
  std::filesystem::path path() const { return options.directory / options.file; }

  test::TempDirectory place;
  SqliteOptions options{.directory = place.path()};
  Random random{1};
};

}  // namespace

TEST_CASE("a whole file is left as it is") {
  Directory directory;
  const auto beside = directory.path().native() + ".link";
  std::filesystem::create_hard_link(directory.path(), beside);
  CHECK_FALSE(salvage_file(directory.options));
  CHECK(std::filesystem::equivalent(directory.path(), beside));
  CHECK_FALSE(std::filesystem::exists(directory.path().native() + damaged_suffix));
}

TEST_CASE("a damaged file gives way to one with what could be read, and is kept beside it") {
  Directory directory;
  directory.flip(static_cast<std::streamoff>(std::filesystem::file_size(directory.path()) / 2));
  {
    auto engine = SqliteEngine::open(directory.options).value();
    CHECK_FALSE(engine->check());
  }
  const auto saved = salvage_file(directory.options);
  REQUIRE(saved);
  CHECK(saved->rows < keys);
  CHECK(saved->rows > keys / 2);
  CHECK(saved->lost.size() == 1);
  CHECK(std::filesystem::exists(directory.path().native() + damaged_suffix));

  auto engine = SqliteEngine::open(directory.options).value();
  CHECK(engine->check());
  const auto booted = boot(*engine, directory.random, Durability::full).value();
  CHECK(booted.generation.value == 2);
  CHECK(booted.lost == saved->lost);
}

TEST_CASE("a file whose records are damaged is not salvaged: without its identity it would be another node's") {
  Directory directory;
  // The first page has the list of the tables; behind it each page is tried.
  const auto size = static_cast<std::streamoff>(std::filesystem::file_size(directory.path()));
  for (std::streamoff page = 0; page < 12 * 2048 && page < size; page += 2048) directory.flip(page + 1000);
  CHECK_FALSE(salvage_file(directory.options));
  CHECK(std::filesystem::exists(directory.path()));
  CHECK_FALSE(std::filesystem::exists(directory.path().native() + damaged_suffix));
}

TEST_CASE("damage to the pages of the baselines loses neither the node nor both copies of one") {
  Directory directory;
  constexpr std::uint64_t updates = 200;
  const Bytes marker = "the update in the damaged page";
  {
    auto engine = SqliteEngine::open(directory.options).value();
    REQUIRE(engine->begin());
    for (const std::size_t copy : {0, 1})
      for (std::uint64_t update = 0; update < updates; ++update)
        REQUIRE(engine->save_record(baseline_records_of(update * (UINT64_MAX / updates))[copy],
                                    (copy == 0 && update == updates / 2 ? marker : "") + Bytes(200, 'u')));
    REQUIRE(engine->commit());
  }
  std::ifstream file(directory.path(), std::ios::binary);
  directory.flip(static_cast<std::streamoff>(Bytes(std::istreambuf_iterator<char>(file), {}).find(marker)));
  REQUIRE_FALSE(SqliteEngine::open(directory.options).value()->load_records());
  REQUIRE(salvage_file(directory.options).value().rows == keys);
  const auto records = SqliteEngine::open(directory.options).value()->load_records().value();
  const auto is_second_copy = [](const auto& record) { return record.first.starts_with("baselines.b."); };
  CHECK(std::ranges::count_if(records, is_second_copy) == updates);
}

TEST_CASE("damage to the saved Merkle trees loses no row") {
  Directory directory;
  {
    auto engine = SqliteEngine::open(directory.options).value();
    REQUIRE((engine->begin() && engine->save_record(clean_stop_record, Bytes(150'000, 't')) && engine->commit()));
  }
  directory.flip(static_cast<std::streamoff>(std::filesystem::file_size(directory.path()) - 50'000));
  REQUIRE_FALSE(SqliteEngine::open(directory.options).value()->load_records());
  const auto saved = salvage_file(directory.options);
  REQUIRE(saved);
  CHECK(saved->rows == keys);
  CHECK(saved->lost.empty());
}
