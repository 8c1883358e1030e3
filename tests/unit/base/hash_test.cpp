#include "base/hash.hpp"

#include <doctest/doctest.h>

using namespace starling;

TEST_CASE("hash64 gives libxxhash's results on any processor, because they are stored") {
  Bytes bytes;
  for (int i = 0; i < 70'000; ++i) bytes += static_cast<char>(i % 251);
  const BytesView unaligned = BytesView(bytes).substr(1);
  CHECK(hash64(unaligned.substr(0, 0)) == 0x2d06800538d394c2ULL);
  CHECK(hash64(unaligned.substr(0, 100)) == 0xd53e74fac84fa8fbULL);
  CHECK(hash64(unaligned.substr(0, 240)) == 0xa5a910b2d7e065b0ULL);
  CHECK(hash64(unaligned.substr(0, 241)) == 0xb6515f490cdd4ce5ULL);
  CHECK(hash64(unaligned.substr(0, 1024)) == 0x546f61a5b0b850c1ULL);
  CHECK(hash64(unaligned.substr(0, 1025)) == 0xa58696e72de6df58ULL);
  CHECK(hash64(unaligned.substr(0, 65537)) == 0x81829c2fdbd83181ULL);
}
