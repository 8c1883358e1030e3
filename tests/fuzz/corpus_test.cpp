#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <set>

#include "wire/codec.hpp"
#include "wire/site_codec.hpp"

using namespace starling;

namespace {

/// Which alternatives of a variant the files of a corpus decode to.
template <class Decode>
std::set<std::size_t> kinds_in(const char* corpus, Decode decode) {
  const char* root = std::getenv("CORPUS");
  REQUIRE(root != nullptr);
  std::set<std::size_t> kinds;
  for (const auto& entry : std::filesystem::directory_iterator(std::filesystem::path(root) / corpus)) {
    std::ifstream file(entry.path(), std::ios::binary);
    if (const auto decoded = decode(Bytes{std::istreambuf_iterator<char>(file), {}})) kinds.insert(decoded->index());
  }
  return kinds;
}

}  // namespace

TEST_CASE("the fuzzers begin with a message of every kind") {
  // Fewer after a new kind of message: tools/fuzz message site_message node --seed --keep
  CHECK(kinds_in("message", [](BytesView bytes) { return wire::decode_message(bytes); }).size() ==
        std::variant_size_v<wire::Message::variant>);
  const auto decode_site_message = [](BytesView bytes) {
    const auto decoded = wire::decode_site_message(bytes);
    return decoded ? std::optional(decoded->message) : std::nullopt;
  };
  CHECK(kinds_in("site_message", decode_site_message).size() == std::variant_size_v<wire::SiteMessage::variant>);
}
