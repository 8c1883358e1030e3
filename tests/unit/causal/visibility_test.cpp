#include "causal/visibility.hpp"

#include <doctest/doctest.h>

#include "base/request_name.hpp"
#include "causal/codec.hpp"

using namespace starling;
using namespace starling::causal;

namespace {

/// Adds a sibling under the next dot of a single actor.
Dot append(Object& object, Sibling sibling) {
  const Dot dot{ActorId{1}, object.context[ActorId{1}] + 1};
  sibling.dot = dot;
  object = put(std::move(object), {}, std::move(sibling));
  return dot;
}

Dot touch_all(Object& object, std::uint64_t now, std::uint64_t deadline) {
  return append(object, {.flags = touch_flag, .value = touch_targets(object, now), .expires = deadline});
}

std::string shown_at(const Object& object, std::uint64_t now, bool latest_bucket = false) {
  std::string values;
  for (const Visible& value : visible(object, now, latest_bucket)) values += object.siblings[value.index].value;
  return values;
}

}  // namespace

TEST_CASE("a join removes an expired value from another replica, and leaves its actor's earlier value") {
  Object replica;
  append(replica, {.value = "a"});
  append(replica, {.value = "b", .expires = 100});
  CHECK(decode_object(encode(replica)) == replica);
  CHECK(shown_at(replica, 99) == "ab");
  CHECK(shown_at(replica, 100) == "a");
  CHECK(next_expiry(replica) == 100);

  Object swept = replica;
  CHECK_FALSE(remove_expired(swept, 99, false));
  CHECK(remove_expired(swept, 100, false));
  CHECK(shown_at(join(replica, swept), 0) == "a");
  CHECK(next_expiry(swept) == 0);
}

TEST_CASE("a value that must wait holds back its winner, but not its losers") {
  for (const std::string waiting : {"loser", "winner"}) {
    Object object;
    append(object, {.flags = overwrite_flag, .hlc = 1, .value = "loser", .expires = 100});
    append(object, {.flags = overwrite_flag, .hlc = 2, .value = "winner", .expires = 100});
    remove_expired(
        object, [&](const Sibling& value) { return value.value == waiting ? 0U : 100U; }, false);
    CHECK(object.siblings.size() == (waiting == "loser" ? 2 : 1));
    CHECK(shown_at(object, 0) == "winner");
  }
}

TEST_CASE("overwrites compete with each other, and in a latest bucket with plain values") {
  Object object;
  append(object, {.flags = overwrite_flag, .hlc = 3, .value = "w", .expires = 100});
  append(object, {.flags = overwrite_flag, .hlc = 2, .value = "l"});
  append(object, {.hlc = 1, .value = "p"});
  append(object, {.flags = keep_flag, .hlc = 1, .value = "k"});
  append(object, {.tombstone = true, .hlc = 9});
  CHECK(shown_at(object, 0) == "wpk");
  CHECK(shown_at(object, 0, true) == "wk");
  CHECK(shown_at(object, 100) == "pk");
  remove_expired(object, 100, false);
  CHECK(shown_at(object, 0) == "pk");
}

TEST_CASE("the longest of concurrent touches counts, until a later touch replaces them") {
  Object object;
  append(object, {.value = "a", .expires = 100});
  touch_all(object, 0, 300);
  touch_all(object, 0, 200);
  CHECK(next_expiry(object) == 300);
  remove_obsolete_touches(object, touch_all(object, 0, 50));
  CHECK(next_expiry(object) == 50);
  CHECK(object.siblings.size() == 2);
}

TEST_CASE("a touch does not revive a value that an earlier touch has ended") {
  Object object;
  append(object, {.value = "a"});
  touch_all(object, 0, 50);
  append(object, {.value = "b"});
  remove_obsolete_touches(object, touch_all(object, 60, 0));
  CHECK(shown_at(object, 60) == "b");
}

TEST_CASE("a touch record without its value shows nothing, and is due at once") {
  Object object;
  append(object, {.value = "a"});
  touch_all(object, 0, 0);
  object.siblings.erase(object.siblings.begin());
  CHECK(shown_at(object, 0).empty());
  CHECK(remove_expired(object, next_expiry(object), false));
  CHECK(object.siblings.empty());
}

TEST_CASE("a late attempt of a write does not extend its life") {
  Object object;
  append(object, {.request = single_write | 1, .value = "a", .expires = 100});
  append(object, {.request = single_write | 1, .value = "a", .expires = 900});
  CHECK(shown_at(object, 99) == "a");
  CHECK(shown_at(object, 100).empty());
}

TEST_CASE("a late attempt of a write lives as long as the attempt that was touched") {
  Object object;
  append(object, {.request = single_write | 1, .value = "a", .expires = 100});
  touch_all(object, 0, 500);
  append(object, {.request = single_write | 1, .value = "a", .expires = 90});
  CHECK_FALSE(remove_expired(object, 499, false));
  CHECK(shown_at(object, 499) == "a");
}
