#include "starling/bindings.hpp"

#include <doctest/doctest.h>

#include "starling/atomic.hpp"

namespace {

TEST_CASE("a binding refers to the members, with their types") {
  starling::api::AtomicCount count{.value = 7, .version = 3};
  auto& [value, version, ttl] = count;
  value = 8;
  CHECK(count.value == 8);
  const auto& [read_value, read_version, read_ttl] = count;
  static_assert(std::is_same_v<decltype(value), std::int64_t> &&
                std::is_same_v<decltype(read_version), const std::uint64_t>);
  CHECK(&read_version == &count.version);
  const auto [items, cursor] = starling::api::AtomicPage{.cursor = "next"};
  CHECK(cursor == "next");
}

TEST_CASE("a member that a struct gains leaves its bindings as they are") {
  struct Extended : starling::api::AtomicCount {
    int newer{};
  };
  const auto [value, version, ttl] = Extended{{.version = 3}, 1};
  CHECK(version == 3);
}

}  // namespace
