#include "starling/sort_key.hpp"

#include <doctest/doctest.h>

#include <cmath>

namespace starling::api::sort_key {
namespace {

template <class T>
void check_ascending(const std::vector<T>& values, Result<T> (*decode)(std::string_view)) {
  std::string previous;
  for (const T& value : values) {
    CHECK(std::exchange(previous, encode(value)) < encode(value));
    CHECK((decode(encode(value)) == value));
  }
}

constexpr Time year_1{std::chrono::sys_days(std::chrono::year(1) / 1 / 1)};
constexpr Time year_10000{std::chrono::sys_days(std::chrono::year(10'000) / 1 / 1)};
constexpr Time::duration tick{1};

TEST_CASE("sort keys have fixed bytes") {
  CHECK(encode(42) == "0000000000000000042");
  CHECK(encode(-1) == "-9999999999999999999");
  CHECK(encode(INT64_MIN) == "-0776627963145224192");
  CHECK(encode(1.0) == "bff0000000000000");
  CHECK(encode(-1.0F) == "400fffffffffffff");
  CHECK(encode(-0.0) == "8000000000000000");
  CHECK(encode(Time() - std::chrono::nanoseconds(1)) == "1969-12-31T23:59:59.999999Z");
  CHECK(tuple("a b!", 7U, std::string("\0\xff", 2), "") == "a!`b!a 0000000000000000007 !@\xff  ");
}

TEST_CASE("sort keys keep the order of their values, and decode to them") {
  check_ascending({INT64_MIN, -10, -9, -1, 0, 9, 10, INT64_MAX}, decode_integer);
  check_ascending({-HUGE_VAL, -2.5, -5e-324, 0, 5e-324, 1, 1e300, HUGE_VAL}, decode_double);
  check_ascending({year_1, Time(-tick), Time(), Time(tick), year_10000 - tick}, decode_time);
  std::string previous = tuple("a", "\xff");
  for (int byte = 0; byte < 256; ++byte) {
    const std::vector<std::string> parts{std::string{'a', static_cast<char>(byte)}, ""};
    const std::string key = tuple(parts[0], parts[1]);
    CHECK(std::exchange(previous, key) < key);
    CHECK(!key.starts_with(tuple("a")));
    CHECK((decode_tuple(key) == parts));
  }
}

TEST_CASE("sort keys refuse values and text without an encoding") {
  CHECK_THROWS_AS(encode(std::nan("")), std::out_of_range);
  CHECK_THROWS_AS(encode(UINT64_MAX), std::out_of_range);
  CHECK_THROWS_AS(encode(year_10000), std::out_of_range);
  CHECK_THROWS_AS(encode(year_1 - tick), std::out_of_range);
  for (const char* text : {"", "42", "9999999999999999999", "-0000000000000000000"}) CHECK(!decode_integer(text));
  for (const char* text : {"", "BFF0000000000000", "7fffffffffffffff", "ffffffffffffffff"}) CHECK(!decode_double(text));
  for (const char* text : {"", "2026-02-30T00:00:00.000000Z", "9999-99-99T99:99:99.999999Z"}) CHECK(!decode_time(text));
  for (const char* text : {"a", "a !", "!z ", "! ", "\n "}) CHECK(!decode_tuple(text));
}

}  // namespace
}  // namespace starling::api::sort_key
