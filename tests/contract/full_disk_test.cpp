#include <doctest/doctest.h>

#include "contract/machine.hpp"
#include "contract/script.hpp"

/// A disk of any size runs full, and the storage on it is read, emptied, started and filled again.
namespace starling::test {
namespace {

using namespace sim::vfs;
using namespace storage;

constexpr std::uint64_t reserve_bytes = 256U << 10;

/// A machine with a reserve on its disk.
struct Full {
  explicit Full(std::uint64_t room) {
    machine.reserve_bytes = reserve_bytes;
    REQUIRE(machine.open());
    REQUIRE(machine.boot());
    machine.mount().capacity = machine.mount().files().bytes() + room;
  }

  Result<Answer> run(Command command) {
    std::vector<Command> commands;
    commands.push_back(std::move(command));
    auto answer = std::move(machine.run(std::move(commands)).front());
    const auto kept = machine.engine().maintain(Engine::Pace::busy);
    CHECK((kept || kept.error().code == ErrorCode::disk_full));
    return answer;
  }
  Result<Answer> put(std::uint64_t number, std::size_t bytes) { return run(put_of(number, Bytes(bytes, 'v'))); }
  Put erasure(std::uint64_t number) {
    Put put = put_of(number, "");
    const auto read = machine.shard().read(Get{put.partition, put.key});
    REQUIRE(read);
    put.context = std::get<GetAnswer>(*read).object.context;
    put.sibling.tombstone = true;
    return put;
  }
  Result<Answer> erase(std::uint64_t number) { return run(erasure(number)); }
  bool lives(std::uint64_t number) {
    const ring::Key key = script_key(number);
    const auto read = machine.shard().read(Get{partition_of(key), key});
    REQUIRE(read);
    return std::get<GetAnswer>(*read).object.live();
  }
  /// Until ten in a row are refused; how many were not.
  std::uint64_t fill(std::size_t bytes) {
    for (int refused = 0; refused < 10;) {
      const auto answer = put(written, bytes);
      if (!answer) REQUIRE(answer.error().code == ErrorCode::disk_full);
      refused = answer ? 0 : refused + 1;
      written += answer ? 1 : 0;
    }
    return written;
  }
  void erase_all() {
    for (std::uint64_t i = 0; i < written; ++i) {
      const auto erased = erase(i);
      REQUIRE_MESSAGE(erased, "key " << i << " of " << written << ": " << erased.error().message);
    }
  }
  void restart() {
    machine.kill();
    const auto opened = machine.open();
    REQUIRE_MESSAGE(opened, opened.error().message);
    const auto booted = machine.boot();
    REQUIRE_MESSAGE(booted, booted.error().message);
  }

  Machine machine;
  std::uint64_t written{};
};

constexpr std::uint64_t rooms[] = {0, 100'000, 1'000'000};
constexpr std::size_t sizes[] = {20, 900, 30'000};

TEST_CASE("on a full disk everything can be read and deleted, and then there is room again") {
  for (const std::uint64_t room : rooms) {
    for (const std::size_t size : sizes) {
      CAPTURE(room);
      CAPTURE(size);
      Full disk(room);
      const std::uint64_t written = disk.fill(size);
      for (std::uint64_t i = 0; i < written; ++i) REQUIRE(disk.lives(i));
      disk.erase_all();
      for (std::uint64_t i = 0; i < written; ++i) REQUIRE_FALSE(disk.lives(i));
      // A tombstone is as large as a small value, and stays until every replica has seen it.
      if (size < 100 || written * size < 2 * reserve_bytes) continue;
      REQUIRE(disk.machine.engine().look_for_room());
      CHECK(disk.put(written, size));
      CHECK(disk.machine.engine().check());
    }
  }
}

TEST_CASE("a node starts on a full disk, says so, and deletes there") {
  for (const std::uint64_t room : rooms) {
    for (const std::size_t size : sizes) {
      CAPTURE(room);
      CAPTURE(size);
      Full disk(room);
      const std::uint64_t written = disk.fill(size);
      for (int life = 0; life < 5; ++life) {
        disk.restart();
        CHECK(disk.machine.booted().disk_full);
        CHECK(disk.machine.booted().damage.empty());
      }
      for (std::uint64_t i = 0; i < written; ++i) REQUIRE(disk.lives(i));
      disk.erase_all();
    }
  }
}

TEST_CASE("a node starts on a full disk although another program takes all space that becomes free") {
  Full disk(100'000);
  disk.fill(900);
  for (int life = 0; life < 3; ++life) {
    REQUIRE(disk.run(SaveRecord{"ring", Bytes(3000, 'r')}));
    disk.machine.mount().capacity = disk.machine.mount().files().bytes();
    disk.restart();
  }
}

// A node looks for free space only after a refusal, and these commands cause none.
TEST_CASE("after writes that the reserve has admitted, the next write notices free space") {
  Full disk(reserve_bytes / 8);
  REQUIRE(disk.machine.engine().begin_on_reserve());
  disk.machine.engine().rollback();
  for (int i = 0; i < 3; ++i) {
    REQUIRE(disk.run(SaveRecord{"ring", Bytes(10, 'r')}));
    REQUIRE(disk.machine.engine().maintain(Engine::Pace::idle));
  }
  disk.machine.mount().capacity += 10'000'000;
  CHECK(disk.put(0, 20));
}

TEST_CASE("the reserve survives a power loss, so a node starts on a disk that has filled up meanwhile") {
  Full disk(1'000'000);
  disk.machine.mount().lose_power(Fate::nothing_survives());
  disk.machine.mount().capacity = disk.machine.mount().files().bytes();
  disk.restart();
}

TEST_CASE("a node that stops on a full disk keeps its reserve for the next start") {
  Full disk(100'000);
  disk.fill(900);
  for (int life = 0; life < 3; ++life) {
    REQUIRE(mark_clean_stop(disk.machine.engine()));
    disk.machine.close();
    disk.machine.mount().capacity = disk.machine.mount().files().bytes();
    REQUIRE(disk.machine.open());
    REQUIRE(disk.machine.boot());
  }
}

TEST_CASE("a node starts on a full disk that holds a value larger than the reserve") {
  Full disk(16 * reserve_bytes);
  REQUIRE(disk.put(disk.written++, 2 * reserve_bytes));
  disk.fill(30'000);
  for (std::uint64_t i = 1; i < disk.written; ++i) {
    REQUIRE(disk.erase(i));
    if (i % 16 == 0) disk.restart();
  }
  CHECK(disk.lives(0));
}

TEST_CASE("a value that compaction cannot copy on a full disk is not read again and again") {
  Full disk(16 * reserve_bytes);
  REQUIRE(disk.put(disk.written++, 2 * reserve_bytes));
  disk.fill(30'000);
  for (std::uint64_t i = 1; i < disk.written; ++i) REQUIRE(disk.erase(i));
  const auto idle = [&] {
    for (int i = 0; i < 100; ++i) REQUIRE(disk.machine.engine().maintain(Engine::Pace::idle));
  };
  idle();
  const std::uint64_t before = disk.machine.mount().bytes_read;
  idle();
  CHECK(disk.machine.mount().bytes_read - before < reserve_bytes);
  REQUIRE(disk.erase(0));
  idle();
  CHECK(disk.put(0, 30'000));
}

TEST_CASE("a node starts and keeps its records after tombstones have filled the reserve") {
  Full disk(100'000);
  std::uint64_t absent = disk.fill(900);
  while (absent < 20'000 && disk.erase(absent)) ++absent;
  for (int life = 0; life < 3; ++life) {
    disk.restart();
    REQUIRE(disk.run(SaveRecord{"ring", Bytes(3000, 'r')}));
  }
}

TEST_CASE("a disk that was enlarged takes writes again, without a start") {
  Full disk(500'000);
  disk.fill(5000);
  REQUIRE_FALSE(disk.machine.engine().look_for_room());
  disk.machine.mount().capacity += 20 * reserve_bytes;
  REQUIRE(disk.machine.engine().look_for_room());
  CHECK(disk.put(disk.written, 5000));
}

TEST_CASE("on a full disk records are kept, however often they change, and the reserve is not used up by that") {
  Full disk(100'000);
  disk.fill(900);
  for (int change = 0; change < 1000; ++change)
    REQUIRE(disk.run(SaveRecord{change % 2 == 0 ? "ring" : "peers", Bytes(3000, 'r')}));
  disk.erase_all();
}

TEST_CASE("on a full disk keys are deleted without end, also while a replica is away and would be owed each of them") {
  Full disk(500'000);
  const std::uint64_t written = disk.fill(1);
  for (std::uint64_t i = 0; i < written; ++i) {
    Put put = disk.erasure(i);
    put.hinted = {NodeId{5}};
    const auto erased = disk.run(std::move(put));
    REQUIRE_MESSAGE(erased, "key " << i << " of " << written << ": " << erased.error().message);
  }
}

TEST_CASE("an exhausted quota is a full disk") {
  Machine machine;
  REQUIRE(machine.open());
  REQUIRE(machine.boot());
  machine.mount().troubles().plan({.mishap = Mishap::no_quota, .lasting = true});
  std::vector<Command> batch = {put_of(1, "refused")};
  const auto refused = machine.run(batch);
  REQUIRE_FALSE(refused.front());
  CHECK(refused.front().error().code == ErrorCode::disk_full);
  machine.mount().troubles().end();
  CHECK(machine.run(batch).front());
}

}  // namespace
}  // namespace starling::test
