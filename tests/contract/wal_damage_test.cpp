// SQLite replays a damaged WAL up to the damage, also over later pages that a checkpoint has already copied.
#include <doctest/doctest.h>

#include "contract/script.hpp"
#include "sim/vfs/damage.hpp"

namespace starling::test {
namespace {

TEST_CASE("known fault: damage to a checkpointed WAL leaves the state of some commit, or is reported") {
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
  std::vector<Dump> commits{machine.dump().value()};
  for (std::uint64_t key = 0; key < row_count; ++key) {
    write(key, 'b');
    commits.push_back(machine.dump().value());
  }
  REQUIRE(machine.engine().maintain(storage::Engine::Pace::busy));
  machine.kill();

  sim::vfs::damage_file(machine.mount().files(), "/starling.db-wal", 20'000, sim::vfs::Damage::zeroed_block);
  const bool is_reported = !machine.open() || !machine.engine().check();
  CHECK((is_reported || std::ranges::count(commits, machine.dump().value()) > 0));
}

}  // namespace
}  // namespace starling::test
