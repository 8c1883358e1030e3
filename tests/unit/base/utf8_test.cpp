#include "base/utf8.hpp"

#include <doctest/doctest.h>

using namespace starling;

TEST_CASE("characters of every length are UTF-8, and what only looks like them is not") {
  for (const char* text : {"", "a", "é", "€", "\U0001F426", "\xEF\xBF\xBF", "\xF4\x8F\xBF\xBF"}) CHECK(is_utf8(text));
  // Truncated, overlong, a surrogate, beyond Unicode, and an invalid lead byte.
  for (const char* bytes :
       {"\xC3", "\xE2\x82", "\xC0\x80", "\xE0\x80\x80", "\xED\xA0\x80", "\xF4\x90\x80\x80", "\xFF", "\x80"})
    CHECK_FALSE(is_utf8(bytes));
}
