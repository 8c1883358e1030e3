#include "storage/changes/item_changes.hpp"

#include <doctest/doctest.h>

#include "storage/item_scan.hpp"

using namespace starling;
using namespace starling::storage;

namespace {

struct WatchedChat {
  using Names = std::optional<std::set<Bytes>>;

  void write(BytesView sort_key, std::uint64_t n, BytesView collection = "chat") {
    seen.add({{1}, n});
    changes.record(*ring::Key::make_item("", collection, sort_key), {.siblings = {{.dot = {{1}, n}}}}, seen, now_ms);
  }
  Names find(const causal::Seen& since, std::size_t limit = 10) {
    found = changes.find(range, {since}, limit, {seen, life}, now_ms);
    return found.walk ? Names() : found.names;
  }
  static Names names(std::set<Bytes> all) { return all; }

  ItemChanges changes{600};  // three writes
  ring::ItemRange range{ring::collection_prefix("", "chat"), "", "z"};
  causal::Seen seen;
  ItemChanges::Found found;
  std::uint64_t life{}, now_ms{};
};

}  // namespace

TEST_CASE_FIXTURE(WatchedChat, "changes are remembered from the first watch on, also those that arrive late") {
  write("old", 1);
  CHECK(changes.empty());
  CHECK_FALSE(find({}));
  const causal::Seen start = seen;
  write("b", 3);
  write("zebra", 4);
  write("c", 5, "other");
  const causal::Seen with_gap = seen;
  write("a", 2);
  CHECK(find(start) == names({"a", "b"}));
  CHECK(find(start, 1) == names({"a"}));
  CHECK(find(with_gap) == names({"a"}));
  CHECK(find(seen) == names({}));
}

TEST_CASE_FIXTURE(WatchedChat, "forgotten changes are never taken for none") {
  REQUIRE(find({}));
  write("a", 1);
  const causal::Seen after_first = seen;
  SUBCASE("for lack of space") {
    for (std::uint64_t n = 2; n <= 4; ++n) write("b", n);
    CHECK(find(after_first) == names({"b"}));
  }
  SUBCASE("after a recovery") { ++life; }
  SUBCASE("once nobody watches") {
    for (std::uint64_t n = 2; n <= 3; ++n) {
      now_ms += 300'000;
      write("b", n);
    }
    CHECK(changes.empty());
  }
  CHECK_FALSE(find({}));
}

TEST_CASE_FIXTURE(WatchedChat, "a walk serves the next watch, as far as it has come") {
  write("a", 1);
  const causal::Seen behind = seen;
  write("x", 2);
  REQUIRE_FALSE(find(behind));
  found.walk.value().range.keep_through("m");
  changes.record(found.walk.value(), {{{{1}, 1}, "a"}});
  REQUIRE_FALSE(find(behind));
  CHECK(found.walk.value().range.start > "m");
  changes.record(found.walk.value(), {{{{1}, 2}, "x"}});
  CHECK(find(behind) == names({"x"}));
  CHECK(find({}) == names({"a", "x"}));
  CHECK_FALSE(found.has_all_deletes);
}

TEST_CASE_FIXTURE(WatchedChat, "only a forgotten delete counts as one") {
  REQUIRE(find({}));
  for (std::uint64_t n = 1; n <= 4; ++n) write("a", n);
  seen.add({{1}, 5});
  changes.record(item_key(range, "a"), {.siblings = {{.dot = {{1}, 5}, .tombstone = true}}}, seen, now_ms);
  CHECK_FALSE(find({}));
  CHECK(found.has_all_deletes);
  for (std::uint64_t n = 6; n <= 8; ++n) write("b", n);
  CHECK_FALSE(find({}));
  CHECK_FALSE(found.has_all_deletes);
}

TEST_CASE_FIXTURE(WatchedChat, "a scan of items survives its encoding, and an impossible one is refused") {
  write("a", 7);
  const ItemScan scan{range, {"a", "b"}, seen, {true, seen, {}}};
  const Bytes bytes = encode(scan);
  CHECK(decode_item_scan(bytes, encode(scan.pass)) == scan);
  for (std::size_t size = 0; size < bytes.size(); ++size) CHECK_FALSE(decode_item_scan(bytes.substr(0, size)));
  CHECK_FALSE(decode_item_scan(encode(ItemScan{range, {"b", "a"}})));
  CHECK_FALSE(decode_item_scan(encode(ItemScan{{"no collection"}})));
}
