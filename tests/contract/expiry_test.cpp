#include <doctest/doctest.h>

#include "contract/healing.hpp"

namespace starling::test {
namespace {

using namespace storage;

/// Writes the keys "first" to "last", whose deadlines are their numbers.
template <class Disk>
void put_expiring(Store<Disk>& store, std::uint64_t first, std::uint64_t last) {
  std::vector<Command> batch;
  for (std::uint64_t deadline = first; deadline <= last; ++deadline) {
    Put put = store.put_command(std::to_string(deadline), "v");
    put.sibling.expires = deadline;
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
    CHECK(page.keys.size() <= 3);
    count += page.keys.size();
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

}  // namespace
}  // namespace starling::test
