// After EraseFiles no file has a row, a hint or a name that was deleted before the mark.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "contract/machine.hpp"
#include "sim/vfs/fate.hpp"

namespace starling::test {
namespace {

using sim::vfs::Fate;
using sim::vfs::FileSystem;

constexpr BytesView deleted_mark = "<deleted";

/// Returns the name of a file that has deleted data, or "".
std::string file_with_deleted(FileSystem files) {
  for (const auto& [name, id] : files.names())
    if (files.file(id).bytes().contains(deleted_mark)) return name;
  return {};
}

void transact(Machine& machine, const auto& change) {
  storage::Engine& engine = machine.engine();
  REQUIRE(engine.begin());
  REQUIRE(change(engine));
  REQUIRE(engine.commit());
  REQUIRE(engine.maintain(storage::Engine::Pace::busy));
}

/// Writes rows of many sizes, restarts, and deletes or overwrites two thirds of them.
void write_and_delete(Machine& machine, int rows) {
  const auto key_of = [](int i) {
    const Bytes name = fmt::format("{} {}>", i % 3 == 0 ? deleted_mark : "<kept", i);
    return i % 2 == 0 ? ring::Key::make(i % 12 == 0 ? name : "", name).value()
                      : ring::Key::make_item("", i % 9 == 0 ? name : "list", name).value();
  };
  Random random(1);
  REQUIRE(machine.open());
  REQUIRE(machine.boot());
  for (int i = 0; i < rows; ++i) {
    Bytes row;
    for (auto left = 1 + random.below(i % 50 == 0 ? 600 : 20); left > 0; --left)
      row += i % 3 == 2 ? "<kept" : deleted_mark;
    transact(machine, [&](storage::Engine& engine) {
      return engine.insert(key_of(i), row) && engine.save_payload({NodeId{1}, key_of(i), {}}, row);
    });
  }
  machine.close();
  REQUIRE(machine.open());
  REQUIRE(machine.boot());
  for (int i = 0; i < rows; ++i)
    transact(machine, [&](storage::Engine& engine) {
      if (!engine.erase_hint({NodeId{1}, key_of(i), {}})) return false;
      return i % 3 == 2 || (i % 3 == 0 ? engine.erase(key_of(i)) : engine.update(key_of(i), "new")).has_value();
    });
  REQUIRE(file_with_deleted(machine.mount().files()) != "");
}

std::uint64_t mark(Machine& machine) {
  return std::get<storage::MarkFilesAnswer>(machine.run({storage::MarkFiles{}}).front().value()).position;
}

storage::EraseFilesAnswer erase(Machine& machine, std::uint64_t through) {
  for (;;) {
    auto step = std::get<storage::EraseFilesAnswer>(machine.run({storage::EraseFiles{through}}).front().value());
    if (step.done) return step;
  }
}

void erase_all(Machine& machine) {
  const std::uint64_t position = mark(machine);
  REQUIRE(erase(machine, position).erased_through >= position);
}

}  // namespace

TEST_CASE("erased data is in no file, and comes back neither with later writes nor after a power cut") {
  for (const auto durability : {storage::Durability::full, storage::Durability::normal}) {
    Machine machine(durability);
    write_and_delete(machine, 6000);
    const Dump before = machine.dump().value();
    erase_all(machine);
    CHECK(file_with_deleted(machine.mount().files()) == "");
    FileSystem after_power_cut = machine.mount().files();
    after_power_cut.lose_power(Fate::nothing_survives());
    CHECK(file_with_deleted(after_power_cut) == "");
    CHECK(machine.dump().value() == before);

    std::string found;
    for (std::size_t i = 0; i < before.rows.size() && found.empty(); ++i) {
      const ring::Key key = ring::Key::from_bytes(before.rows[i].key).value();
      transact(machine, [&](storage::Engine& engine) { return engine.update(key, "newer"); });
      if (i % 8 == 0) found = file_with_deleted(machine.mount().files());
    }
    CHECK(found == "");
  }
}

TEST_CASE("an erasure that the power interrupts at any call loses nothing, and can be finished") {
  Machine machine;
  write_and_delete(machine, 60);
  const Dump before = machine.dump().value();
  std::vector<FileSystem> disks;
  machine.mount().on_call = [&] { disks.push_back(machine.mount().files()); };
  erase_all(machine);
  machine.mount().on_call = {};
  Random random(2);
  for (const FileSystem& disk : disks)
    for (const Fate& fate : {Fate::nothing_survives(), Fate::all_survives(), Fate::drawn(random.fork())}) {
      FileSystem files = disk;
      files.lose_power(fate);
      Machine survivor(std::move(files));
      REQUIRE(survivor.open());
      CHECK(survivor.dump().value() == before);
      REQUIRE(survivor.boot());
      erase_all(survivor);
      CHECK(file_with_deleted(survivor.mount().files()) == "");
    }
}

TEST_CASE("a full disk is erased with its reserve, and without one the answer names the obstacle") {
  for (const std::uint64_t reserve_bytes : {128U << 10, 0U}) {
    Machine machine;
    machine.reserve_bytes = reserve_bytes;
    write_and_delete(machine, 600);
    REQUIRE(machine.engine().maintain(storage::Engine::Pace::idle));
    const Dump before = machine.dump().value();
    machine.mount().capacity = reserve_bytes != 0 ? machine.mount().files().bytes() : 0;
    const std::uint64_t position = mark(machine);
    const storage::EraseFilesAnswer answer = erase(machine, position);
    CHECK((answer.erased_through >= position) == (reserve_bytes != 0));
    CHECK(answer.obstacle.contains("free space") == (reserve_bytes == 0));
    machine.mount().capacity = UINT64_MAX;
    if (reserve_bytes == 0) erase_all(machine);
    CHECK(file_with_deleted(machine.mount().files()) == "");
    CHECK(machine.dump().value() == before);
  }
}

TEST_CASE("a row that is larger than the reserve can be deleted on a full disk, and is not called erased if it stays") {
  Machine machine;
  machine.reserve_bytes = 128U << 10;
  REQUIRE(machine.open());
  REQUIRE(machine.boot());
  const ring::Key key = ring::Key::make("", "large").value();
  Bytes row;
  while (row.size() < 4 * machine.reserve_bytes) row += deleted_mark;
  transact(machine, [&](storage::Engine& engine) { return engine.insert(key, row); });
  REQUIRE(machine.engine().maintain(storage::Engine::Pace::idle));
  machine.mount().capacity = machine.mount().files().bytes();
  REQUIRE(machine.engine().begin_on_reserve());
  REQUIRE(machine.engine().erase(key));
  REQUIRE(machine.engine().commit());

  machine.mount().capacity = UINT64_MAX;
  for (int start = 0; start < 2; ++start) {
    const std::uint64_t position = mark(machine);
    const bool is_erased = erase(machine, position).erased_through >= position;
    CHECK(is_erased == file_with_deleted(machine.mount().files()).empty());
    machine.close();
    REQUIRE(machine.open());
    REQUIRE(machine.boot());
  }
}

TEST_CASE("a mark that ordinary writes have passed is erased without rewriting the data") {
  Machine machine;
  write_and_delete(machine, 300);
  const std::uint64_t position = mark(machine);
  const Dump rows = machine.dump().value();
  for (int round = 0; round < 30; ++round)
    for (const Dump::Row& row : rows.rows)
      transact(machine, [&](auto& engine) { return engine.update(ring::Key::from_bytes(row.key).value(), row.row); });
  CHECK(erase(machine, 0).erased_through >= position);
  CHECK(file_with_deleted(machine.mount().files()) == "");
}

}  // namespace starling::test
