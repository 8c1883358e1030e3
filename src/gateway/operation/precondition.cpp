#include "gateway/operation/precondition.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>

#include <fmt/format.h>

#include "base/hash.hpp"
#include "base/ids.hpp"
#include "protocol/option.hpp"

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

Result<std::uint64_t> Precondition::expected_version() const {
  if (!match && none_match.size() == 1 && none_match.front() == "*") return 0;
  if (match && match->size() == 1 && none_match.empty()) {
    std::string_view tag = match->front();
    // Shells strip the quotes, so they are optional.
    if (tag.size() > 2 && tag.starts_with('"') && tag.ends_with('"')) tag = tag.substr(1, tag.size() - 2);
    std::uint64_t version{};
    const auto [end, error] = std::from_chars(tag.begin(), tag.end(), version);
    if (error == std::errc() && end == tag.end() && version <= protocol::integer_max) return version;
  }
  return fail(ErrorCode::invalid, "a write to an atomic key takes either If-Match with one ETag, or If-None-Match: *");
}

}  // namespace starling::gateway
