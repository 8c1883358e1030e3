#include "storage/renaming.hpp"

#include <doctest/doctest.h>

#include "causal/fork_mark.hpp"
#include "contract/store.hpp"
#include "storage/fork_records.hpp"

namespace starling::test {
namespace {

using namespace storage;

constexpr NodeId absent{77};
NodeId renamed(NodeId node) { return {node.value + 1000}; }

}  // namespace

FOR_EACH_DISK("a renamed directory is another node's, and keeps its rows and what it owes") {
  Store<Disk> store;
  const NodeId before = store.boot().node;
  REQUIRE(store.put("k", "v"));
  REQUIRE(store.run(KeepHint{.target = absent, .partition = here, .key = named("k")}));
  REQUIRE(store.run(SaveRecord{"stays", "a"}));
  REQUIRE(store.run(SaveRecord{"goes", "b"}));

  const auto rename_all = [&](std::optional<Renaming::Records> records) {
    REQUIRE(rename(store.disk().engine(), {.node = renamed, .records = [&](const auto&) { return records; }}));
    store.stop_and_start();
  };
  rename_all(std::nullopt);
  CHECK(store.boot().node == before);
  CHECK(store.boot().records.contains("goes"));

  rename_all({{{"stays", "a"}, {"new", "c"}}});
  CHECK(store.boot().node == renamed(before));
  CHECK(store.boot().damage.empty());
  CHECK(store.boot().records == std::map<std::string, Bytes>{{"new", "c"}, {"stays", "a"}});
  CHECK(store.values("k") == std::vector<std::string>{"v"});
  const auto owed = store.run(CountHints{});
  CHECK(std::get<CountHintsAnswer>(*owed).counts == std::vector{std::pair{renamed(absent), std::uint64_t{1}}});
}

FOR_EACH_DISK("a renamed directory issues no dot under the actors of its original") {
  Store<Disk> store;
  REQUIRE(store.put("k", "v"));
  const ActorId original = store.claim()->actor;
  const Renaming::Records records{{fork_record, "copy"}, {own_actors_record, "1"}};
  REQUIRE(rename(store.disk().engine(), {.node = renamed, .records = [&](const auto&) { return records; }}));
  store.stop_and_start();
  REQUIRE(store.put("new", "v"));
  CHECK(store.claim()->actor != original);
  CHECK(store.boot().retired.empty());
  CHECK_FALSE(store.get("k").context.covers(causal::fork_mark));
}

FOR_EACH_DISK("a fork of an earlier release marks its contexts and takes new actors, once") {
  Store<Disk> store;
  REQUIRE(store.put("k", "v"));
  const ActorId shared = store.claim()->actor;
  REQUIRE(store.run(SaveRecord{fork_record, "copy"}));
  store.stop_and_start();
  CHECK(store.get("absent").context.covers(causal::fork_mark));
  REQUIRE(store.put("new", "v"));
  const ActorId own = store.claim()->actor;
  CHECK(own != shared);
  store.stop_and_start();
  CHECK(store.claim()->actor == own);
  CHECK(store.values("k") == std::vector<std::string>{"v"});
}

}  // namespace starling::test
