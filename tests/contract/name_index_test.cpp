#include <doctest/doctest.h>

#include <fstream>
#include <map>

#include "causal/compressed.hpp"
#include "causal/visibility.hpp"
#include "contract/healing.hpp"
#include "format/envelope.hpp"
#include "storage/bucket_index.hpp"
#include "storage/known_rows.hpp"
#include "storage/row.hpp"
#include "storage/simple_item.hpp"
#include "storage/sqlite/salvage_file.hpp"

/// Items in the engines: their order, their sizes, and their dense tokens.
namespace starling::test::name_index {
namespace {

using namespace storage;
using Items = std::map<Bytes, Bytes>;
using Listing = std::vector<std::pair<Bytes, Bytes>>;

ring::Key item_in(BytesView collection, BytesView name) { return ring::Key::make_item("b", collection, name).value(); }

Bytes row_with(const ring::Key& key, causal::Sibling sibling) {
  sibling.dot = {{1}, 1};
  causal::Object object{{std::move(sibling)}, {}};
  object.context.advance({{1}, 1});
  return encode_row(key.token, object);
}

void add_items(Engine& engine, BytesView collection, int count, const causal::Sibling& sibling = {}) {
  REQUIRE(engine.begin());
  for (int i = 0; i < count; ++i) {
    const ring::Key key = item_in(collection, std::to_string(i));
    REQUIRE(engine.insert(key, row_with(key, sibling)));
  }
  REQUIRE(engine.commit());
}

Result<Listing> list_items(Engine& engine, const ring::ItemRange& range, std::size_t limit = SIZE_MAX) {
  Listing found;
  const auto scanned = engine.scan_items(range, {}, [&](Token, BytesView key, BytesView row) {
    found.emplace_back(key, row);
    return found.size() == limit ? Engine::Visit::stop : Engine::Visit::go_on;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return found;
}

Bytes draw_name(Random& random, std::uint64_t length) {
  Bytes name;
  while (name.size() < length) name += "a\xff"[random.below(3)];  // or a zero byte
  return name;
}

void change_items(Engine& engine, Items& model, Random& random) {
  const ring::Key key = item_in(draw_name(random, 1), draw_name(random, 1 + random.below(5)));
  const std::uint64_t kind = random.below(100);
  const Bytes row = row_with(key, {.tombstone = kind % 10 == 0, .value = Bytes(kind == 51 ? 40'000 : kind % 10, 'v')});
  if (kind < 2) {
    const TokenRange tokens{key.token, {key.token.value | UINT64_MAX >> 14}};
    REQUIRE(engine.erase_range(tokens.first, tokens.last));
    std::erase_if(model, [&](const auto& item) { return tokens.contains(ring::token_of(item.first)); });
  } else if (kind < 25) {
    REQUIRE(engine.erase(key));
    model.erase(key.bytes);
  } else if (const ring::Key twin{named("twin").bytes, key.token}; kind < 30) {
    REQUIRE(engine.erase(twin));
    REQUIRE(engine.insert(twin, row));
  } else if (model.insert_or_assign(key.bytes, row).second) {
    const Engine::NewRow rows[] = {{&key, row}};
    REQUIRE((kind % 3 == 0 ? engine.insert_all(rows) : engine.insert(key, row)));
  } else {
    REQUIRE(engine.update(key, row));
  }
}

void check_range(Engine& engine, const Items& model, Random& random) {
  const ring::ItemRange range{ring::collection_prefix("b", draw_name(random, 1)), draw_name(random, random.below(3)),
                              draw_name(random, random.below(3)), random.chance(1, 2)};
  Listing expected;
  for (const auto& [key, row] : model)
    if (key.starts_with(range.collection) && range.contains(ring::split_item(key)->sort_key))
      expected.emplace_back(key, row);
  if (range.reverse) std::ranges::reverse(expected);
  const std::size_t limit = 1 + random.below(150);
  expected.resize(std::min(limit, expected.size()));
  REQUIRE(list_items(engine, range, limit).value() == expected);
}

FOR_EACH_DISK("ranges of items follow a model through shared tokens, rollbacks, compaction and restarts") {
  Disk disk;
  Random random(1);
  Items committed;
  const auto sampled = [&] { return disk.engine().buckets().value()->collections().sampled(); };
  for (int round = 0; round < 120; ++round) {
    Items model = committed;
    REQUIRE(disk.engine().begin());
    for (int i = 0; i < 20; ++i) change_items(disk.engine(), model, random);
    check_range(disk.engine(), model, random);
    if (round % 5 != 0) {
      REQUIRE(disk.engine().commit());
      committed = model;
    }
    disk.engine().rollback();
    REQUIRE(disk.engine().maintain(Engine::Pace::busy));
    const auto before = sampled();
    if (round % 17 == 0) disk.crash();
    if (round % 29 == 0) disk.close_and_open();
    REQUIRE(sampled() == before);
    for (int i = 0; i < 5; ++i) check_range(disk.engine(), committed, random);
  }
  REQUIRE(disk.engine().begin());
  REQUIRE(disk.engine().erase_range(everywhere.first, everywhere.last));
  REQUIRE(disk.engine().commit());
  CHECK(disk.engine().buckets().value()->memory_bytes() == 0);
}

TEST_CASE("only an intact row that shows its stored value, with the partition's context, is packed") {
  const ring::Key key = item_in("c", "k");
  const ring::ItemRange range{ring::collection_prefix("b", "c")};
  const auto up_to = [](std::uint64_t n) { return causal::VersionVector(std::vector{causal::Dot{{1}, n}}); };
  const auto pack = [&](BytesView row) { return as_simple_item(range, key, row, up_to(2)); };
  const Bytes row = row_with(key, {.value = "v"});
  CHECK(pack(row).value().sort_key == "k");
  CHECK(pack(row).value().value == "v");
  CHECK(pack(row).value().digest == scan_digest(share_of(key.token, decode_row(key.token, row).value())));
  CHECK_FALSE(as_simple_item(range, {key.atomic_item().bytes, key.token}, row, up_to(2)));
  for (std::size_t at = 0; at < row.size(); ++at) {
    Bytes damaged = row;
    damaged[at] ^= 1;
    CHECK_FALSE(pack(damaged));
  }
  for (const auto& other : {causal::Sibling{.tombstone = true},
                            {.flags = causal::touch_flag},
                            {.flags = causal::compressed_flag},
                            {.expires = 1},
                            {.value = Bytes(format::envelope_magic)},
                            {.value = Bytes(3000, 'v')}})
    CHECK_FALSE(pack(row_with(key, other)));
  const auto write = [](std::uint64_t n) { return causal::Sibling{.dot = {{1}, n}}; };
  CHECK(pack(encode_row(key.token, {{write(2)}, {}})));
  CHECK_FALSE(pack(encode_row(key.token, {{write(3)}, {}})));
  CHECK_FALSE(pack(encode_row(key.token, {{write(1)}, up_to(3)})));
  CHECK_FALSE(pack(encode_row(key.token, {{write(1), write(2)}, {}})));
}

FOR_EACH_DISK("a large collection is named, and counts towards its bucket where it is") {
  Store<Disk> store;
  add_items(store.disk().engine(), "large", 10'000);
  add_items(store.disk().engine(), "small", 300);
  store.crash();
  const auto largest = store.shard().largest_collections();
  REQUIRE(largest.size() == 1);
  CHECK(largest[0].bucket + "/" + largest[0].name == "b/large");
  CHECK(static_cast<double>(largest[0].items) == doctest::Approx(10'000).epsilon(0.15));
  const BucketSize all = ask<MeasureBucketsAnswer>(store, MeasureBuckets{}).buckets.at(0);
  CHECK(all == BucketSize{"b", false, 10'300, all.bytes, true});
  const TokenRange partition = leaf_tokens(everywhere, 12, largest[0].token.value >> 52);
  CHECK(ask<MeasureBucketsAnswer>(store, MeasureBuckets{{{partition.first, partition.last}}}).buckets.at(0).keys <
        1000);
}

FOR_EACH_DISK("a leaf that takes several searches learns its deadline, and that of a write between them") {
  Store<Disk> store;
  add_items(store.disk().engine(), "c", 1500, {.value = Bytes(1500, 'v'), .expires = 900});
  build(store);
  const auto search = [&](const ring::Key& after) {
    return ask<FindExpiredAnswer>(store, FindExpired{{{here, 500}}, after, 9});
  };
  const auto is_due_at = [&](std::uint64_t due) {
    return store.shard().trees().at(here).next_expired({}, due).has_value();
  };
  ring::Key passed = named("passed");
  passed.token = leaf_tokens(everywhere, 12, item_in("c", "0").token.value >> 52).first;
  const auto write = [&](std::uint64_t expires) {
    REQUIRE(
        store.run(Put{here, passed, ask<GetAnswer>(store, Get{here, passed}).object.context, {.expires = expires}}));
  };
  write(100);
  write(0);
  auto page = search({});
  REQUIRE((page.resume_after || store.disk().engine().has_summaries()));
  write(700);
  while (page.resume_after) page = search(*page.resume_after);
  CHECK_FALSE(is_due_at(699));
  CHECK(is_due_at(700));
}

TEST_CASE("the log counts names as index entries, and a scan of plain keys pauses within a large collection") {
  constexpr int items = 110'000;
  Store<LogDisk> store;
  add_items(store.disk().engine(), "c", items);
  CHECK(store.disk().engine().index_usage().entries > items + items / 20);
  Scan scan{.partition = here, .last = everywhere.last, .rows_max = 10, .bytes_max = 1000, .clients_only = true};
  for (const bool ends : {false, true}) {
    const auto page = ask<ScanAnswer>(store, scan);
    CHECK(page.rows.empty());
    CHECK(page.complete_to.bytes.empty() == ends);
    scan.after = page.complete_to;
  }
}

TEST_CASE("SQLite has no table of items before the first, and a salvage rebuilds a damaged one") {
  const TempDirectory place;
  const SqliteOptions options{.directory = place.path(), .durability = Durability::normal};
  const auto open = [&] { return SqliteEngine::open(options).value(); };
  const auto file = [&] { return std::fstream(place.path() / options.file, std::ios::in | std::ios::out); };
  const auto contents = [&] { return Bytes(std::istreambuf_iterator<char>(file().rdbuf()), {}); };
  const ring::ItemRange range{ring::collection_prefix("b", "marker")};
  add_items(*open(), "marker", 0);
  CHECK(list_items(*open(), range).value().empty());
  CHECK_FALSE(contents().contains("items"));
  add_items(*open(), "marker", 3);
  file().seekp(static_cast<std::streamoff>(contents().rfind("marker1"))).put('M');
  CHECK_FALSE(list_items(*open(), range));
  CHECK(salvage_file(options).value().lost.empty());
  CHECK(list_items(*open(), range).value().size() == 3);
}

}  // namespace
}  // namespace starling::test::name_index
