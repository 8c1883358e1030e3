#include <doctest/doctest.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "base/random.hpp"
#include "format/reserved_bucket.hpp"
#include "sim/vfs/damage.hpp"
#include "sim/vfs/log_files.hpp"
#include "storage/bucket_index.hpp"
#include "storage/log/disk_files.hpp"
#include "storage/log/log_engine.hpp"
#include "storage/log/salvage_log.hpp"
#include "storage/records.hpp"
#include "support/temp_directory.hpp"

/// What the log engine makes of the files that it finds.
namespace starling::test {
namespace {

using namespace sim::vfs;
using storage::Engine;
using storage::LogEngine;

/// A log in small segments. Keys are numbers, and come in the order of their tokens.
class Logged {
 public:
  explicit Logged(const storage::LogEngineOptions& options = {.segment_bytes = 4096, .cache_bytes = 0, .seed = 1})
      : options_(options) {
    REQUIRE(open());
  }
  ~Logged() { engine_.reset(); }

  Result<> open() {
    auto opened = LogEngine::open(std::make_unique<LogFiles>(mount), options_);
    if (!opened) return std::unexpected(std::move(opened.error()));
    engine_ = *std::move(opened);
    return {};
  }
  Result<storage::Salvage> salvage() {
    LogFiles directory(mount);
    return storage::log::salvage_log(directory, options_);
  }
  /// In good order: the index is saved.
  void close() { engine_.reset(); }
  void kill() {
    mount.kill_process();
    engine_.reset();
  }

  void write(std::uint64_t from, std::uint64_t to, std::size_t bytes = 500) {
    for (std::uint64_t number = from; number < to; ++number) {
      REQUIRE(engine_->begin());
      Bytes row;
      const bool there = engine_->get(key(number), row).value();
      REQUIRE((there ? engine_->update(key(number), value(number, bytes))
                     : engine_->insert(key(number), value(number, bytes))));
      REQUIRE(engine_->commit());
    }
  }
  std::uint64_t whole_rows(std::uint64_t numbers, std::size_t bytes = 500) {
    std::uint64_t whole = 0;
    for (std::uint64_t number = 0; number < numbers; ++number) {
      Bytes row;
      const auto found = engine_->get(key(number), row);
      whole += found && *found && row == value(number, bytes) ? 1 : 0;
    }
    return whole;
  }
  std::vector<std::string> files(const std::string& kind) {
    std::vector<std::string> names;
    for (const auto& [name, id] : mount.files().names())
      if (name.starts_with(kind)) names.push_back(name);
    return names;
  }
  void flip(const std::string& name, std::uint64_t byte) {
    mount.files().file(mount.files().find(name).value()).flip_bit(8 * byte);
  }
  Engine& engine() { return *engine_; }

  Mount mount;

 private:
  static ring::Key key(std::uint64_t number) { return {.bytes = std::to_string(number), .token = Token{number}}; }
  static Bytes value(std::uint64_t number, std::size_t bytes) {
    return Bytes(bytes, static_cast<char>('a' + number % 26));
  }

  storage::LogEngineOptions options_;
  std::unique_ptr<LogEngine> engine_;
};

const ring::Key voted_key = *ring::Key::make_atomic("", "key");

void vote(Logged& log, const Bytes& row) {
  REQUIRE(log.engine().begin());
  REQUIRE(log.engine().insert(voted_key, row));
  REQUIRE(log.engine().commit());
}

TEST_CASE("damage to any block after a power cut never removes a vote unnoticed") {
  for (const std::size_t vote_bytes : {4U, 6000U, 40'000U})
    for (const std::uint64_t later_rows : {0U, 1U, 7U, 8U, 9U})
      for (std::uint64_t at = 4096; at < 4096 + vote_bytes + 16'384; at += 4096)
        for (const Damage damage : {Damage::zeroed_block, Damage::junk_block, Damage::flipped_bit}) {
          INFO(vote_bytes << " bytes, " << later_rows << " later rows, damage at " << at);
          Logged log({.segment_bytes = 262'144});
          log.write(0, 8);
          vote(log, Bytes(vote_bytes, 'v'));
          log.write(8, 8 + later_rows);
          log.mount.lose_power(Fate::nothing_survives());
          log.kill();
          const std::string segment = log.files("segment-").back();
          if (at + 600 >= log.mount.files().file(log.mount.files().find(segment).value()).bytes().size()) continue;
          damage_file(log.mount.files(), segment, at + 600, damage);
          if (!log.open()) {  // the damage is reported
            REQUIRE((log.salvage() && log.open()));
            continue;
          }
          Bytes row;
          if (log.engine().get(voted_key, row).value()) continue;
          CHECK(vote_bytes > 32'768);
          const auto uncertain = log.engine().last_write().uncertain;
          CHECK(std::ranges::any_of(uncertain, [](const auto& range) { return range.contains(voted_key.token); }));
        }
}

TEST_CASE("a damaged last vote is restored from its copy, for good") {
  Logged log({.segment_bytes = 65'536});
  vote(log, "the vote");
  log.kill();
  const std::string segment = log.files("segment-").back();
  log.flip(segment, log.mount.files().file(log.mount.files().find(segment).value()).bytes().find("the vote"));
  for (const bool is_first_start : {true, false}) {
    REQUIRE(log.open());
    CHECK(log.engine().last_write().restored == is_first_start);
    CHECK(log.engine().last_write().uncertain.empty());
    Bytes row;
    CHECK((log.engine().get(voted_key, row).value() && row == "the vote"));
    log.mount.lose_power(Fate::nothing_survives());
    log.kill();
  }
}

TEST_CASE("a frame that turned bad is told from a torn end by any that came after it") {
  for (const std::uint64_t byte : {std::uint64_t{100}, std::uint64_t{800}}) {
    Logged log;
    log.write(0, 3);
    log.kill();
    log.flip(log.files("segment-").back(), byte);
    const auto opened = log.open();
    REQUIRE_FALSE(opened);
    CHECK(opened.error().code == ErrorCode::storage_failed);
  }
}

TEST_CASE("a truncation after a crash is no torn write, wherever it cuts the newest segment") {
  for (std::uint64_t size = 64; size < 2000; size += 32) {
    Logged log;
    log.write(0, 3);
    log.kill();
    log.mount.files().file(log.mount.files().find(log.files("segment-").back()).value()).truncate(size);
    CAPTURE(size);
    REQUIRE_FALSE(log.open());
    CHECK(log.salvage());
    CHECK(log.open());
  }
}

TEST_CASE("damage in any segment but the newest is found by a start that reads it") {
  Logged log;
  log.write(0, 40);
  log.kill();
  REQUIRE(log.files("segment-").size() > 3);
  log.flip(log.files("segment-")[1], 3000);
  CHECK_FALSE(log.open());
}

TEST_CASE("of a damaged log everything is saved but the frame that was hit, wherever that is") {
  Random random(1);
  int damaged = 0;
  for (int round = 0; round < 100; ++round) {
    Logged log;
    log.write(0, 40);
    log.kill();
    const auto segments = log.files("segment-");
    const std::string& name = segments[random.below(segments.size())];
    log.flip(name, random.below(log.mount.files().file(log.mount.files().find(name).value()).bytes().size()));
    if (log.open()) continue;
    ++damaged;
    const auto saved = log.salvage();
    REQUIRE(saved);
    CHECK(saved->rows >= 39);
    CHECK(saved->lost.size() == 1);
    REQUIRE(log.open());
    CHECK(log.whole_rows(40) == saved->rows);
  }
  CHECK(damaged > 50);
}

TEST_CASE("a bucket is listed whole after a salvage") {
  Logged log;
  log.write(0, 40);
  const auto key = [](int number) { return ring::Key::make("bucket", std::to_string(number)).value(); };
  REQUIRE(log.engine().begin());
  for (int number = 0; number < 20; ++number) REQUIRE(log.engine().insert(key(number), "row"));
  REQUIRE(log.engine().commit());
  log.kill();
  log.flip(log.files("segment-").front(), 800);
  REQUIRE_FALSE(log.open());
  REQUIRE(log.salvage());
  REQUIRE(log.open());
  int listed = 0;
  const auto count = [&](Token, BytesView, BytesView) {
    ++listed;
    return Engine::Visit::go_on;
  };
  const Bytes prefix(ring::key_space_of(key(0).bytes));
  REQUIRE(log.engine().scan_beginning({.prefix = prefix}, {}, Token{UINT64_MAX}, count));
  CHECK(listed == 20);
}

TEST_CASE("a lost newest segment is noticed through the saved index, and through the manifest") {
  for (const bool clean_stop : {false, true}) {
    Logged log;
    log.write(0, 20);
    REQUIRE(log.engine().maintain(Engine::Pace::busy));
    clean_stop ? log.close() : log.kill();
    if (clean_stop) log.mount.files().remove("manifest");
    log.mount.files().remove(log.files("segment-").back());
    REQUIRE_FALSE(log.open());
    REQUIRE(log.salvage());
    REQUIRE(log.open());
    CHECK(log.whole_rows(10) == 10);
  }
}

TEST_CASE("a damaged manifest needs a salvage after a crash, and none after a clean stop") {
  for (const bool clean_stop : {false, true}) {
    Logged log;
    log.write(0, 20);
    REQUIRE(log.engine().begin());
    REQUIRE(log.engine().save_record(storage::clean_stop_record, clean_stop ? "yes" : ""));
    REQUIRE(log.engine().commit());
    REQUIRE(log.engine().maintain(Engine::Pace::idle));
    log.kill();
    log.flip("manifest", 1);
    REQUIRE(log.open().has_value() == clean_stop);
    if (clean_stop) continue;
    REQUIRE(log.salvage());
    REQUIRE(log.open());
    CHECK(log.whole_rows(20) == 20);
  }
}

TEST_CASE("records survive the loss of their segment") {
  Logged log;
  REQUIRE(log.engine().begin());
  REQUIRE(log.engine().save_record("identity", "seven"));
  REQUIRE(log.engine().commit());
  REQUIRE(log.engine().maintain(Engine::Pace::busy));
  log.write(0, 40);
  log.kill();
  log.mount.files().remove(log.files("segment-").front());
  REQUIRE_FALSE(log.open());
  REQUIRE(log.salvage());
  REQUIRE(log.open());
  CHECK(log.engine().load_records().value().front() == Engine::Record("identity", "seven"));
}

TEST_CASE("a salvage needs no more disk space than the reserve") {
  Logged log({.segment_bytes = 4096, .cache_bytes = 0, .reserve_bytes = 16384, .seed = 1});
  log.write(0, 400);
  log.kill();
  log.flip(log.files("segment-")[1], 200);
  log.mount.capacity = log.mount.files().bytes();
  REQUIRE(log.salvage());
  REQUIRE(log.open());
  CHECK(log.whole_rows(400) == 399);
}

TEST_CASE("a salvage resumes after a power failure at any call") {
  Logged log;
  log.write(0, 12, 400);
  log.write(0, 20);
  log.kill();
  log.flip(log.files("segment-")[3], 200);
  std::vector<FileSystem> moments;
  log.mount.on_call = [&] { moments.push_back(log.mount.files()); };
  REQUIRE(log.salvage());
  log.mount.on_call = nullptr;
  Random random(1);
  for (FileSystem& files : moments) {
    files.lose_power(Fate::drawn(random.fork()));
    log.mount.replace(std::move(files));
    if (!log.open()) {
      REQUIRE(log.salvage());
      REQUIRE(log.open());
    }
    CHECK(log.whole_rows(20) == 19);
    CHECK(log.engine().load_records().value().front().first == storage::lost_ranges_record);
    log.kill();
  }
}

TEST_CASE("what is not damaged is not salvaged") {
  Logged log;
  log.write(0, 40);
  log.kill();
  CHECK_FALSE(log.salvage());
}

TEST_CASE("after a clean stop a start reads no segment, and finds all that is there") {
  Logged log;
  log.write(0, 40);
  log.close();
  REQUIRE(log.files("index-").size() == 1);
  log.flip(log.files("segment-")[1], 3000);
  REQUIRE(log.open());
  CHECK(log.whole_rows(40) == 39);
  CHECK_FALSE(log.engine().check());
}

TEST_CASE("what was written after the index was saved is there after a crash") {
  Logged log;
  log.write(0, 40);
  log.close();
  REQUIRE(log.open());
  log.write(20, 60);
  log.kill();
  REQUIRE_FALSE(log.files("index-").empty());
  REQUIRE(log.open());
  CHECK(log.whole_rows(60) == 60);
  CHECK(log.engine().check());
}

TEST_CASE("among chunks the index is saved eight times as seldom, and a start after a crash finds them all") {
  Logged log({.segment_bytes = ring::chunk_bytes});
  const auto key = [](int number) {
    return ring::Key::make(ring::reserved_bucket, "c" + std::to_string(number)).value();
  };
  const auto chunk = [](int number) { return Bytes(ring::chunk_bytes, static_cast<char>(number)); };
  for (int number = 1; number <= 40; ++number) {
    REQUIRE(log.engine().begin());
    REQUIRE(log.engine().insert(key(number), chunk(number)));
    REQUIRE(log.engine().commit());
    REQUIRE(log.engine().maintain(Engine::Pace::busy));
    CHECK(log.files("index-").empty() == (number < 32));
  }
  log.kill();
  REQUIRE(log.open());
  for (int number = 1; number <= 40; ++number) {
    Bytes row;
    CHECK(log.engine().get(key(number), row).value());
    CHECK((row == chunk(number)));
  }
}

TEST_CASE("while writes go on the index is saved at their pace, and in a pause at once") {
  constexpr std::uint64_t keys = 40'000;
  Logged log({.segment_bytes = 256 * 1024});
  const auto rounds = [&](Engine::Pace pace, int count) {
    for (int round = 0; round < count; ++round) REQUIRE(log.engine().maintain(pace));
  };
  log.write(0, keys, 100);
  rounds(Engine::Pace::busy, 100);
  REQUIRE(log.files("index-").size() == 1);
  CHECK(log.engine().has_chores());

  SUBCASE("writes") {
    log.write(keys, keys + keys / 5, 100);
    rounds(Engine::Pace::busy, 10);
  }
  SUBCASE("a pause") { rounds(Engine::Pace::idle, 10); }
  CHECK_FALSE(log.engine().has_chores());
  log.kill();
  REQUIRE(log.open());
  CHECK(log.whole_rows(keys, 100) == keys);
}

TEST_CASE("items that change while the index is saved are listed after a crash, and after a salvage") {
  Logged log({.segment_bytes = 256 * 1024});
  std::set<Bytes> model;
  const auto toggle = [&](int stride) {
    REQUIRE(log.engine().begin());
    for (int i = 0; i < 25'000; i += stride) {
      const ring::Key key = ring::Key::make_item("", "c", std::to_string(i)).value();
      const bool is_new = model.erase(key.bytes) == 0 && model.insert(key.bytes).second;
      REQUIRE((is_new ? log.engine().insert(key, Bytes(200, '\0')) : log.engine().erase(key)));
    }
    REQUIRE(log.engine().commit());
  };
  const auto check_listing = [&] {
    REQUIRE(log.open());
    std::vector<Bytes> keys;
    REQUIRE(log.engine().scan_items({ring::collection_prefix("", "c")}, {}, [&](Token, BytesView key, BytesView) {
      keys.emplace_back(key);
      return Engine::Visit::go_on;
    }));
    CHECK(std::ranges::equal(keys, model));
  };
  log.write(0, 1);
  toggle(1);
  for (int step = 1; step <= 10; ++step) {
    REQUIRE(log.engine().maintain(Engine::Pace::idle));
    toggle(50 * step);
  }
  REQUIRE(log.files("index-").size() == 1);
  REQUIRE_FALSE(log.engine().has_chores());
  log.kill();
  check_listing();
  log.close();
  log.flip(log.files("segment-").front(), 300);
  REQUIRE(log.salvage());
  check_listing();
}

TEST_CASE("a clean stop while the index is being saved leaves one that has the last writes too") {
  Logged log;
  log.write(0, 40);
  REQUIRE(log.engine().maintain(Engine::Pace::busy));
  REQUIRE(log.engine().has_chores());
  log.write(40, 80);
  log.close();
  const auto segments = log.files("segment-");
  log.flip(segments[segments.size() - 2], 1000);  // a start that read it would fail
  CHECK(log.open());
}

TEST_CASE("no step of saving an index syncs or frees much of a file, and a crash at any of them loses nothing") {
  constexpr std::uint64_t keys = 200'000;
  constexpr std::uint64_t much = 1536 * 1024;
  Logged log({.segment_bytes = 1024 * 1024});
  log.write(0, keys, 10);
  log.close();
  REQUIRE(log.open());
  const std::string older = log.files("index-").front();
  const auto size_of = [&](const std::string& name) {
    const auto id = log.mount.files().find(name);
    return id ? log.mount.files().file(*id).bytes().size() : 0;
  };
  REQUIRE(size_of(older) > 2 * much);
  log.write(0, keys, 10);
  REQUIRE(log.engine().maintain(Engine::Pace::busy));
  const std::string newer = log.files("index-").back();
  REQUIRE(newer != older);

  bool crashes = false;
  SUBCASE("to its end") {}
  SUBCASE("until the older one is cut") { crashes = true; }
  for (const std::uint64_t whole = size_of(older); log.engine().has_chores() && !(crashes && size_of(older) < whole);) {
    const std::uint64_t before = size_of(older);
    REQUIRE(log.engine().maintain(Engine::Pace::idle));
    CHECK(before - size_of(older) < much);
    File left = log.mount.files().file(log.mount.files().find(newer).value());
    Fate fate = Fate::nothing_survives();
    left.lose_power(fate);
    CHECK(size_of(newer) - left.bytes().size() < much);
  }
  CHECK(log.files("index-").size() == (crashes ? 2 : 1));
  log.kill();
  log.flip(log.files("segment-").front(), 1000);  // a start that read it would fail
  REQUIRE(log.open());
  CHECK(log.whole_rows(keys, 10) >= keys - 1);
}

TEST_CASE("on a full disk an index that is half saved gives its room back") {
  Logged log({.segment_bytes = 256 * 1024, .reserve_bytes = 32'768});
  log.write(0, 40'000, 100);
  REQUIRE(log.engine().maintain(Engine::Pace::busy));
  REQUIRE(log.files("index-").size() == 1);
  log.mount.capacity = log.mount.files().bytes();
  REQUIRE(log.engine().begin());
  REQUIRE(log.engine().save_record("name", Bytes(50'000, 'x')));
  REQUIRE_FALSE(log.engine().commit());
  log.engine().rollback();
  REQUIRE(log.engine().maintain(Engine::Pace::busy));
  CHECK(log.files("index-").empty());
  CHECK(log.engine().look_for_room());
}

TEST_CASE("a saved index that is damaged is not used") {
  for (const std::uint64_t byte : {std::uint64_t{3}, std::uint64_t{40}, std::uint64_t{300}, std::uint64_t{700}}) {
    Logged log;
    log.write(0, 40);
    log.close();
    log.flip(log.files("index-").front(), byte);
    REQUIRE(log.open());
    CHECK(log.whole_rows(40) == 40);
  }
}

TEST_CASE("a segment that is missing is told") {
  for (const bool is_saved : {false, true}) {
    Logged log;
    log.write(0, 40);
    for (int i = 0; i < 20; ++i) {  // Until some segments are gone: one knows then which is the oldest.
      log.write(0, 40);
      REQUIRE(log.engine().maintain(Engine::Pace::idle));
    }
    if (is_saved)
      log.close();
    else
      log.kill();
    const auto segments = log.files("segment-");
    REQUIRE(segments.front() != "segment-0000000001");
    log.mount.files().remove(segments.front());
    const auto opened = log.open();
    REQUIRE_FALSE(opened);
    CHECK(opened.error().message.find("missing") != std::string::npos);
  }
}

TEST_CASE("a log that is written over and over stays short, and what was erased stays away") {
  Logged log;
  log.write(0, 20);
  REQUIRE(log.engine().begin());
  REQUIRE(log.engine().erase_range(Token{10}, Token{19}));
  REQUIRE(log.engine().commit());
  for (int round = 0; round < 100; ++round) {
    log.write(0, 10);
    REQUIRE(log.engine().maintain(Engine::Pace::busy));
    if (round % 10 == 0) log.kill();
    if (round % 10 == 0) REQUIRE(log.open());
  }
  CHECK(log.whole_rows(20) == 10);
  CHECK(log.engine().stats().file_bytes < 10 * 4096);
  CHECK(log.files("segment-").size() < 10);
}

TEST_CASE("the cleaner's work is spread evenly over the writes, not done a segment at a time") {
  constexpr std::uint64_t keys = 2000;
  Logged log({.segment_bytes = 128 * 1024});
  log.write(0, keys);
  Random random(1);
  int left_alone = 0;
  int left_alone_max = 0;
  for (int round = 0; round < 10'000; ++round) {
    const std::uint64_t key = random.below(keys);
    log.write(key, key + 1);
    const std::uint64_t before = log.engine().stats().file_bytes;
    REQUIRE(log.engine().maintain(Engine::Pace::busy));
    const bool is_steady = round > 5000;
    left_alone = is_steady && log.engine().stats().file_bytes == before ? left_alone + 1 : 0;
    left_alone_max = std::max(left_alone_max, left_alone);
  }
  CHECK(left_alone_max < 40);  // of the 220 writes that fill a segment
}

TEST_CASE("the room that is held for a full disk is there after a loss of power") {
  Mount mount;
  const auto open = [&] {
    return LogEngine::open(std::make_unique<LogFiles>(mount),
                           {.segment_bytes = 4096, .reserve_bytes = 32'768, .seed = 1});
  };
  {
    const auto engine = open();
    REQUIRE(engine);
    mount.lose_power(Fate::nothing_survives());
  }
  mount.capacity = mount.files().bytes();
  const auto engine = open();
  REQUIRE(engine);
  REQUIRE((*engine)->begin_on_reserve());
  REQUIRE((*engine)->save_record("name", Bytes(1000, 'x')));
  CHECK((*engine)->commit());
}

TEST_CASE("files of segments that are gone are written anew, and what is left in them counts for nothing") {
  Logged log;
  log.write(0, 20);
  std::set<std::string> free;
  for (int round = 0; round < 100; ++round) {
    log.write(0, 20);
    REQUIRE(log.engine().maintain(Engine::Pace::idle));
    for (const std::string& name : log.files("free-")) free.insert(name);
    CHECK(log.files("free-").size() <= 2);
    if (round % 5 == 0) log.kill();
    if (round % 5 == 0) REQUIRE(log.open());
    REQUIRE(log.whole_rows(20) == 20);
  }
  CHECK(free.size() > 20);
}

TEST_CASE("large rows and small ones of the same commits are read as they were written") {
  Mount mount;
  const auto open = [&] {
    return LogEngine::open(std::make_unique<LogFiles>(mount),
                           {.segment_bytes = 1 << 20, .cache_bytes = 4 << 20, .seed = 1});
  };
  const auto key = [](std::uint64_t n) { return ring::Key{.bytes = std::to_string(n), .token = Token{n}}; };
  const auto row = [](std::uint64_t n) { return Bytes(n % 3 == 1 ? 100'000 + n : 10 * n, static_cast<char>('a' + n)); };
  const auto all_are_there = [&](Engine& engine, std::uint64_t count) {
    Bytes found;
    for (std::uint64_t n = 0; n < count; ++n)
      if (const auto got = engine.get(key(n), found); !got || !*got || found != row(n)) return false;
    return true;
  };
  constexpr std::uint64_t rows_at_once = 12;  // several large ones, so that some commits end behind their segment
  constexpr std::uint64_t rows = 10 * rows_at_once;
  auto engine = open();
  REQUIRE(engine);
  for (std::uint64_t n = 0; n < rows; ++n) {
    if (n % rows_at_once == 0) REQUIRE((*engine)->begin());
    REQUIRE((*engine)->insert(key(n), row(n)));
    if (n % rows_at_once == rows_at_once - 1) REQUIRE((*engine)->commit());
    if (n % rows_at_once == rows_at_once - 1) REQUIRE(all_are_there(**engine, n + 1));
  }
  engine->reset();
  engine = open();
  REQUIRE(engine);
  for (int often = 0; often < 100; ++often) REQUIRE(all_are_there(**engine, rows));
}

TEST_CASE("the small rows of a large commit are read from memory, on both sides of a large row") {
  Logged log({.segment_bytes = 1 << 20, .cache_bytes = 4 << 20, .seed = 1});
  Engine& engine = log.engine();
  constexpr std::uint64_t rows = 600;
  constexpr std::uint64_t large = 200;
  const auto key = [](std::uint64_t n) { return ring::Key{.bytes = std::to_string(n), .token = Token{n}}; };
  const auto row = [](std::uint64_t n) { return Bytes(n == large ? 100'000 : 500, static_cast<char>(n)); };
  REQUIRE(engine.begin());
  for (std::uint64_t n = 0; n < rows; ++n) REQUIRE(engine.insert(key(n), row(n)));
  REQUIRE(engine.commit());
  for (std::uint64_t n = 0; n < rows; ++n) {
    bool asked_the_file = false;
    log.mount.on_call = [&] { asked_the_file = true; };
    Bytes found;
    CHECK(engine.get(key(n), found).value());
    log.mount.on_call = {};
    CHECK((found == row(n)));
    CHECK(asked_the_file == (n == large));
  }
}

TEST_CASE("of a commit that is larger than its segment, memory has as much as fits") {
  Logged log({.segment_bytes = 1 << 20, .cache_bytes = 4 << 20, .seed = 1});
  REQUIRE(log.engine().begin());
  for (std::uint64_t n = 0; n < 4000; ++n)
    REQUIRE(log.engine().insert({.bytes = std::to_string(n), .token = Token{n}}, Bytes(500, char('a' + n % 26))));
  REQUIRE(log.engine().commit());
  std::uint64_t calls = 0;
  log.mount.on_call = [&] { ++calls; };
  CHECK(log.whole_rows(1500) == 1500);
  log.mount.on_call = {};
  CHECK(calls == 0);
  CHECK(log.whole_rows(4000) == 4000);
}

TEST_CASE("small commits between large ones do not make the file grow") {
  Logged log({.segment_bytes = 16 << 20, .seed = 1});
  const auto file_bytes = [&] {
    return log.mount.files().file(log.mount.files().find(log.files("segment-").back()).value()).bytes().size();
  };
  log.write(0, 1);
  for (int round = 0; round < 5; ++round) {
    log.write(0, 1, 300'000);
    const auto before = file_bytes();
    log.write(1, 10);
    CHECK(file_bytes() == before);
  }
}

TEST_CASE("a log holds no more segments open than it may, and all of them where it may") {
  const TempDirectory place;
  const auto descriptors = [] { return std::ranges::distance(std::filesystem::directory_iterator("/proc/self/fd")); };
  constexpr std::uint64_t segments = 300;
  for (const std::size_t most : {8, 1000}) {
    auto files = storage::log::open_disk_files(place.path() / std::to_string(most)).value();
    const auto before = descriptors();
    const auto open_segments = [&] { return static_cast<std::size_t>(descriptors() - before); };
    const auto engine =
        LogEngine::open(std::move(files), {.segment_bytes = 4096, .cache_bytes = 0, .open_files_max = most}).value();
    Bytes row(4096, 'r');
    for (std::uint64_t number = 0; number < segments; ++number) {
      REQUIRE(engine->begin());
      REQUIRE(engine->insert({.bytes = "key", .token = Token{number}}, row));
      REQUIRE(engine->commit());
      REQUIRE(open_segments() <= most);
    }
    for (std::uint64_t number = 0; number < segments; ++number) {
      REQUIRE(engine->get({.bytes = "key", .token = Token{number}}, row).value());
      REQUIRE(open_segments() <= most);
    }
    if (most > segments) CHECK(open_segments() == segments);
  }
}

TEST_CASE("a slow disk gets no more zeros ahead of the log than it writes quickly") {
  const auto largest_step = [](std::uint64_t quick_bytes, std::size_t value_bytes) {
    Logged log({.segment_bytes = 16U << 20, .cache_bytes = 0, .seed = 1});
    log.mount.quick_bytes = quick_bytes;
    std::uint64_t largest = 0;
    for (std::uint64_t number = 0; number < 200; ++number) {
      const std::uint64_t before = log.mount.files().bytes();
      log.write(number, number + 1, value_bytes);
      largest = std::max(largest, log.mount.files().bytes() - before);
    }
    return largest;
  };
  CHECK(largest_step(UINT64_MAX, 1000) > 250'000);
  CHECK(largest_step(20'000, 1000) < 22'000);
  CHECK(largest_step(20'000, 10'000) < 11'000);
}

TEST_CASE("a log has chores until the room of what was replaced is free, and none after that") {
  Logged log;
  log.write(0, 100, 3000);
  REQUIRE(log.engine().maintain(Engine::Pace::busy));
  log.write(0, 100, 10);
  int steps = 0;
  do REQUIRE(log.engine().maintain(Engine::Pace::idle));
  while (log.engine().has_chores() && ++steps < 1000);
  CHECK(steps > 10);
  CHECK(steps < 1000);
  CHECK(log.engine().stats().file_bytes < 20'000);
  CHECK(log.whole_rows(100, 10) == 100);
}

}  // namespace
}  // namespace starling::test
