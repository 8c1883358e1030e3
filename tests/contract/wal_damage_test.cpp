// SQLite replays a damaged WAL up to the damage, also over later pages that a checkpoint has already copied.
#include <doctest/doctest.h>

#include "contract/script.hpp"
#include "sim/vfs/damage.hpp"
#include "storage/memory/memory_engine.hpp"
#include "storage/salvage.hpp"

namespace starling::test {
namespace {

TEST_CASE("damage to a checkpointed WAL is reported at every start, and a salvage distrusts all partitions") {
  constexpr std::uint64_t row_count = 200;
  Machine machine;
  REQUIRE(machine.open());
  REQUIRE(machine.boot());
  const auto write = [&](std::uint64_t key, char letter) {
    const storage::Put put = put_of(key, "");
    const Bytes row(300, letter);
    REQUIRE(machine.engine().begin());
    REQUIRE((letter == 'a' ? machine.engine().insert(put.key, row) : machine.engine().update(put.key, row)));
    REQUIRE(machine.engine().commit());
  };
  for (std::uint64_t key = 0; key < row_count; ++key) write(key, 'a');
  REQUIRE(machine.engine().maintain(storage::Engine::Pace::idle));
  for (std::uint64_t key = 0; key < row_count; ++key) write(key, 'b');
  REQUIRE(machine.engine().maintain(storage::Engine::Pace::busy));
  machine.kill();

  using enum sim::vfs::Damage;
  for (std::uint64_t nth = 1, failed_reads = 1; failed_reads > 0; ++nth) {
    Machine damaged(machine.mount().files());
    sim::vfs::damage_file(damaged.mount().files(), "/starling.db-wal", 20'000, flipped_bit);
    damaged.mount().troubles().plan({.mishap = sim::vfs::Mishap::read_error, .nth = nth});
    CAPTURE(nth);
    for (int start = 0; start < 2; ++start) {
      CHECK_FALSE((damaged.open() && damaged.boot()));
      damaged.close();
    }
    failed_reads = damaged.mount().troubles().struck();
  }
  for (const auto damage : {flipped_bit, zeroed_block, truncated}) {
    Machine damaged(machine.mount().files());
    sim::vfs::damage_file(damaged.mount().files(), "/starling.db-wal", 20'000, damage);
    for (int start = 0; start < 2; ++start) {
      REQUIRE(damaged.open());
      const auto booted = damaged.boot();
      REQUIRE_FALSE(booted);
      CHECK(booted.error().code == ErrorCode::storage_failed);
      damaged.close();
    }
    REQUIRE(damaged.open());
    storage::MemoryEngine fresh;
    const storage::Salvage saved = storage::salvage(damaged.engine(), fresh).value();
    CHECK(saved.rows == row_count);
    CHECK(saved.lost.at(0).last.value - saved.lost.at(0).first.value == UINT64_MAX);
  }
}

}  // namespace
}  // namespace starling::test
