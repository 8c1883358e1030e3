#include <doctest/doctest.h>

#include "contract/healing.hpp"
#include "storage/unsynced_puts.hpp"

namespace starling::test {
namespace {

using namespace storage;

/// Writes the keys "first" to "last", whose deadlines are their numbers times the unit.
template <class Disk>
void put_expiring(Store<Disk>& store, std::uint64_t first, std::uint64_t last, std::uint64_t unit_ms = 1) {
  std::vector<Command> batch;
  for (std::uint64_t deadline = first; deadline <= last; ++deadline) {
    Put put = store.put_command(std::to_string(deadline), "v");
    put.sibling.expires = deadline * unit_ms;
    batch.emplace_back(std::move(put));
  }
  for (const auto& answer : store.shard().run(batch)) REQUIRE(answer.has_value());
}

template <class Disk>
std::size_t count_expired(Store<Disk>& store, std::uint64_t due) {
  std::size_t count = 0;
  for (std::optional after = ring::Key(); after;) {
    const auto page = std::get<FindExpiredAnswer>(store.run(FindExpired{{{here, due}}, *after, 3}).value());
    REQUIRE_FALSE(page.trees_missing);
    CHECK(page.rows.size() <= 3);
    count += page.rows.size();
    after = page.resume_after;
  }
  return count;
}

FOR_EACH_DISK("each search finds every expired row once, also after a restart") {
  Store<Disk> store;
  put_expiring(store, 0, 200);
  build(store);
  put_expiring(store, 201, 400);
  const std::uint64_t root = survey(store).root;
  for (const std::uint64_t due : {0, 100, 100, 300, 400, 50}) CHECK(count_expired(store, due) == due);
  CHECK(survey(store).root == root);

  store.stop_and_start();
  CHECK(count_expired(store, 300) == 300);
  store.crash();
  CHECK(std::get<FindExpiredAnswer>(store.run(FindExpired{{{here, 300}}, {}, 3}).value()).trees_missing);
  build(store);
  remove(store, "1");
  CHECK(count_expired(store, 300) == 299);
}

FOR_EACH_DISK("a search keeps the deadlines of the rows that it passes, to the millisecond") {
  Store<Disk> store;
  put_expiring(store, 1, 200, 300);
  build(store);
  for (std::uint64_t next = 1; next <= 200; ++next) {
    CHECK(count_expired(store, next * 300 - 1) == 0);
    CHECK(count_expired(store, next * 300) == 1);
    remove(store, std::to_string(next));
  }
}

FOR_EACH_DISK("a put is not announced before its sync if a removal in its commit has issued a dot") {
  Store<Disk> store;
  std::vector<Command> batch{RemoveExpired{{store.put_command("expired", "")}, {}}, store.put_command("new", "v")};
  const auto answers = store.shard().run(batch);
  CHECK(unsynced_puts(batch, answers).empty());
}

}  // namespace
}  // namespace starling::test
