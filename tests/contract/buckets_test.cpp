#include <doctest/doctest.h>
#include <fmt/format.h>

#include <fstream>
#include <map>
#include <set>

#include "atomic/register.hpp"
#include "causal/visibility.hpp"
#include "contract/store.hpp"
#include "format/envelope.hpp"
#include "format/large/content.hpp"
#include "storage/bucket_index.hpp"
#include "storage/row.hpp"
#include "storage/sqlite/salvage_file.hpp"
#include "unit/storage/sql.hpp"

/// Scans by bucket, scans for names, and the sizes of buckets.
namespace starling::test {
namespace {

using namespace storage;
using causal::Sibling;
using Rows = std::map<ring::Key, Bytes>;

constexpr Token last_token{~std::uint64_t{0}};

ring::Key key_in(BytesView bucket, BytesView name) { return ring::Key::make(bucket, name).value(); }
ring::Key atomic_key_in(BytesView bucket, BytesView name) { return ring::Key::make_atomic(bucket, name).value(); }

causal::Object object_of(std::vector<Sibling> siblings) {
  causal::Object object{std::move(siblings), {}};
  for (std::uint64_t actor = 0; Sibling & sibling : object.siblings)
    object.context.advance(sibling.dot = {{++actor}, 1});
  return object;
}

Rows::value_type row_of(const ring::Key& key, std::vector<Sibling> siblings) {
  return {key, encode_row(key.token, object_of(std::move(siblings)))};
}

Sibling value(std::size_t bytes) { return {.value = Bytes(bytes, 'v')}; }
Sibling manifest(std::uint64_t bytes, Bytes type = {}) {
  return {.value = format::large::wrap({format::large::Manifest{{}, bytes, ring::chunk_bytes}, std::move(type)})};
}
Sibling proposal(std::uint64_t epoch, std::uint64_t round, std::optional<Bytes> content, std::size_t receipts = 1) {
  return atomic::to_sibling({.ballot = {Epoch{epoch}, round},
                             .version = 7,
                             .value = std::move(content),
                             .receipts = {.others = {std::vector<format::Receipt>(receipts, {1, 300, "-1"})}},
                             .retiring = round % 2 == 0 ? std::optional(0) : std::nullopt});  // both formats
}

void insert(Engine& engine, const Rows& rows) {
  REQUIRE(engine.begin());
  for (const auto& [key, row] : rows) REQUIRE(engine.insert(key, row));
  REQUIRE(engine.commit());
}

Scan scan_of(BytesView prefix, bool names_only = false) {
  return {here, {}, last_token, {}, Bytes(prefix), 1000, 1U << 30, names_only};
}

std::vector<ScannedRow> all_pages(Shard& shard, Scan scan) {
  std::vector<ScannedRow> rows;
  do {
    const auto page = std::get<ScanAnswer>(shard.read(scan).value());
    rows.insert(rows.end(), page.rows.begin(), page.rows.end());
    scan.after = page.complete_to;
  } while (!scan.after.bytes.empty());
  return rows;
}

std::vector<BucketSize> sizes_of(Engine& engine) { return engine.buckets().value()->sizes({}); }

/// Returns the bytes that this thread has read from files.
std::uint64_t bytes_read() {
  std::string name;
  std::uint64_t bytes = 0;
  std::ifstream("/proc/thread-self/io") >> name >> bytes;
  REQUIRE(name == "rchar:");
  return bytes;
}

Bytes contents_of(const std::filesystem::path& file) {
  std::ifstream in(file, std::ios::binary);
  return {std::istreambuf_iterator<char>(in), {}};
}

void overwrite(const std::filesystem::path& file, std::size_t at, int byte) {
  std::fstream(file, std::ios::in | std::ios::out).seekp(static_cast<std::streamoff>(at)).put(static_cast<char>(byte));
}

TEST_CASE("a row has the same label when it is written and when the log is replayed") {
  const std::vector<Sibling> kinds{value(3),
                                   {.value = "v", .expires = 5000},
                                   {.tombstone = true},
                                   {.tombstone = true, .expires = 7000},
                                   {.flags = causal::touch_flag, .expires = 9000},
                                   {.tombstone = true, .flags = causal::touch_flag},
                                   manifest(5'000'000),
                                   proposal(1, 2, "v"),
                                   proposal(1, 3, std::nullopt)};
  for (const ring::Key& key : {key_in("b", "k"), atomic_key_in("b", "k")})
    for (unsigned chosen = 0; chosen < 1U << kinds.size(); ++chosen) {
      std::vector<Sibling> siblings;
      for (std::size_t i = 0; i < kinds.size(); ++i)
        if ((chosen >> i & 1) != 0) siblings.push_back(kinds[i]);
      const causal::Object object = object_of(siblings);
      const Bytes row = encode_row(key.token, object);
      CAPTURE(chosen);
      REQUIRE(summary_of(key.token, object) == summary_of(key.token, row));
      REQUIRE(RowTotals::of(content_of(key.bytes, object), 0) == RowTotals::of(content_of(key.bytes, row), 0));
    }
}

FOR_EACH_DISK("a scan of a small key space reads little, beside chunks and thousands of buckets") {
  Store<Disk> store;
  Rows rows{row_of(named("k"), {value(1)}), row_of(key_in("small", "k"), {value(1)}),
            row_of(atomic_key_in("big", "k"), {proposal(1, 1, "v")})};
  const Rows wanted = rows;
  for (int i = 0; i < 3000; ++i) {
    rows.insert(row_of(key_in("big", std::to_string(i)), {value(100)}));
    rows.insert(row_of(key_in(std::to_string(i), "k"), {value(100)}));
    if (i < 4) rows.insert(row_of(key_in(ring::reserved_bucket, fmt::format("c{}", i)), {value(ring::chunk_bytes)}));
  }
  insert(store.disk().engine(), rows);
  for (const auto restart : {&Store<Disk>::crash, &Store<Disk>::stop_and_start}) {
    (store.*restart)();
    CHECK(sizes_of(store.disk().engine()).size() == 3004);
    for (const auto& [key, row] : wanted) {
      const std::uint64_t before = bytes_read();
      std::size_t visited = 0;
      REQUIRE(store.disk().engine().scan_beginning({ring::key_space_of(key.bytes)}, {}, last_token, [&](auto...) {
        ++visited;
        return Engine::Visit::go_on;
      }));
      CHECK(visited == 1);
      CHECK(bytes_read() - before < 16'000);
    }
  }
}

FOR_EACH_DISK("a scan reads only the values that it returns") {
  constexpr std::size_t size = 200'000;
  Store<Disk> store;
  Rows rows{row_of(named(Bytes(ring::key_bytes_max, 'k')), {value(size)})};
  for (const char* name : {"a1", "a2", "b1", "b2", "b3"}) rows.insert(row_of(named(name), {value(size)}));
  insert(store.disk().engine(), rows);
  const auto check_page = [&](const Scan& scan, std::size_t returned, std::size_t values_read) {
    store.stop_and_start();
    const std::uint64_t before = bytes_read();
    CHECK(std::get<ScanAnswer>(store.shard().read(scan).value()).rows.size() == returned);
    CHECK(bytes_read() - before < values_read * size + size / 4);
  };
  const Bytes bucket(1, '\0');
  check_page(scan_of(bucket, true), 6, 0);
  check_page(scan_of("", true), 6, 0);
  check_page(scan_of(bucket + "a"), 2, 2);
  Scan few = scan_of(bucket);
  few.after = rows.begin()->first;
  few.rows_max = 2;
  check_page(few, 2, 2);
  few.bytes_max = size * 3 / 2;
  check_page(few, 1, 1);
  CHECK(all_pages(store.shard(), few).size() == 5);
}

FOR_EACH_DISK("a scan for names keeps everything but the values") {
  const auto siblings = [](std::size_t bytes) -> std::vector<Sibling> {
    return {{.flags = causal::overwrite_flag, .hlc = 5, .request = 6, .value = Bytes(bytes, 'v'), .expires = 7},
            {.tombstone = true},
            {.flags = causal::touch_flag, .value = Bytes(16 * 40, 't'), .expires = 9},
            value(bytes)};
  };
  const auto proposals = [](std::size_t bytes) {
    return std::vector{proposal(1, 2, Bytes(bytes, 'v'), 60), proposal(1, 3, std::nullopt)};
  };
  Store<Disk> store;
  for (const std::size_t bytes : {3U, 100'000U})
    insert(store.disk().engine(), {row_of(named(std::to_string(bytes)), siblings(bytes)),
                                   row_of(atomic_key_in("", std::to_string(bytes)), proposals(bytes))});
  const auto rows = all_pages(store.shard(), scan_of("", true));
  CHECK(rows.size() == 4);
  for (const auto& [key, object] : rows)
    CHECK(object == object_of(key.kind == ring::KeyKind::atomic ? proposals(0) : siblings(0)));
}

FOR_EACH_DISK("sizes count large values in full, and neither deleted keys nor excluded ranges") {
  Store<Disk> store;
  const ring::Key film = key_in("films", "long");
  insert(store.disk().engine(),
         {row_of(film, {manifest(5'000'000'000, Bytes(300, 't')), manifest(9'000'000)}),
          row_of(key_in(ring::reserved_bucket, "c1"), {value(10)}),
          row_of(key_in("cleared", "k"), {{.tombstone = true}, {.flags = causal::touch_flag}}),
          row_of(atomic_key_in("cleared", "k"), {proposal(2, 1, std::nullopt), proposal(1, 5, "old")}),
          row_of(atomic_key_in("films", "k"), {proposal(1, 1, std::nullopt), proposal(1, 2, "")})});
  const auto measure = [&](const MeasureBuckets& command) {
    return std::get<MeasureBucketsAnswer>(store.shard().read(command).value()).buckets;
  };
  const auto sizes = measure({});
  REQUIRE(sizes.size() == 2);
  CHECK(sizes[0] == BucketSize{"films", false, 1, 5'009'000'000 + sizes[0].bytes % 1000});
  CHECK(sizes[1] == BucketSize{"films", true, 1, sizes[1].bytes % 200});
  CHECK(measure({{{film.token, film.token}}}) == std::vector{sizes[1]});
  REQUIRE(store.run(DropPartition{here, {}, last_token, 100}));
  CHECK(measure({}).empty());
  CHECK(store.disk().engine().buckets().value()->memory_bytes() == 0);
}

constexpr std::uint64_t model_buckets = 8;
constexpr std::uint64_t model_manifest_bytes = 1'000'000'000;

/// Few tokens, so that buckets share cells and keys share tokens.
Token draw_token(Random& random) { return {random.below(6) << 61 | random.below(3) << Cell::shift | random.below(2)}; }

void change_at_random(Engine& engine, Rows& model, Random& random) {
  ring::Key key =
      key_in(std::to_string(random.below(1 + random.below(model_buckets))), std::to_string(random.below(2)));
  key.token = draw_token(random);
  if (!model.empty() && random.below(2) == 0)
    key = std::next(model.begin(), static_cast<std::ptrdiff_t>(random.below(model.size())))->first;
  if (Bytes unused; random.below(2) == 0) REQUIRE(engine.get(key, unused));
  const Sibling choices[] = {value(10), value(3000), {.tombstone = true}, manifest(model_manifest_bytes)};
  if (const std::uint64_t kind = random.below(50); kind == 0) {
    REQUIRE(engine.erase_range(key.token, last_token));
    model.erase(model.lower_bound({.token = key.token}), model.end());
  } else if (kind < 15) {
    REQUIRE(engine.erase(key));
    model.erase(key);
  } else {
    const Bytes row = row_of(key, {choices[kind % 4]}).second;
    REQUIRE((model.contains(key) ? engine.update(key, row) : engine.insert(key, row)));
    model[key] = row;
  }
}

void check_scans(Engine& engine, const Rows& model, const ring::Key& after, Token last) {
  for (std::uint64_t bucket = 0; bucket < model_buckets; ++bucket) {
    const Bytes prefix = std::to_string(bucket) + '\0';
    std::vector<Rows::value_type> expected, found;
    for (const auto& [key, row] : model)
      if (key.bytes.starts_with(prefix) && key > after && key.token <= last) expected.emplace_back(key, row);
    REQUIRE(engine.scan_beginning({prefix}, after, last, [&](Token token, BytesView key, BytesView row) {
      if (key.starts_with(prefix)) found.emplace_back(ring::Key{Bytes(key), token}, row);
      return Engine::Visit::go_on;
    }));
    REQUIRE(found == expected);
  }
}

void check_sizes(Engine& engine, const Rows& model) {
  constexpr std::uint64_t overhead_per_key = 30;
  std::map<BytesView, BucketSize> expected;
  for (const auto& [key, row] : model) {
    const Sibling sibling = decode_row(key.token, row)->siblings.front();
    if (sibling.tombstone) continue;
    BucketSize& size = expected[key.bucket()];
    ++size.keys;
    size.bytes += key.bytes.size() + row.size() + (format::open_envelope(sibling.value) ? model_manifest_bytes : 0);
  }
  REQUIRE(sizes_of(engine).size() == expected.size());
  for (const BucketSize& size : sizes_of(engine)) {
    REQUIRE(size.keys == expected[size.bucket].keys);
    REQUIRE(size.bytes - expected[size.bucket].bytes <= overhead_per_key * size.keys);
  }
}

FOR_EACH_DISK("scans and sizes of buckets follow a model through rollbacks, compaction and restarts") {
  Disk disk;
  Random random(1);
  Rows committed;
  for (int round = 0; round < 300; ++round) {
    Rows model = committed;
    REQUIRE(disk.engine().begin());
    for (int i = 0; i < 8; ++i) change_at_random(disk.engine(), model, random);
    check_scans(disk.engine(), model, {.token = draw_token(random)}, draw_token(random));
    if (random.below(5) != 0) {
      REQUIRE(disk.engine().commit());
      committed = model;
    }
    disk.engine().rollback();
    REQUIRE(disk.engine().maintain(Engine::Pace::busy));
    if (random.below(20) == 0) disk.crash();
    if (random.below(30) == 0) disk.close_and_open();
    check_scans(disk.engine(), committed, {}, last_token);
    check_sizes(disk.engine(), committed);
  }
}

FOR_EACH_DISK("a bucket that has shrunk keeps only the cells of its remaining rows") {
  Disk disk;
  Rows rows;
  for (int i = 0; i < 100; ++i) rows.insert(row_of(named(std::to_string(i)), {value(1)}));
  insert(disk.engine(), rows);
  REQUIRE(disk.engine().begin());
  REQUIRE(disk.engine().erase_range(std::next(rows.begin())->first.token, last_token));
  REQUIRE(disk.engine().commit());
  disk.crash();
  CHECK(disk.engine().buckets().value()->spaces().at(0).cells.cardinality() == 1);
}

TEST_CASE("the next token of a key space is found in sparse and in dense bitmaps") {
  Random random(2);
  for (const int marked : {3, 300, 100'000}) {
    BucketIndex index;
    const auto id = index.add("space");
    std::set<Token> ends;
    for (int i = 0; i < marked; ++i) {
      const Cell cell = Cell::of({random.next()});
      index.mark(id, cell);
      ends.insert(cell.last());
    }
    for (std::uint32_t cell = 63; cell <= Cell::of(last_token).number; cell += 64) {
      const Token from = Cell{cell}.last();
      std::optional<Token> expected;
      if (const auto end = ends.lower_bound(from); end != ends.end()) expected = std::max(from, Cell::of(*end).first());
      REQUIRE(index.next_token(id, from, last_token) == expected);
    }
  }
}

TEST_CASE("damage to the head of a large row in the log fails a scan for names, or changes nothing") {
  LogDisk disk;
  const auto [key, row] = row_of(named("the key"), {{.hlc = 5, .value = Bytes(70'000, 'v'), .expires = 7}});
  insert(disk.engine(), {{key, row}});
  const auto segment = disk.place() / "segment-0000000001";
  const Bytes intact = contents_of(segment);
  const std::size_t start = intact.find("the key") - 30;
  const std::size_t end = intact.find("vvvv");
  std::size_t failures = 0;
  for (std::size_t bit = 8 * start; bit < 8 * end; ++bit) {
    overwrite(segment, bit / 8, intact[bit / 8] ^ 1 << bit % 8);
    Rows found;
    if (disk.engine().scan_beginning({key.bytes, true}, {}, last_token,
                                     [&](Token token, BytesView name, BytesView outline) {
                                       found.emplace(ring::Key{Bytes(name), token}, outline);
                                       return Engine::Visit::go_on;
                                     }))
      CHECK(found == Rows{row_of(key, {{.hlc = 5, .expires = 7}})});
    else
      ++failures;
    overwrite(segment, bit / 8, intact[bit / 8]);
  }
  CHECK(failures > 4 * (end - start));
}

TEST_CASE("SQLite's bucket index is right after") {
  const TempDirectory place;
  const SqliteOptions options{.directory = place.path(), .durability = Durability::normal, .reserve_bytes = 1U << 20};
  const auto file = place.path() / options.file;
  const auto open = [&] { return SqliteEngine::open(options).value(); };
  Rows rows{row_of(key_in("1", "key"), {value(1)}), row_of(key_in("marker", "key"), {value(1)})};
  insert(*open(), rows);

  SUBCASE("an older release has changed rows") {
    run_sql_as_engine(file, "DELETE FROM rows WHERE token = (SELECT min(token) FROM rows)");
    rows.erase(rows.begin());
  }
  SUBCASE("a delete on a full disk") {
    const auto engine = open();
    REQUIRE(engine->begin_on_reserve());
    REQUIRE(engine->erase(rows.extract(rows.begin()).key()));
    REQUIRE(engine->commit());
  }
  SUBCASE("snapshots have replaced its changes") {
    const auto engine = open();
    for (int i = 0; i < 1000; ++i) {
      const auto row = row_of(key_in(Bytes(250, 'b'), std::to_string(i)), {value(1)});
      insert(*engine, {row});
      rows.insert(row);
    }
  }
  SUBCASE("the salvage of its table") {
    overwrite(file, contents_of(file).rfind("marker"), 'M');
    CHECK_FALSE(open()->buckets());
    CHECK(salvage_file(options).value().lost.empty());
  }
  const std::uint64_t before = bytes_read();
  const auto engine = open();
  CHECK(bytes_read() - before < 120'000);
  check_sizes(*engine, rows);
  check_scans(*engine, rows, {}, last_token);
}

}  // namespace
}  // namespace starling::test
