#include "base/printable.hpp"

#include <doctest/doctest.h>

namespace starling {

TEST_CASE("printable leaves ordinary text alone") {
  for (const std::string text : {"", "C:\\temp ~", "größe → 日本 🐦", "\xc2\xa0"}) CHECK(printable(text) == text);
}

TEST_CASE("printable escapes control characters and invalid UTF-8") {
  CHECK(printable("\x1b[2J\r\n\t\x7f") == R"(\x1b[2J\r\n\t\x7f)");
  CHECK(printable(std::string(1, '\0')) == R"(\x00)");
  CHECK(printable("\xc2\x9b \x9b \xc0\x9b \xe2\x1b! \xe2\x86") == R"(\xc2\x9b \x9b \xc0\x9b \xe2\x1b! \xe2\x86)");
  CHECK(printable("a\r\n", "\n") == "a\\r\n");
}

TEST_CASE("printable_json escapes the controls that JSON allows") {
  CHECK(printable_json("[\"\x7f\xc2\x9b→\"]\n") == "[\"\\u007f\\u009b→\"]\n");
}

}  // namespace starling
