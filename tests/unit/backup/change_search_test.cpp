#include "backup/core/change_search.hpp"

#include <doctest/doctest.h>

#include <set>

#include "storage/memory/memory_engine.hpp"
#include "storage/shard.hpp"

namespace starling::backup::test {
namespace {

constexpr Token highest_token{UINT64_MAX};

/// One replica of one partition, and the indexes of its backups.
struct SearchScene {
  storage::MemoryEngine engine;
  storage::Shard shard = storage::Shard::open(engine, Random(1)).value();
  std::vector<RowIndex> chain;
  std::size_t rows_read{};
  bool items{};  ///< the keys are of one collection, and indexes are read and written in small parts

  template <class Answer>
  Answer run(storage::Command command) {
    return std::get<Answer>(shard.run({&command, 1}).at(0).value());
  }
  void build_tree() {
    while (!run<storage::BuildTreeAnswer>(storage::BuildTree{{0}, {0}, highest_token}).built) continue;
  }
  void restart() { shard = storage::Shard::open(engine, Random(2)).value(); }
  void write(std::uint64_t number, bool tombstone = false) {
    const Bytes name = std::to_string(number);
    const ring::Key key = (items ? ring::Key::make_item("", "chat", name) : ring::Key::make("", name)).value();
    const auto context = run<storage::GetAnswer>(storage::Get{{0}, key}).object.context;
    run<storage::PutAnswer>(storage::Put{.key = key, .context = context, .sibling = {.tombstone = tombstone}});
  }
  Bytes summary() { return run<storage::ScanAnswer>(storage::Scan{.rows_max = 1, .summary = true}).summary; }

  std::vector<RowIndex::Row> scan(const format::ScanRanges& ranges) {
    std::vector<RowIndex::Row> rows;
    storage::Scan next{
        .last = highest_token, .rows_max = 5, .bytes_max = chain.size() % 2 == 0 ? 100U : 1000U, .ranges = ranges};
    do {
      const auto page = run<storage::ScanAnswer>(next);
      for (const auto& [key, object] : page.rows)
        rows.push_back({key.token.value, storage::share_of(key.token, object).sum});
      next.after = page.complete_to;
    } while (!next.after.bytes.empty());
    return rows;
  }

  RowIndex whole_index() const {
    RowIndex index;
    for (std::size_t depth = 0; depth < chain.size(); ++depth) index.inherit(chain[depth], depth);
    return index;
  }

  IndexCursor base() const {
    if (!items) return whole_index();
    return IndexCursor([whole = whole_index()](Token token) {
      format::ScanRange tokens = all_tokens;
      for (std::size_t i = 0; i < whole.rows.size(); i += 30) {
        const Token bound{whole.rows[i].token};
        if (bound < token) tokens.first = {bound.value + 1};
        if (bound >= token) tokens.last = std::min(tokens.last, bound);
      }
      return IndexCursor::Window{tokens, whole.slice(tokens)};
    });
  }

  /// Takes a backup, checks that the chain has exactly the live rows, and returns the number of rows saved.
  std::size_t back_up(std::vector<Bytes> summaries = {}) {
    summaries.push_back(summary());
    ChangeSearch search(base(), summaries);
    RowIndex saved;
    const auto append = [&](const RowIndex& part) {
      const std::uint64_t first = std::min(part.rows.empty() ? UINT64_MAX : part.rows.front().token,
                                           part.dropped.empty() ? UINT64_MAX : part.dropped.front());
      const RowIndex overlap = saved.slice({{first}, highest_token});
      CHECK(overlap.rows.size() + overlap.dropped.size() == 0);
      if (items) CHECK(part.rows.size() + part.dropped.size() < 100);
      saved.rows.insert(saved.rows.end(), part.rows.begin(), part.rows.end());
      saved.dropped.insert(saved.dropped.end(), part.dropped.begin(), part.dropped.end());
    };
    for (rows_read = 0; !search.batch().empty(); search.finish_batch()) {
      for (const RowIndex::Row& row : scan(format::decode_ranges(format::encode_ranges(search.batch())).value())) {
        search.add(row);
        ++rows_read;
        if (const auto part = items ? search.take_part(10) : std::nullopt) append(*part);
      }
    }
    append(search.take_index());
    chain.insert(chain.begin(), decode_index(index_record(saved).states.at(0)).value());
    auto live = scan({});
    std::erase_if(live, [](const RowIndex::Row& row) { return row.sum == 0; });
    CHECK(std::ranges::equal(whole_index().rows, live, {}, &RowIndex::Row::sum, &RowIndex::Row::sum));
    return chain.front().rows.size();
  }
};

TEST_CASE_FIXTURE(SearchScene, "an incremental backup reads the changed rows, and more only if they are forgotten") {
  const auto change = [this] {
    for (std::uint64_t i = 0; i < 400; ++i) write(i % 40);
  };
  for (std::uint64_t i = 0; i < 4000; ++i) write(i);
  build_tree();
  CHECK(back_up() == 4000);
  CHECK(back_up() == 0);
  CHECK(rows_read == 0);

  const Bytes stale = summary();
  change();
  CHECK(back_up({stale}) == 40);
  change();
  CHECK(back_up() == 40);
  CHECK(rows_read < 80);

  change();
  restart();
  build_tree();
  CHECK(back_up() == 40);
  CHECK(rows_read < 1000);

  change();
  CHECK(back_up({Bytes()}) == 40);
  CHECK(rows_read == 4000);
}

TEST_CASE_FIXTURE(SearchScene, "a chain follows writes, reaped deletes and restarts") {
  SUBCASE("of plain keys") {}
  SUBCASE("of a collection") { items = true; }
  Random random(7);
  for (int round = 0; round < 60; ++round) {
    for (auto left = random.below(random.chance(1, 4) ? 500 : 20); left > 0; --left)
      write(random.below(1000), random.chance(1, 3));
    if (random.chance(1, 6)) restart();
    if (random.chance(1, 2)) build_tree();
    if (random.chance(1, 2)) run<storage::ReapAnswer>(storage::Reap{});
    back_up();
  }
}

TEST_CASE("a key that shares its token with a deleted one is saved again") {
  ChangeSearch search(RowIndex{{{5, 10}, {5, 20}, {6, format::unknown_sum}, {7, 30}}, {}}, {});
  for (const RowIndex::Row row : {RowIndex::Row{5, 20}, {6, format::unknown_sum}, {7, 30}}) search.add(row);
  search.finish_batch();
  const RowIndex index = search.take_index();
  CHECK(index.rows.size() == 2);
  CHECK(std::set(index.dropped.begin(), index.dropped.end()) == std::set<std::uint64_t>{5, 6});
}

TEST_CASE("a damaged index and invalid ranges are refused") {
  const Bytes sound = index_record({{{5, 10}}, {6}, {{4, 100, 9}}}).states.at(0);
  CHECK(decode_index(sound).value().parts.at(0).end == 100);
  for (std::size_t at = 0; at < sound.size(); ++at) {
    Bytes damaged = sound;
    damaged[at] ^= 1;
    CHECK_FALSE(decode_index(damaged));
  }
  CHECK_FALSE(format::decode_ranges("short"));
  CHECK_FALSE(format::decode_ranges(format::encode_ranges({{{1}, {5}}, {{5}, {9}}})));
}

}  // namespace
}  // namespace starling::backup::test
