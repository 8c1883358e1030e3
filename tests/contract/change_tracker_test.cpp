// Histories that the random ones of links_model_test.cpp seldom reach. Each needs one rule of storage::ChangeTracker.
#include <doctest/doctest.h>

#include <array>

#include "causal/alias.hpp"
#include "contract/change_reader.hpp"
#include "storage/records.hpp"
#include "storage/transient_records.hpp"

namespace starling::test {
namespace {

struct OnMemoryDisks {
  OnMemoryDisks() {
    Disk::hold_on<MemoryDisk>([] {});
  }
};

/// One item, with a feed reader and a watch.
struct History : OnMemoryDisks {
  using Stores = std::vector<LinkedStore*>;

  void link_replicas() {
    for (LinkedStore* replica : {&a, &b, &c}) join_site(*replica, ClusterId{2});
  }
  causal::Object state_at(LinkedStore& store) { return ask<storage::GetAnswer>(store, storage::Get{here, key}).object; }
  void add_value(LinkedStore& store) { ask<storage::PutAnswer>(store, storage::Put{here, key, {}, {.hlc = ++clock}}); }
  void remove_values(LinkedStore& store) {
    const storage::Put put{here, key, state_at(store).context, {.tombstone = true, .hlc = ++clock}};
    ask<storage::PutAnswer>(store, put);
  }
  void merge(LinkedStore& to, LinkedStore& from, bool is_repair = false) {
    ask<storage::MergeAnswer>(to, storage::Merge{here, key, causal::encode(state_at(from)), is_repair});
  }
  static void reap_one(LinkedStore& store) {
    build(store);
    REQUIRE(reap(store, {}).reaped == 1);
  }
  static void restart_with_record(LinkedStore& store, const std::string& name, BytesView bytes) {
    storage::Engine& engine = store.disk().engine();
    REQUIRE((engine.begin() && engine.save_record(name, bytes) && engine.commit()));
    store.crash();
  }

  /// `b` is left with the tombstone of a value. `a` has reaped it, and holds an older value that `b` has missed.
  void reap_beside_missed_value(auto&& before_the_delete) {
    add_value(a);
    merge(b, a);
    add_value(a);
    before_the_delete();
    remove_values(b);
    merge(a, b);
    reap_one(a);
  }

  void read(const Stores& stores) {
    for (ChangeReader& reader : readers) reader.read(stores, stores);
  }
  void check_readers_at(LinkedStore& store) {
    read({&store});
    for (const ChangeReader& reader : readers) CHECK((reader.copy() == reader.contents_of(store)));
  }
  std::uint64_t restarts() const { return readers[0].restarts() + readers[1].restarts(); }

  const Bytes collection = ring::collection_prefix("", "c");
  const ring::Key key = ring::Key::from_bytes(collection + "k").value();
  std::array<ChangeReader, 2> readers{ChangeReader({}), ChangeReader({collection})};
  LinkedStore a{storage::Durability::full, 1}, b{storage::Durability::full, 2}, c{storage::Durability::full, 3};
  LinkedStore other_site{storage::Durability::full, 4};
  std::uint64_t clock{};
};

TEST_CASE_FIXTURE(History, "a delete is not lost when a repair replaces its tombstone by an older value") {
  reap_beside_missed_value([&] { read({&a}); });
  merge(b, a, /*is_repair=*/true);
  check_readers_at(b);
}

TEST_CASE_FIXTURE(History, "watches and links also notice that if the merge does not say that it is a repair") {
  reap_beside_missed_value([&] {
    read({&a});
    pull_link(other_site, a);
  });
  merge(b, a);
  read({&b});
  CHECK((readers[1].copy() == readers[1].contents_of(b)));
  pull_link(other_site, b);
  CHECK(causal::live_dots(state_at(other_site)) == causal::live_dots(state_at(b)));
}

TEST_CASE_FIXTURE(History, "readers start again if the bounds of a reaped delete cannot be read") {
  add_value(a);
  read({&a});
  remove_values(a);
  reap_one(a);
  restart_with_record(a, std::string(storage::reaped_dots_prefix) + std::to_string(here.value), "damaged");
  check_readers_at(a);
}

TEST_CASE_FIXTURE(History, "a link resyncs from a replica to which an older release has moved a partition") {
  add_value(a);
  pull_link(other_site, a);
  remove_values(a);
  reap_one(a);
  pull(b, a);  // without bounds
  restart_with_record(b, storage::reaped_record, {});
  pull_link(other_site, b);
  CHECK_FALSE(state_at(other_site).live());
}

TEST_CASE_FIXTURE(History, "readers start again at a replica where an older release has reaped") {
  add_value(a);
  read({&a});
  remove_values(a);
  reap_one(a);
  pull(b, a);  // without bounds
  Bytes only_the_time = "\x01";
  storage::seal(only_the_time, hash64(storage::reaped_record));
  restart_with_record(b, storage::reaped_record, only_the_time);
  check_readers_at(b);
}

TEST_CASE_FIXTURE(History, "no cache vouches for a delete that an excluded replica has missed") {
  add_value(a);
  merge(b, a);
  read({&b});
  remove_values(a);
  reap_one(a);
  const auto page = ask<storage::ScanUnseenAnswer>(a, lacking({}));
  const storage::Inventory nothing_held{{{}, everywhere.first}, {{}, everywhere.last}, page.seen, {}};
  ask<storage::Done>(b, storage::MergePage{here, {}, page.seen, false, {nothing_held}, page.reaped});
  REQUIRE_FALSE(state_at(b).live());
  check_readers_at(b);
}

TEST_CASE_FIXTURE(History, "readers learn of a value that a resync has not compared") {
  link_replicas();
  add_value(other_site);
  merge(b, other_site);
  remove_values(other_site);
  reap_one(other_site);
  const LinkPass resync = pull_link(a, other_site);
  bool has_refused = false;
  SUBCASE("its replica has missed the offer") {}
  SUBCASE("its replica has refused the offer") { has_refused = merge_linked(b, resync.last_page()).error.has_value(); }
  pull_within_site(b, a);
  read({&b});
  merge(b, a);
  REQUIRE_FALSE(state_at(b).live());
  check_readers_at(b);
  CHECK(restarts() == (has_refused ? 0 : 2));
}

TEST_CASE_FIXTURE(History, "readers go on when an alias takes a value") {
  link_replicas();
  add_value(b);
  const causal::Seen aliases = causal::aliases_of(survey(b).seen);
  merge_linked(a, {.partition = here, .offer = {{.seen = aliases, .reaped = aliases.maxima()}}});
  pull_within_site(b, a);
  read({&b});
  merge(b, a);
  REQUIRE_FALSE(state_at(b).live());
  check_readers_at(b);
  CHECK(restarts() == 0);
}

TEST_CASE_FIXTURE(History,
                  "readers that have a value from a lost replica start again only if a resync has skipped it") {
  link_replicas();
  add_value(other_site);
  merge(b, other_site);
  read({&a, &b});
  LinkedStore* reached = nullptr;
  SUBCASE("it has reached no other replica") {}
  SUBCASE("it has reached the puller") { reached = &a; }
  SUBCASE("it has reached a third replica too") { reached = &c; }
  if (reached != nullptr)
    for (LinkedStore* replica : {&a, reached}) pull_within_site(*replica, b);
  remove_values(other_site);
  reap_one(other_site);
  pull_link(a, other_site);
  pull_within_site(c, a);
  check_readers_at(reached != nullptr ? *reached : a);
  CHECK(restarts() == (reached != nullptr ? 0 : 2));
}

TEST_CASE("reaped dots: the bound of a consumed bucket is that of its own tombstones, after any joins") {
  const std::array<Bytes, 3> buckets{"a", "b", "other"};
  const std::array consumed{hash64("a"), hash64("b")};
  Random random(1);
  std::array<storage::ReapedDots, 3> replicas;
  std::array<std::map<Bytes, causal::VersionVector>, 3> reaped;
  for (std::uint64_t step = 1; step <= 2000; ++step) {
    const std::size_t at = random.below(3), from = random.below(3);
    if (random.chance(1, 3)) {
      replicas[at].join(storage::decode_reaped_dots(encode(replicas[from]), nullptr).value());
      for (const Bytes& bucket : buckets) reaped[at][bucket].join(causal::VersionVector(reaped[from][bucket]));
      CHECK(replicas[at].covers(replicas[from]));
    } else {
      const Bytes& bucket = buckets[random.below(3)];
      const causal::Dot dot{ActorId{1 + random.below(4)}, 1 + random.below(step)};
      const auto key = random.chance(1, 2) ? ring::Key::make(bucket, "k") : ring::Key::make_atomic(bucket, "k");
      storage::ReapedDots one;
      one.add_tombstone(key.value(), dot, consumed);
      const storage::ReapedDots before = replicas[at];
      replicas[at].join(one);
      CHECK(before.covers(one) == (before == replicas[at]));
      reaped[at][bucket].advance(dot);
    }
    for (const Bytes bucket : {"a", "b"}) REQUIRE(replicas[at].of_feed(hash64(bucket)) == reaped[at][bucket]);
    REQUIRE(replicas[at].of_feed(hash64("other")).covers(reaped[at]["other"]));
  }
}

}  // namespace
}  // namespace starling::test
