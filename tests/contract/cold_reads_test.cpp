#include <doctest/doctest.h>

#include <map>
#include <optional>
#include <string>

#include "causal/codec.hpp"
#include "sim/vfs/damage.hpp"
#include "sim/vfs/log_files.hpp"
#include "storage/kept_state.hpp"
#include "storage/log/log_engine.hpp"
#include "storage/scheduler.hpp"

/// A shard on a log of which nothing is in memory but the index.
namespace starling::storage {
namespace {

constexpr Token end_of_ring{UINT64_MAX};

struct ColdShard {
  explicit ColdShard(int keys, std::size_t value_bytes = 1000) {
    mount.is_cached = [] { return false; };
    restart();
    std::vector<Command> puts;
    for (int i = 0; i < keys; ++i) puts.emplace_back(put(i, Bytes(value_bytes, 'v')));
    for (const auto& answer : shard->run(puts)) loaded.join(std::get<PutAnswer>(answer.value()).context);
    mount.bytes_read = 0;
  }

  void restart() {
    scheduler.reset();
    shard.reset();
    engine.reset();
    engine = LogEngine::open(std::make_unique<sim::vfs::LogFiles>(mount), {.segment_bytes = 65'536, .cache_bytes = 0})
                 .value();
    engine->read_by([this](auto reads) { started.push_back(std::move(reads)); });
    shard.emplace(Shard::open(*engine, Random(1), {.digests = 4, .replaced = 16, .tree_rows = 10}).value());
    scheduler.emplace(*shard);
    mount.bytes_read = 0;
  }

  static ring::Key key(int number) { return ring::Key::make("", std::to_string(number)).value(); }
  /// Replaces the value that the key was loaded with.
  Put put(int number, Bytes value) const {
    return {.key = key(number), .context = loaded, .sibling = {.value = std::move(value)}};
  }

  /// Runs a batch, which must not wait for a read. Returns the tickets that it has answered; they count from 1.
  std::vector<int> turn(std::vector<Command> commands = {}) {
    std::vector<int> tickets;
    while (tickets.size() < commands.size()) tickets.push_back(++last_ticket);
    const std::uint64_t before = mount.bytes_read;
    scheduler->resume(tickets, commands);
    auto results = scheduler->write(tickets, commands);
    shard->sync(results);
    CHECK(mount.bytes_read == before);
    for (std::size_t i = 0; i < tickets.size(); ++i) answers[tickets[i]] = std::move(results[i]);
    return tickets;
  }
  void finish_reads() {
    ++waits;
    for (const auto& reads : std::exchange(started, {}))
      for (std::size_t i = 0; i < reads->count(); ++i) reads->run(i);
  }
  template <class T>
  T run(Command command) {
    for (turn({std::move(command)}); !answers.contains(last_ticket); turn()) {
      REQUIRE_FALSE(started.empty());
      finish_reads();
    }
    return std::get<T>(answers.at(last_ticket).value());
  }
  causal::Object get(int number) { return run<GetAnswer>(Get{{}, key(number)}).object; }
  PartitionSurvey build_tree() {
    while (!run<BuildTreeAnswer>(BuildTree{{}, {}, end_of_ring}).built) {
    }
    return run<SurveyAnswer>(Survey{{PartitionId{}}}).partitions.at(0);
  }

  sim::vfs::Mount mount;
  std::unique_ptr<LogEngine> engine;
  std::optional<Shard> shard;
  std::optional<Scheduler<int>> scheduler;
  std::vector<std::shared_ptr<DiskReads>> started;
  causal::VersionVector loaded;
  std::map<int, Result<Answer>> answers;
  int last_ticket{};
  int waits{};
};

TEST_CASE("other keys overtake a cold write, and its key's writes follow it in one batch") {
  ColdShard cold(2);
  CHECK(cold.turn({cold.put(0, "a"), Get{{}, cold.key(1)}, cold.put(7, "new"), cold.put(0, "b")}) == std::vector{3});
  cold.mount.is_cached = {};
  CHECK(cold.turn({cold.put(0, "c")}).empty());
  CHECK(cold.started.size() == 2);
  cold.finish_reads();
  CHECK(cold.turn() == std::vector{1, 2, 4, 5});
}

TEST_CASE("a survey waits for a cold write, a barrier also holds later writes, and a drop waits for reads") {
  ColdShard cold(2);
  CHECK(cold.turn({cold.put(0, "a"), Survey{}, cold.put(7, "b"), DoubtActors{}, cold.put(8, "c")}) == std::vector{3});
  cold.finish_reads();
  CHECK(cold.turn() == std::vector{1, 2, 4, 5});
  CHECK(cold.turn({Get{{}, cold.key(1)}, DropPartition{{}, {}, end_of_ring, 100}}).empty());
  cold.finish_reads();
  CHECK(cold.turn() == std::vector{6, 7});
  CHECK(std::get<GetAnswer>(*cold.answers.at(6)).object.live());
}

TEST_CASE("a failed or damaged background read stops the shard, and all parked commands are answered") {
  for (const auto damage : {sim::vfs::Damage::unreadable_block, sim::vfs::Damage::flipped_bit}) {
    ColdShard cold(1);
    CHECK(cold.turn({cold.put(0, "a"), Survey{}}).empty());
    sim::vfs::damage_file(cold.mount.files(), "segment-0000000001", 500, damage);
    cold.finish_reads();
    CHECK(cold.turn() == std::vector{1, 2});
    CHECK(cold.shard->poisoned());
    for (const auto& entry : cold.answers) CHECK_FALSE(entry.second);
  }
}

TEST_CASE("the error of a read-ahead fails no later command once the disk works again") {
  constexpr int keys = 200;
  ColdShard cold(keys);
  CHECK(cold.turn({Scan{.last = end_of_ring, .rows_max = 1, .bytes_max = 1'000'000}}).empty());
  cold.mount.troubles().plan({.mishap = sim::vfs::Mishap::read_error, .lasting = true});
  cold.finish_reads();
  REQUIRE(cold.mount.troubles().struck() > 1);  // more than the row that the scan waits for
  cold.mount.troubles().end();

  for (int key = 0; key < keys; ++key) REQUIRE(cold.shard->read(Get{{}, cold.key(key)}));
  CHECK_FALSE(cold.shard->poisoned());
}

TEST_CASE("a page of items waits once, as a request, and reads only what it needs") {
  constexpr std::size_t value_bytes = 10'000;
  ColdShard cold(0);
  std::vector<Command> puts;
  for (int i = 100; i < 400; ++i)
    puts.emplace_back(Put{.key = ring::Key::make_item("", "c", std::to_string(i)).value(),
                          .sibling = {.value = Bytes(value_bytes, 'v')}});
  for (const auto& answer : cold.shard->run(puts)) REQUIRE(answer);
  cold.restart();
  RowFilter filter{.rows_expected = 20};
  std::size_t row_bytes_max = value_bytes + 100;
  SUBCASE("values") {}
  SUBCASE("some rows") {
    filter.needs = [](Token, const RowSummary& row) { return row.only_dot()->n % 5 == 0; };
  }
  SUBCASE("names") {
    filter.names_only = true;
    row_bytes_max = 512;
  }
  AwaitedReads awaited;
  cold.engine->defer_reads(&awaited);
  std::size_t rows = 0;
  const auto scan = [&] {
    return cold.engine->scan_items({.collection = ring::collection_prefix("", "c"), .reverse = true}, filter,
                                   [&](Token, BytesView, BytesView row) {
                                     return !row.empty() && ++rows == 20 ? Engine::Visit::stop : Engine::Visit::go_on;
                                   });
  };
  CHECK(is_deferred(scan()));
  for (const auto& reads : cold.started) CHECK_FALSE(reads->is_bulk());
  cold.finish_reads();
  CHECK(scan());
  CHECK(rows == 20);
  CHECK(cold.mount.bytes_read <= 20 * row_bytes_max);
  cold.engine->defer_reads(nullptr);
}

TEST_CASE("a scan reads each byte about once, in few batches") {
  for (const std::size_t value_bytes : {1000, 100'000}) {
    const int keys = static_cast<int>(4'000'000 / value_bytes);
    ColdShard cold(keys, value_bytes);
    Scan scan{.last = end_of_ring, .rows_max = 1000, .bytes_max = 250'000};
    std::size_t rows = 0;
    do {
      const auto page = cold.run<ScanAnswer>(scan);
      rows += page.rows.size();
      scan.after = page.complete_to;
    } while (!scan.after.bytes.empty());
    CHECK(rows == keys);
    CHECK(cold.mount.bytes_read < 4'500'000);
    CHECK(cold.waits < 10);
  }
}

TEST_CASE("a scan of many small ranges reads them together") {
  ColdShard cold(1000);
  Scan scan{.last = end_of_ring, .rows_max = 1000, .bytes_max = 1'000'000};
  for (int i = 0; i < 200; ++i) scan.ranges.push_back({cold.key(i).token, cold.key(i).token});
  std::ranges::sort(scan.ranges, {}, &format::ScanRange::first);
  CHECK(cold.run<ScanAnswer>(scan).rows.size() == 200);
  CHECK(cold.waits == 1);
}

TEST_CASE("trees, digests and the search for unseen rows read nothing after a restart, and a scrub reads all") {
  ColdShard cold(500);
  cold.run<PutAnswer>(Put{.key = cold.key(1), .sibling = {.value = "a sibling"}});
  cold.run<PutAnswer>(Put{.key = cold.key(2), .context = cold.loaded, .sibling = {.tombstone = true}});
  const std::uint64_t digest = causal::digest(cold.get(3));
  cold.restart();  // saves the index
  cold.run<PutAnswer>(cold.put(4, "replayed"));
  cold.mount.kill_process();
  cold.restart();

  const PartitionSurvey summarised = cold.build_tree();
  CHECK(cold.run<DigestAnswer>(GetDigest{{}, cold.key(3)}).digest == digest);
  CHECK(cold.mount.bytes_read == 0);
  CHECK(cold.run<ScanUnseenAnswer>(ScanUnseen{{}, {}, end_of_ring, summarised.seen, {}, 10, 10'000}).rows.empty());
  CHECK(cold.mount.bytes_read < 2000);  // the row with siblings
  cold.run<Done>(DropTree{});
  const PartitionSurvey scrubbed = cold.build_tree();
  CHECK(cold.mount.bytes_read / 100'000 == 5);
  CHECK(scrubbed.root == summarised.root);
  CHECK(summarised.live == 500);
  CHECK(summarised.tombstones == 1);
}

TEST_CASE("expiry and reaping read only their own rows, and those together") {
  ColdShard cold(2000);
  for (int i = 0; i < 20; ++i) {
    cold.run<PutAnswer>(Put{.key = cold.key(5000 + i), .sibling = {.value = "v", .expires = 5000}});
    cold.run<PutAnswer>(Put{.key = cold.key(6000 + i), .sibling = {.tombstone = true}});
  }
  cold.build_tree();
  CHECK(cold.run<FindExpiredAnswer>(FindExpired{{{{}, 6000}}, {}, 100}).rows.size() == 20);
  CHECK(cold.run<ReapAnswer>(Reap{}).reaped == 20);
  CHECK(cold.mount.bytes_read < 20'000);
  CHECK(cold.waits <= 2);
}

TEST_CASE("dropping a partition reads the keys of its items in the background") {
  ColdShard cold(0);
  for (int i = 0; i < 50; ++i) cold.run<PutAnswer>(Put{.key = *ring::Key::make_item("", "c", std::to_string(i))});
  CHECK_FALSE(cold.run<DropPartitionAnswer>(DropPartition{{}, {}, end_of_ring, 100}).more);
  CHECK(cold.engine->index_usage().rows == 0);
  CHECK(cold.waits == 1);
}

TEST_CASE("a resync reads only the rows that the other replica has replaced, in the background") {
  ColdShard cold(200);
  Inventory inventory{.last = {.bytes = {}, .token = end_of_ring}, .seen = cold.build_tree().seen};
  const ActorId actor = inventory.seen.actors().front().first;
  for (std::uint64_t n = 1; n <= 197; ++n) inventory.held.add({actor, n});
  cold.run<Done>(MergePage{.inventories = {inventory}});
  CHECK(cold.mount.bytes_read < 4000);
  CHECK(cold.build_tree().live == 197);
}

TEST_CASE("a salvaged partition recovers without reading its rows again") {
  ColdShard cold(200);
  const PartitionSurvey before = cold.build_tree();
  const Engine::StateRow emptied{{}, encode_kept({}, {})};
  REQUIRE(cold.engine->begin());
  REQUIRE(cold.engine->save_states({&emptied, 1}));
  REQUIRE(cold.engine->commit());
  cold.restart();
  CHECK(cold.run<RecoverAnswer>(Recover{{}, {}, end_of_ring}).kept == 200);
  CHECK(cold.mount.bytes_read == 0);
  CHECK(cold.build_tree().seen == before.seen);
}

TEST_CASE("a write reads a large value only if that stays") {
  constexpr std::size_t large = 100'000;
  ColdShard cold(5, large);
  const auto merge = [&](int key, causal::VersionVector context, std::uint64_t n) {
    const causal::Dot dot{ActorId{7}, n};
    context.advance(dot);
    cold.run<MergeAnswer>(
        Merge{{}, cold.key(key), causal::encode(causal::Object{{{.dot = dot, .value = "m"}}, context})});
  };
  CHECK(cold.run<GetAnswer>(Get{.key = cold.key(0), .outline = true}).is_outline);
  cold.run<PutAnswer>(cold.put(0, "p"));
  merge(1, cold.loaded, 1);
  CHECK(cold.mount.bytes_read < 2000);
  CHECK(cold.get(0).siblings.at(0).value == "p");
  CHECK(cold.get(1).siblings.size() == 1);

  cold.run<PutAnswer>(Put{.key = cold.key(2), .sibling = {.value = "p"}});
  merge(3, {}, 2);
  Put late = cold.put(4, "p");
  late.repeat = true;
  CHECK(cold.run<PutAnswer>(late).object.size() > large);
  for (const int key : {2, 3, 4})
    CHECK(std::ranges::count(cold.get(key).siblings, Bytes(large, 'v'), &causal::Sibling::value) == 1);
}

TEST_CASE("compaction reads in the background, and keeps up") {
  ColdShard cold(50);
  for (int i = 0; i < 2000; ++i) {
    cold.loaded = cold.run<PutAnswer>(cold.put(i % 40, Bytes(1000, 'w'))).context;
    const std::uint64_t before = cold.mount.bytes_read;
    REQUIRE(cold.engine->maintain(Engine::Pace::busy));
    REQUIRE(cold.mount.bytes_read == before);
  }
  CHECK(cold.engine->stats().file_bytes < 400'000);
  CHECK(cold.get(45).siblings.at(0).value == Bytes(1000, 'v'));
}

}  // namespace
}  // namespace starling::storage
