#include "storage/seen_snapshot.hpp"

#include <doctest/doctest.h>

#include "storage/kept_state.hpp"
#include "storage/memory/memory_engine.hpp"

using namespace starling;
using namespace starling::storage;

TEST_CASE("a fragmented state is saved exactly, but not whole with each commit") {
  constexpr std::uint64_t dots = 20'011;  // a prime
  MemoryEngine engine;
  SeenSnapshots snapshots;
  causal::PartitionState state;
  const auto save = [&] {
    REQUIRE(engine.begin());
    const Bytes saved = snapshots.encode(engine, {7}, state).value();
    REQUIRE(engine.commit());
    return saved;
  };
  const auto reopen = [&](const Bytes& saved) {
    SeenSnapshots fresh;
    REQUIRE(fresh.load(engine));
    return fresh.resolve({7}, decode_kept({7}, saved)->state);
  };
  std::size_t written = 0, whole = 0;
  Bytes early;
  for (std::uint64_t i = 1; i <= dots / 2; ++i) {
    state.observe({.siblings = {{.dot = {{5}, i * i % dots}}}});
    if (i % 50 != 0) continue;
    const Bytes saved = save();
    REQUIRE(reopen(saved) == state);
    written += saved.size();
    whole += encode_kept({7}, state).size();
    if (i == 2000) early = saved;
  }
  CHECK(written < whole / 4);
  CHECK(reopen(early) == decode_kept({7}, early)->state);  // it refers to an earlier snapshot
  for (int commit = 0; commit < 400; ++commit) save();
  CHECK(save().size() < 400);

  causal::Seen next;
  SUBCASE("until the gaps close") { next.join({5}, {dots, {}}); }
  SUBCASE("until a recovery reduces it") { next.add({{5}, 9}); }
  state = {{}, 0, next};
  CHECK(save() == encode_kept({7}, state));
  CHECK(engine.load_records()->empty());
}
