#include "causal/compressed.hpp"

#include <doctest/doctest.h>

#include "base/random.hpp"
#include "causal/codec.hpp"
#include "causal/parts.hpp"
#include "causal/retry.hpp"

using namespace starling;

namespace {

causal::Sibling compressed_sibling(std::uint64_t n, Bytes value) {
  causal::Sibling sibling{.dot = {{7}, n}, .request = 5, .value = std::move(value)};
  causal::compress_value(sibling);
  REQUIRE(causal::is_compressed(sibling));
  return sibling;
}

}  // namespace

TEST_CASE("small, random and oversized values stay uncompressed") {
  CHECK(!compress(Bytes(compressible_bytes_min - 1, 'x')));
  CHECK(!compress(Bytes(compressible_bytes_max + 1, 'x')));
  Random random(1);
  for (const std::uint64_t alphabet : {256, 128}) {  // the second would save just under an eighth
    Bytes noise(4000, '\0');
    for (char& byte : noise) byte = static_cast<char>(random.below(alphabet));
    CHECK(!compress(noise));
  }
}

TEST_CASE("decompression is bounded, and never yields other bytes") {
  const Bytes original = Bytes(500, 'x') + "and some text";
  const Bytes compressed = compress(original).value();
  CHECK(decompress(compressed, original.size()).value() == original);
  CHECK(!decompress(compressed, original.size() - 1));
  CHECK(!decompress(compressed + compressed.substr(8)));
  for (std::size_t bit = 0; bit < 8 * compressed.size(); ++bit) {
    Bytes damaged = compressed;
    damaged[bit / 8] ^= static_cast<char>(1 << bit % 8);
    CHECK(decompress(damaged).value_or(original) == original);
    CHECK(!decompress(compressed.substr(0, bit / 8)));
  }
}

TEST_CASE("a retry is recognised whether or not its attempts were compressed") {
  causal::Sibling plain{.request = 5, .value = Bytes(500, 'x')};
  causal::Sibling same = compressed_sibling(1, Bytes(plain.value));
  const causal::Sibling other = compressed_sibling(2, Bytes(500, 'y'));
  CHECK((causal::is_retry_of(plain, same) && causal::are_duplicates(same, plain)));
  CHECK(!(causal::is_retry_of(plain, other) || causal::are_duplicates(same, other)));
  causal::bind_request(plain, "context");
  causal::bind_request(same, "context");
  CHECK(plain.request == same.request);
}

TEST_CASE("parts and bounds of an object count original bytes") {
  causal::Object object;
  for (std::uint64_t n = 1; n <= 3; ++n) object = causal::put(object, {}, compressed_sibling(n, Bytes(1000, 'x')));
  CHECK(causal::decode_object(causal::encode(object)).value() == object);
  CHECK(causal::first_part(object, 2500).siblings.size() == 2);
  causal::Object copy = object;
  CHECK(!causal::decompress_values(copy, 2999));
  REQUIRE(causal::decompress_values(object, 3000));
  CHECK(object.siblings.back() == causal::Sibling{.dot = {{7}, 3}, .request = 5, .value = Bytes(1000, 'x')});
}
