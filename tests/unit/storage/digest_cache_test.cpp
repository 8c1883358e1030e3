#include "storage/digest_cache.hpp"

#include <doctest/doctest.h>
#include <unistd.h>

#include <fstream>
#include <map>
#include <vector>

#include "base/random.hpp"

using namespace starling;
using storage::DigestCache;

namespace {

std::size_t resident_bytes() {
  std::size_t mapped_pages{};
  std::size_t resident_pages{};
  std::ifstream("/proc/self/statm") >> mapped_pages >> resident_pages;
  REQUIRE(resident_pages > 0);
  return resident_pages * static_cast<std::size_t>(getpagesize());
}

}  // namespace

TEST_CASE("a digest that was kept is found, replaced and forgotten") {
  DigestCache cache(64);
  CHECK(cache.find(Token{5}) == 0);
  cache.keep(Token{5}, 7);
  CHECK(cache.find(Token{5}) == 7);
  cache.keep(Token{5}, 8);
  CHECK(cache.find(Token{5}) == 8);
  cache.keep(Token{5}, 0);
  CHECK(cache.find(Token{5}) == 0);
  cache.keep(Token{0}, 9);
  CHECK(cache.find(Token{0}) == 9);
  cache.clear();
  CHECK(cache.find(Token{0}) == 0);
}

TEST_CASE("where there is no room the one that was kept first gives way") {
  DigestCache cache(4);  // one group: every token goes there
  for (std::uint64_t i = 1; i <= 5; ++i) cache.keep(Token{i}, i);
  CHECK(cache.find(Token{1}) == 0);
  for (std::uint64_t i = 2; i <= 5; ++i) CHECK(cache.find(Token{i}) == i);
  cache.keep(Token{3}, 0);
  cache.keep(Token{6}, 6);  // takes the free place
  for (const std::uint64_t i : {2, 4, 5, 6}) CHECK(cache.find(Token{i}) == i);
}

TEST_CASE("whatever is found was kept last for that token") {
  DigestCache cache(256);
  Random random(3);
  std::map<std::uint64_t, std::uint64_t> kept;
  std::size_t found = 0;
  for (int i = 0; i < 20'000; ++i) {
    const Token token{random.below(400)};
    kept[token.value] = random.below(3) == 0 ? 0 : random.next();
    cache.keep(token, kept[token.value]);
    const Token other{random.below(400)};
    const std::uint64_t digest = cache.find(other);
    found += digest != 0 ? 1 : 0;
    if (digest != 0) REQUIRE(digest == kept[other.value]);
  }
  CHECK(found > 5'000);
}

TEST_CASE("a cache that grows keeps nearly all digests, and none that was replaced") {
  DigestCache cache(1'000'000);  // all its groups are in use shortly before the end
  Random random(3);
  std::vector<std::pair<Token, std::uint64_t>> kept;
  for (int i = 0; i < 230'000; ++i) {
    kept.emplace_back(Token{random.next()}, 1);
    cache.keep(kept.back().first, 1);
    auto& [token, digest] = kept[random.below(kept.size())];
    cache.keep(token, ++digest);
  }
  std::size_t right = 0;
  std::size_t unknown = 0;
  for (const auto& [token, digest] : kept) {
    right += cache.find(token) == digest ? 1 : 0;
    unknown += cache.find(token) == 0 ? 1 : 0;
  }
  CHECK(right + unknown == kept.size());
  CHECK(unknown < kept.size() / 50);
}

TEST_CASE("a large cache with few digests takes little memory") {
  const std::size_t before = resident_bytes();
  DigestCache cache(16 << 20);
  Random random(3);
  for (int i = 0; i < 50'000; ++i) cache.keep(Token{random.next()}, 1);
  CHECK(resident_bytes() < before + (32 << 20));
}
