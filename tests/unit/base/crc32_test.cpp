#include "base/crc32.hpp"

#include <doctest/doctest.h>

TEST_CASE("crc32 is that of zlib, wherever the bytes are split") {
  constexpr starling::BytesView text = "The quick brown fox jumps over the lazy dog";
  for (std::size_t at = 0; at <= text.size(); ++at)
    CHECK(starling::crc32(text.substr(at), starling::crc32(text.substr(0, at))) == 0x414fa339);
  CHECK(starling::crc32("\xff\xff\xff\xff\xff\xff\xff\xff") == 0x2144df1c);
}
