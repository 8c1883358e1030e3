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

const ring::Key vote_key = *ring::Key::make_atomic("", "key");
constexpr const char* wal_file = "/starling.db-wal";

void commit_row(Machine& machine, const ring::Key& key, const Bytes& row) {
  REQUIRE(machine.engine().begin());
  REQUIRE(machine.engine().insert(key, row));
  REQUIRE(machine.engine().commit());
}

const Bytes& wal_of(Machine& machine) {
  return machine.mount().files().file(machine.mount().files().find(wal_file).value()).bytes();
}

TEST_CASE("damage to the WAL after a crash never removes a vote unnoticed") {
  using enum sim::vfs::Damage;
  for (const std::size_t vote_bytes : {4U, 6000U})
    for (const std::uint64_t earlier_rows : {0U, 3U, 40U}) {
      Machine machine;
      REQUIRE((machine.open() && machine.boot()));
      for (std::uint64_t key = 0; key < earlier_rows; ++key) machine.run({put_of(key, Bytes(300, 'a'))});
      const std::size_t begin = wal_of(machine).size();
      commit_row(machine, vote_key, Bytes(vote_bytes, 'v'));
      machine.kill();
      const auto check = [&](std::size_t at, sim::vfs::Damage damage) {
        INFO(vote_bytes << " bytes after " << earlier_rows << " rows, damage " << int(damage) << " at " << at);
        Machine damaged(machine.mount().files());
        sim::vfs::damage_file(damaged.mount().files(), wal_file, at, damage);
        if (!damaged.open() || !damaged.boot()) return;  // the damage is reported
        if (Bytes row; damaged.booted().fresh || damaged.engine().get(vote_key, row).value()) return;
        CHECK_FALSE(damaged.booted().uncertain.empty());
      };
      for (std::size_t at = 0; at < 32; at += 4) check(at, flipped_bit);
      for (std::size_t frame = begin; frame < wal_of(machine).size(); frame += 24 + 2048)
        for (const std::size_t at : {0U, 7U, 8U, 15U, 16U, 1000U, 2050U, 2067U}) check(frame + at, flipped_bit);
      check(wal_of(machine).find(vote_key.bytes, begin), flipped_bit);
      check(wal_of(machine).size() - 100, truncated);
      // A block that takes the key's name and the commit counter together leaves no trace of the vote.
      const std::size_t name = wal_of(machine).find(vote_key.bytes, begin) / 4096;
      const std::size_t counter = wal_of(machine).find("commit counter", begin) / 4096;
      for (std::size_t block = begin / 4096; block * 4096 < wal_of(machine).size(); ++block)
        for (const auto damage : {zeroed_block, junk_block})
          if (block != name || block != counter) check(block * 4096, damage);
    }
}

TEST_CASE("a process that is killed while it writes a large vote leaves no doubt, also at a second kill") {
  Machine machine;
  REQUIRE((machine.open() && machine.boot()));
  commit_row(machine, vote_key, Bytes(900'000, 'v'));
  machine.kill();
  sim::vfs::File& wal = machine.mount().files().file(machine.mount().files().find(wal_file).value());
  wal.truncate(wal.written_at());
  for (int start = 0; start < 2; ++start) {
    REQUIRE((machine.open() && machine.boot()));
    Bytes row;
    CHECK_FALSE(machine.engine().get(vote_key, row).value());
    CHECK(machine.booted().uncertain.empty());
    machine.kill();
  }
}

}  // namespace
}  // namespace starling::test
