#include "base/duration_text.hpp"

#include <doctest/doctest.h>

#include "base/time.hpp"

namespace starling {

TEST_CASE("a duration has one or more units, largest first") {
  CHECK(parse_duration_text("500ms") == 500ms);
  CHECK(parse_duration_text("0s") == 0ms);
  CHECK(parse_duration_text("7d") == 7 * 24h);
  CHECK(parse_duration_text("1h30m") == 90min);
  CHECK(parse_duration_text("1d 2h 3m 4s 5ms") == 26h + 3min + 4s + 5ms);
  CHECK(parse_duration_text("5 s") == 5s);
  for (const char* wrong :
       {"", "5", "s", "-1s", "1.5h", "30m1h", "1s1s", "1h30", "5 seconds", "1w", "73001d", "99999999999999999999ms"}) {
    CAPTURE(wrong);
    CHECK_FALSE(parse_duration_text(wrong));
  }
}

}  // namespace starling
