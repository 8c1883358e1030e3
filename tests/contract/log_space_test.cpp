#include <doctest/doctest.h>

#include <optional>
#include <string>

#include "sim/vfs/log_files.hpp"
#include "storage/boot.hpp"
#include "storage/log/log_engine.hpp"
#include "storage/log/segment_cache.hpp"
#include "storage/shard.hpp"

/// The log engine when disk space, inodes or memory run out.
namespace starling::test {
namespace {

/// A shard on a small disk, with segments and a reserve in the proportions that a real node chooses.
struct SmallNode {
  static constexpr std::uint64_t disk_bytes = 4 << 20;
  static constexpr std::uint64_t value_bytes = 4000;

  explicit SmallNode(std::uint64_t memory = 0) : memory_bytes(memory) {
    mount.capacity = disk_bytes;
    restart();
  }

  void restart() {
    mount.kill_process();
    shard.reset();
    engine.reset();
    auto opened = storage::LogEngine::open(
        std::make_unique<sim::vfs::LogFiles>(mount),
        {.segment_bytes = disk_bytes / 128, .reserve_bytes = disk_bytes / 32, .memory_bytes = memory_bytes});
    REQUIRE_MESSAGE(opened, opened.error().message);
    engine = *std::move(opened);
    REQUIRE(storage::boot(*engine, random, storage::Durability::full));
    shard.emplace(storage::Shard::open(*engine, random.fork(), {.digests = 16, .replaced = 16}).value());
  }

  Result<storage::Answer> run(storage::Command command) {
    auto answers = shard->run({&command, 1});
    REQUIRE(engine->maintain(storage::Engine::Pace::busy));
    return std::move(answers.front());
  }
  static ring::Key key(std::uint64_t number) { return ring::Key::make("", std::to_string(number)).value(); }
  causal::Object get(std::uint64_t number) {
    return std::get<storage::GetAnswer>(shard->read(storage::Get{{}, key(number)}).value()).object;
  }
  Result<storage::Answer> put(std::uint64_t number, std::uint64_t bytes = value_bytes) {
    storage::Put write;
    write.key = key(number);
    write.context = get(number).context;
    write.sibling.value = Bytes(bytes, 'v');
    write.sibling.tombstone = bytes == 0;
    return run(std::move(write));
  }
  Result<storage::Answer> erase(std::uint64_t number) { return put(number, 0); }
  void finish_compaction() {
    for (int steps = 0; steps == 0 || engine->has_chores(); ++steps) {
      REQUIRE(steps < 1000);
      REQUIRE(engine->maintain(storage::Engine::Pace::idle));
    }
  }
  /// Adds keys until compaction no longer helps, and returns their number.
  std::uint64_t fill() {
    for (std::uint64_t keys = 0;; ++keys) {
      if (put(keys)) continue;
      finish_compaction();
      if (!put(keys)) return keys;
    }
  }

  std::uint64_t memory_bytes;
  sim::vfs::Mount mount;
  Random random{1};
  std::unique_ptr<storage::Engine> engine;
  std::optional<storage::Shard> shard;
};

TEST_CASE("a write that is refused for its last few bytes does not appear after a restart") {
  const auto is_stored_with = [](std::uint64_t free_bytes, std::uint64_t value_bytes) {
    SmallNode node;
    node.mount.capacity = node.mount.files().bytes() + free_bytes;
    const bool is_done = node.put(1, value_bytes).has_value();
    node.mount.capacity = SmallNode::disk_bytes;
    node.restart();
    CHECK_MESSAGE(node.get(1).live() == is_done, value_bytes, " bytes, with ", free_bytes, " free");
    return is_done;
  };
  for (std::uint64_t value_bytes = 100'000; value_bytes < 100'008; ++value_bytes) {
    // The search ends with the most space that is too little.
    std::uint64_t too_little = 0, enough = SmallNode::disk_bytes / 2;
    while (too_little + 1 < enough) {
      const std::uint64_t middle = (too_little + enough) / 2;
      (is_stored_with(middle, value_bytes) ? enough : too_little) = middle;
    }
  }
}

TEST_CASE("no overwrite is refused with live data on 85 % of the disk, whether all keys are hot or one") {
  constexpr std::uint64_t keys = SmallNode::disk_bytes * 85 / 100 / SmallNode::value_bytes;
  for (const std::uint64_t hot : {keys, std::uint64_t{1}}) {
    SmallNode node;
    for (std::uint64_t i = 0; i < keys; ++i) REQUIRE(node.put(i));
    for (int i = 0; i < 500; ++i) REQUIRE_MESSAGE(node.put(node.random.next() % hot), hot << " hot keys, write " << i);
    node.finish_compaction();
    node.restart();
    for (std::uint64_t i = 0; i < keys; ++i) REQUIRE(node.get(i).live());
  }
}

TEST_CASE("deleting the oldest or the newest 3 % of a full disk lets writes resume") {
  for (const bool oldest : {true, false}) {
    SmallNode node;
    const std::uint64_t keys = node.fill();
    for (std::uint64_t i = 0; i < keys * 3 / 100; ++i) REQUIRE(node.erase(oldest ? i : keys - 1 - i));
    node.finish_compaction();
    for (std::uint64_t i = 0; i < keys / 100; ++i) REQUIRE(node.put(keys + i));
  }
}

TEST_CASE("a killed node starts and deletes on a full copy-on-write disk") {
  SmallNode node;
  node.mount.copy_on_write = true;
  const std::uint64_t keys = node.fill();
  node.mount.capacity = node.mount.files().bytes();
  node.restart();
  for (std::uint64_t i = 0; i < 100; ++i) REQUIRE(node.erase(i));
  node.finish_compaction();
  CHECK(node.put(keys));
}

TEST_CASE("a lack of inodes is named, and a start and deletes still work") {
  SmallNode node;
  node.mount.inodes = 10;
  const std::uint64_t keys = node.fill();
  CHECK(node.put(keys).error().message.contains("no free inodes"));
  CHECK_FALSE(node.engine->look_for_room());
  node.restart();
  for (std::uint64_t i = 0; i < keys; ++i) REQUIRE(node.erase(i));
  node.finish_compaction();
  CHECK(node.put(keys));
}

TEST_CASE("a full index refuses new keys only, and replicated ones later than a client's") {
  SmallNode node(10'000);
  const std::uint64_t keys = node.fill();
  CHECK(node.shard->count_keys() == keys);
  node.restart();
  CHECK(node.put(keys).error().message == storage::index_full_message);
  CHECK(node.engine->look_for_room());
  CHECK(node.get(0).live());
  CHECK(node.put(0));
  CHECK(node.erase(1));

  SmallNode peer;
  std::uint64_t replicated = 0;
  for (; replicated < keys; ++replicated) {
    const auto written = std::get<storage::PutAnswer>(peer.put(keys + replicated).value());
    if (!node.run(storage::Merge{PartitionId{1}, SmallNode::key(keys + replicated), written.object})) break;
  }
  CHECK(replicated > 0);
  CHECK(replicated <= node.engine->index_usage().capacity / 8);
}

TEST_CASE("a cache that shrinks evicts its oldest segments") {
  storage::log::SegmentCache cache({.cache_bytes = 300, .segment_bytes = 100, .copy_bytes = 100});
  for (const std::uint32_t segment : {1, 2, 3}) cache.on_created(segment, Bytes(100, 'x'));
  CHECK(cache.find({1, 0, 1}) == "x");
  cache.resize(200);
  CHECK(cache.find({1, 0, 1}).empty());
  CHECK(cache.find({2, 0, 1}) == "x");
  cache.resize(0);
  CHECK(cache.find({3, 0, 1}).empty());
}

}  // namespace
}  // namespace starling::test
