#include "storage/item_changes.hpp"

#include <doctest/doctest.h>

#include "storage/item_scan.hpp"

using namespace starling;
using namespace starling::storage;

namespace {

struct WatchedChat {
  using Names = std::optional<std::set<BytesView>>;

  void write(BytesView sort_key, std::uint64_t n, BytesView collection = "chat") {
    seen.add({{1}, n});
    changes.record(*ring::Key::make_item("", collection, sort_key), {.siblings = {{.dot = {{1}, n}}}}, seen, now_ms);
  }
  Names find(const causal::Seen& since, std::size_t limit = 10) {
    return changes.find(range, since, limit, {seen, life}, now_ms);
  }
  static Names names(std::set<BytesView> all) { return all; }

  ItemChanges changes{400};  // three writes
  ring::ItemRange range{ring::collection_prefix("", "chat"), "", "z"};
  causal::Seen seen;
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

TEST_CASE_FIXTURE(WatchedChat, "a scan of items survives its encoding, and an impossible one is refused") {
  write("a", 7);
  const ItemScan scan{range, {"a", "b"}, seen};
  const Bytes bytes = encode(scan);
  CHECK(decode_item_scan(bytes) == scan);
  for (std::size_t size = 0; size < bytes.size(); ++size) CHECK_FALSE(decode_item_scan(bytes.substr(0, size)));
  CHECK_FALSE(decode_item_scan(encode(ItemScan{range, {"b", "a"}})));
  CHECK_FALSE(decode_item_scan(encode(ItemScan{{"no collection"}})));
}
