// Rows that were stored before `seen` covered their contexts shrink afterwards.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include "contract/healing.hpp"

namespace starling::test {
namespace {

constexpr int transferred_keys = 40;

/// Returns the rows of a partition that has had a hundred actors, and its `seen`.
storage::MergePage aged_partition(std::size_t value_bytes) {
  storage::MergePage page{here, {}, causal::Seen()};
  for (std::uint64_t actor = 1; actor <= 100; ++actor) page.seen->join(ActorId{actor}, {transferred_keys, {}});
  for (std::uint64_t key = 0; key < transferred_keys; ++key) {
    const causal::Sibling value{.dot = {ActorId{1}, key + 1}, .value = Bytes(value_bytes, 'v')};
    page.rows.push_back({named(fmt::format("k{}", key)), {{value}, page.seen->base()}});
  }
  return page;
}

template <class Disk>
std::size_t stored_bytes(Store<Disk>& store) {
  std::size_t bytes = 0;
  const auto add = [&](Token, BytesView, BytesView row) {
    bytes += row.size();
    return storage::Engine::Visit::go_on;
  };
  REQUIRE(store.disk().engine().scan({}, everywhere.last, add));
  return bytes;
}

template <class Disk>
void strip_rows(Store<Disk>& store) {
  while (!ask<storage::StripRowsAnswer>(store, storage::StripRows{here, everywhere.first, everywhere.last}).done)
    CHECK(survey(store).unstripped);
}

}  // namespace

FOR_EACH_DISK("transferred rows shrink once the replica has adopted the source's seen") {
  Store<Disk> store;
  build(store);
  const storage::MergePage whole = aged_partition(200);
  REQUIRE(store.run(storage::MergePage{here, whole.rows, {}}));
  const std::size_t transferred = stored_bytes(store);
  CHECK_FALSE(survey(store).unstripped);

  SUBCASE("not before") {
    strip_rows(store);
    CHECK(stored_bytes(store) > transferred * 9 / 10);
  }
  SUBCASE("after") {
    REQUIRE(store.run(storage::MergePage{here, {}, whole.seen}));
    const std::uint64_t root = survey(store).root;
    SUBCASE("in the same process") {}
    SUBCASE("after a restart and a scrub") {
      store.crash();
      REQUIRE(store.run(storage::DropTree{here}));
      build(store);
    }
    REQUIRE(survey(store).unstripped);
    strip_rows(store);
    CHECK(stored_bytes(store) < transferred_keys * 240);
    CHECK_FALSE(survey(store).unstripped);
    store.crash();
    build(store);
    CHECK(survey(store).root == root);
  }
  for (const storage::ScannedRow& row : whole.rows) CHECK(store.get(row.key.key()) == row.object);
}

FOR_EACH_DISK("rows that would shrink by less than a quarter are not rewritten") {
  Store<Disk> store;
  build(store);
  REQUIRE(store.run(aged_partition(4000)));
  CHECK_FALSE(survey(store).unstripped);
  const std::size_t transferred = stored_bytes(store);
  while (!ask<storage::StripRowsAnswer>(store, storage::StripRows{here, everywhere.first, everywhere.last}).done) {
  }
  CHECK(stored_bytes(store) == transferred);
}

}  // namespace starling::test
