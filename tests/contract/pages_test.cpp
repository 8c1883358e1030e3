#include <doctest/doctest.h>
#include <fmt/format.h>

#include "causal/codec.hpp"
#include "contract/healing.hpp"
#include "storage/known_rows.hpp"

/// Many rows of another replica at once.
namespace starling::test {
namespace {

using namespace storage;

constexpr std::uint64_t another = 8;  ///< seed: two that write are two actors

template <class Disk>
std::vector<ScannedRow> page_of(Store<Disk>& store) {
  return filled(ask<ScanUnseenAnswer>(store, lacking({}, 1000)));
}

template <class Disk>
void check_equal(Store<Disk>& a, Store<Disk>& b, int keys) {
  for (int i = 0; i < keys; ++i) CHECK(a.get(fmt::format("k{}", i)) == b.get(fmt::format("k{}", i)));
  CHECK(rows_of(a) == rows_of(b));
  CHECK(survey(a).seen == survey(b).seen);
  CHECK(survey(a).root == survey(b).root);
}

/// What a replica has that took part in some of the writes: here every third key, and an older value of it.
template <class Disk>
void put_some(Store<Disk>& store, int keys) {
  for (int i = 0; i < keys; i += 3) REQUIRE(store.put(fmt::format("k{}", i), "ours").has_value());
}

FOR_EACH_DISK("a scan confirms the rows that its reader has, unless they have changed or hold a tombstone") {
  Store<Disk> store;
  for (const char* name : {"same", "sibling", "deleted", "tombstone beside"}) REQUIRE(store.put(name, "v").has_value());
  remove(store, "deleted");
  Scan scan{here, everywhere.first, everywhere.last, {}, {}, 10, 1000};
  const auto first = ask<ScanAnswer>(store, scan).rows;
  for (const auto& [key, object] : first) scan.known.push_back(scan_digest(share_of(key.token, object)));
  for (const char* name : {"sibling", "new"}) REQUIRE(store.put(name, "w").has_value());
  Put tombstone = store.put_command("tombstone beside", "");
  tombstone.sibling.tombstone = true;
  ask<PutAnswer>(store, tombstone);
  const auto second = ask<ScanAnswer>(store, scan);
  REQUIRE(second.confirmed.size() == 1);
  CHECK(first.at(second.confirmed[0]).key == named("same"));
  CHECK(second.rows.size() == 4);
}

FOR_EACH_DISK("a scan of ranges returns chunks without their values, and one of clients' keys omits them") {
  Store<Disk> store;
  std::vector<ring::Key> keys;
  for (int i = 0; i < 30; ++i) {
    Put put = store.put_command(fmt::format("k{}", i), Bytes(3000, 'v'));
    if (i % 3 != 0) put.key = ring::Key::make(ring::reserved_bucket, fmt::format("c{}", i)).value();
    keys.push_back(put.key);
    ask<PutAnswer>(store, put);
  }
  std::ranges::sort(keys);
  Scan scan{here, everywhere.first, everywhere.last, {}, {}, 100, 100'000};
  scan.clients_only = true;
  CHECK(ask<ScanAnswer>(store, scan).rows.size() == 10);
  scan.clients_only = false;
  scan.bytes_max = 10'000;
  scan.ranges = {{everywhere.first, keys[9].token}, {keys[10].token, everywhere.last}};
  for (const std::uint32_t rows_max : {1, 4, 100}) {
    scan.rows_max = rows_max;
    std::vector<ring::Key> found;
    do {
      const auto page = ask<ScanAnswer>(store, scan);
      for (const auto& [key, object] : page.rows) {
        CHECK(object.siblings.at(0).value.empty() == (key.kind == ring::KeyKind::chunk));
        found.push_back(key);
      }
      scan.after = page.complete_to;
    } while (!scan.after.bytes.empty());
    CHECK(found == keys);
  }
}

FOR_EACH_DISK("a page says the same as a merge of each of its rows, on an empty partition") {
  Store<Disk> source, by_page, one_by_one;
  for (int i = 0; i < 60; ++i) REQUIRE(source.put(fmt::format("k{}", i), "v").has_value());
  for (int i = 0; i < 60; i += 5) remove(source, fmt::format("k{}", i));
  build(by_page);
  build(one_by_one);
  const auto rows = page_of(source);
  ask<Done>(by_page, MergePage{here, rows});
  for (const auto& [key, object] : rows) ask<MergeAnswer>(one_by_one, Merge{here, key, causal::encode(object)});
  CHECK(rows_of(by_page) == 60);
  check_equal(by_page, one_by_one, 60);
  by_page.crash();
  build(by_page);
  check_equal(by_page, one_by_one, 60);
}

FOR_EACH_DISK(
    "rows of a page are joined with what is there already, in whatever order they come, and repeated ones too") {
  Store<Disk> source, by_page(Durability::full, another);
  put_some(by_page, 30);
  for (int i = 0; i < 30; ++i) REQUIRE(source.put(fmt::format("k{}", i), "theirs").has_value());
  auto rows = page_of(source);
  std::ranges::reverse(rows);
  rows.push_back(rows.front());
  ask<Done>(by_page, MergePage{here, rows});
  CHECK(rows_of(by_page) == 30);
  for (int i = 0; i < 30; ++i)
    CHECK(by_page.values(fmt::format("k{}", i)) ==
          (i % 3 == 0 ? std::vector<std::string>{"ours", "theirs"} : std::vector<std::string>{"theirs"}));
  const auto before = survey(by_page).seen;
  ask<Done>(by_page, MergePage{here, rows});
  CHECK(survey(by_page).seen == before);
  CHECK(rows_of(by_page) == 30);
}

FOR_EACH_DISK("rows of a page are found among those that are there, few or many") {
  Store<Disk> source;
  for (int i = 0; i < 20; ++i) REQUIRE(source.put(fmt::format("k{}", i), "theirs").has_value());
  for (const int others : {0, 10, 1000}) {
    Store<Disk> by_page(Durability::full, another);
    for (const char* key : {"k7", "k13"}) REQUIRE(by_page.put(key, "ours").has_value());
    for (int i = 0; i < others; ++i) REQUIRE(by_page.put(fmt::format("another {}", i), "ours").has_value());
    ask<Done>(by_page, MergePage{here, page_of(source)});
    CHECK(rows_of(by_page) == 20 + static_cast<std::size_t>(others));
    for (int i = 0; i < 20; ++i) CHECK(by_page.values(fmt::format("k{}", i)).size() == (i == 7 || i == 13 ? 2 : 1));
  }
}

FOR_EACH_DISK("pages of one batch are written together, and each command finds what those before it have brought") {
  Store<Disk> source, store;
  for (int i = 0; i < 40; ++i) REQUIRE(source.put(fmt::format("k{}", i), "v").has_value());
  const auto rows = page_of(source);
  const std::vector first(rows.begin(), rows.begin() + 25);
  const std::vector again(rows.begin() + 10, rows.end());
  constexpr PartitionId elsewhere{here.value - 1};
  std::vector<Command> batch = {MergePage{here, first}, MergePage{elsewhere, {}}, Survey{{here}},
                                MergePage{here, again}, Get{here, rows[3].key},   Get{here, rows[39].key}};
  const auto answers = store.shard().run(batch);
  for (const auto& answer : answers) REQUIRE(answer.has_value());
  for (const std::size_t found : {4U, 5U}) CHECK(std::get<GetAnswer>(*answers[found]).object.siblings.size() == 1);
  CHECK(rows_of(store) == 40);
  for (int i = 0; i < 40; ++i) CHECK(store.values(fmt::format("k{}", i)) == std::vector<std::string>{"v"});
}

FOR_EACH_DISK("a damaged row is told, the others are joined, and nothing is claimed to be seen") {
  Store<Disk> source, by_page(Durability::full, another);
  for (int i = 0; i < 10; ++i) REQUIRE(source.put(fmt::format("k{}", i), "v").has_value());
  REQUIRE(by_page.put("k4", "ours").has_value());
  Engine& engine = by_page.disk().engine();
  REQUIRE(engine.begin().has_value());
  REQUIRE(engine.update(named("k4"), "no row").has_value());
  REQUIRE(engine.commit().has_value());
  const auto answer = by_page.run(MergePage{here, page_of(source), survey(source).seen});
  REQUIRE_FALSE(answer.has_value());
  CHECK(answer.error().code == ErrorCode::unavailable);
  CHECK(rows_of(by_page) == 10);
  CHECK_FALSE(survey(by_page).seen.covers(survey(source).seen));
}

FOR_EACH_DISK("what the last page speaks of is seen with its rows") {
  Store<Disk> source, by_page;
  for (int i = 0; i < 10; ++i) REQUIRE(source.put(fmt::format("k{}", i), "v").has_value());
  remove(source, "k3");
  auto rows = page_of(source);
  std::vector<ScannedRow> first(rows.begin(), rows.begin() + 5);
  rows.erase(rows.begin(), rows.begin() + 5);
  ask<Done>(by_page, MergePage{here, first});
  CHECK_FALSE(survey(by_page).seen.covers(survey(source).seen));
  ask<Done>(by_page, MergePage{here, rows, survey(source).seen});
  CHECK(survey(by_page).seen == survey(source).seen);
  by_page.crash();
  CHECK(survey(by_page).seen == survey(source).seen);
}

FOR_EACH_DISK("a page without rows is done at once") {
  Store<Disk> store;
  ask<Done>(store, MergePage{here, {}});
  CHECK(rows_of(store) == 0);
}

TEST_CASE("a transfer ends a replica's memory of replaced writes only if it has missed some") {
  MemoryEngine engine;
  Instant now;
  Shard shard = Shard::open(engine, Random(1), {.digests = 16, .clock = [&] { return now; }}).value();
  now = now + 1s;
  const auto remembered_after = [&](const causal::Seen& seen) {
    std::vector<Command> page{MergePage{here, {}, seen, true}};
    REQUIRE(shard.run(page).at(0));
    return std::get<GetAnswer>(shard.read(Get{here, named("k"), 1}).value()).write.remembered_ms;
  };
  causal::Seen seen;
  seen.add({ActorId{7}, 1});
  CHECK(remembered_after(seen) == 0);
  now = now + 1s;
  CHECK(remembered_after(seen) == 1000);
}

}  // namespace
}  // namespace starling::test
