#include <doctest/doctest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sim/vfs/log_files.hpp"
#include "sim/vfs/mount.hpp"
#include "storage/conversion/copy_engine.hpp"
#include "storage/log/log_engine.hpp"
#include "storage/memory/memory_engine.hpp"
#include "storage/sqlite/sqlite_engine.hpp"

/// A copy in the other engine's files, whatever happens meanwhile.
namespace starling::test::conversion {
namespace {

using namespace storage;
using sim::vfs::Fate;
using sim::vfs::Mount;
using Opened = Result<std::unique_ptr<Engine>>;

Opened open_in_sqlite(Mount& mount) {
  return SqliteEngine::open(
      {.directory = "/", .cache_bytes = 64U << 10, .checkpoints_beside = false, .vfs = mount.name()});
}
Opened open_in_log(Mount& mount) {
  return LogEngine::open(std::make_unique<sim::vfs::LogFiles>(mount), {.segment_bytes = 64U << 10, .seed = 1});
}

constexpr NodeId lowest{1}, highest{~std::uint64_t{0}};

/// More rows than one commit of a copy takes, two of them with one token, and some of everything else.
void fill(Engine& engine, std::uint64_t rows) {
  REQUIRE(engine.begin());
  for (std::uint64_t i = 0; i < rows; ++i)
    REQUIRE(engine.insert({.bytes = std::to_string(i), .token = Token{i / 2 << 40}}, Bytes(20, static_cast<char>(i))));
  REQUIRE(engine.save_states(std::vector<Engine::StateRow>{{PartitionId{0}, "state"}, {PartitionId{300}, "other"}}));
  for (std::uint64_t i = 0; i < 30; ++i) {
    const Engine::Hint hint{
        i % 2 == 0 ? lowest : highest, {.bytes = std::to_string(i), .token = Token{i}}, PartitionId{7}};
    REQUIRE((i % 3 == 0 ? engine.save_payload(hint, "payload").has_value() : engine.save_hint(hint).has_value()));
  }
  REQUIRE(engine.save_record("identity", "somebody"));
  REQUIRE(engine.commit());
}

std::vector<std::pair<Bytes, Bytes>> rows_of(Engine& engine) {
  std::vector<std::pair<Bytes, Bytes>> rows;
  REQUIRE(engine.scan({}, Token{~std::uint64_t{0}}, [&](Token, BytesView key, BytesView row) {
    rows.emplace_back(key, row);
    return Engine::Visit::go_on;
  }));
  return rows;
}

void check_copy(Engine& from, Engine& to) {
  CHECK(rows_of(from) == rows_of(to));
  CHECK(from.load_states()->rows == to.load_states()->rows);
  CHECK(from.count_hints().value() == to.count_hints().value());
  CHECK(from.load_records().value() == to.load_records().value());
}

TEST_CASE("a copy has a name index") {
  Mount one, other, third;
  const Opened engines[] = {open_in_log(one), open_in_sqlite(other), open_in_log(third)};
  Engine& first = *engines[0].value();
  fill(first, 3);
  REQUIRE(first.begin());
  for (const char* name : {"b", "c", "a"}) REQUIRE(first.insert(ring::Key::make_item("", "c", name).value(), name));
  REQUIRE(first.commit());
  for (const int to : {1, 2}) {
    REQUIRE(copy_engine(*engines[to - 1].value(), *engines[to].value(), {}));
    Bytes rows;
    REQUIRE(
        engines[to].value()->scan_items({ring::collection_prefix("", "c")}, {}, [&](Token, BytesView, BytesView row) {
          rows += row;
          return Engine::Visit::go_on;
        }));
    CHECK(rows == "abc");
  }
}

TEST_CASE("a copy has all that was copied, in either direction") {
  for (const auto& [open_from, open_to] :
       {std::pair{&open_in_sqlite, &open_in_log}, std::pair{&open_in_log, &open_in_sqlite}}) {
    Mount one, other;
    const auto from = open_from(one);
    const auto to = open_to(other);
    REQUIRE((from && to));
    fill(**from, 25'000);
    CHECK(can_be_copied_to(**from, **to).value());
    const auto copied = copy_engine(**from, **to, {});
    REQUIRE(copied);
    CHECK(copied->rows == 25'000);
    CHECK(copied->hints == 30);
    check_copy(**from, **to);
  }
}

TEST_CASE("a copy that the power cuts short goes on, and is no node's before it is whole") {
  for (const auto& open_to : {open_in_log, open_in_sqlite}) {
    MemoryEngine from;
    fill(from, 25'000);
    std::uint64_t calls = 0;
    {
      Mount disk;
      const auto to = open_to(disk);
      disk.on_call = [&] { ++calls; };
      REQUIRE(copy_engine(from, **to, {}));
    }
    REQUIRE(calls > 40);
    for (std::uint64_t cut = 1; cut < calls; cut += calls / 20) {
      CAPTURE(cut);
      Mount disk;
      std::uint64_t rows_again = 0;
      {
        auto to = open_to(disk);
        std::uint64_t left = cut;
        disk.on_call = [&] {
          if (left != 0 && --left == 0) disk.kill_process();
        };
        (void)copy_engine(from, **to, {});
        disk.on_call = {};
        disk.kill_process();
      }
      disk.lose_power(Fate::drawn(Random(cut)));
      const auto to = open_to(disk);
      REQUIRE_MESSAGE(to, to.error().message);
      const auto records = (*to)->load_records().value();
      CHECK((records == from.load_records().value() || records.size() < 2));
      REQUIRE(can_be_copied_to(from, **to).value());
      const auto copied = copy_engine(from, **to, [&](std::uint64_t rows) { rows_again = rows; });
      REQUIRE_MESSAGE(copied, copied.error().message);
      check_copy(from, **to);
      if (cut > calls * 9 / 10) CHECK(rows_again < 40'000);
    }
  }
}

TEST_CASE("a copy of what has been changed since is not gone on with") {
  MemoryEngine from, to;
  fill(from, 100);
  REQUIRE(to.begin());
  REQUIRE(to.save_record("identity", "another"));
  REQUIRE(to.commit());
  CHECK_FALSE(can_be_copied_to(from, to).value());
}

}  // namespace
}  // namespace starling::test::conversion
