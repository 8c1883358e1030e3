#include "gateway/precondition.hpp"

#include <algorithm>
#include <cstdint>

#include <fmt/format.h>

#include "base/hash.hpp"
#include "base/ids.hpp"

namespace starling::gateway {

namespace {

bool lists_tag(const std::vector<std::string>& tags, std::string_view etag) {
  return !etag.empty() && std::ranges::any_of(tags, [&](const std::string& tag) { return tag == "*" || tag == etag; });
}

}  // namespace

std::string etag_of(const std::vector<Bytes>& stored) {
  if (stored.empty()) return {};
  std::uint64_t sum = 0;
  for (const Bytes& value : stored) sum += hash64(value);
  return fmt::format("\"{}\"", to_hex(sum));
}

bool Precondition::match_holds(std::string_view etag) const { return !match || lists_tag(*match, etag); }

bool Precondition::none_match_holds(std::string_view etag) const { return !lists_tag(none_match, etag); }

}  // namespace starling::gateway
