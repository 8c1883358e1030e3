#include "kvcli/data/expiry.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/words.hpp"

namespace starling::cli {

using std::chrono::milliseconds;

std::string ttl_text(milliseconds ttl) {
  if (ttl == 0ms) return "never";
  constexpr std::pair<milliseconds, char> units[]{{24h, 'd'}, {1h, 'h'}, {1min, 'm'}, {1s, 's'}};
  for (const auto& [unit, letter] : units)
    if (ttl % unit == 0ms) return fmt::format("{}{}", ttl / unit, letter);
  return fmt::format("{}ms", ttl.count());
}

std::string expiry_text(milliseconds ttl) {
  return ttl == 0ms ? "never" : ttl < 1s ? fmt::format("in {} ms", ttl.count()) : "in " + in_words(ttl);
}

void say_expiry(milliseconds ttl, std::string_view key) {
  if (ttl == 0ms) return;
  std::fflush(stdout);
  say(fmt::format("{}{}expires {}", escape_for(stderr, key), key.empty() ? "" : ": ", expiry_text(ttl)));
}

Json with_ttl(Json object, milliseconds ttl, const std::vector<milliseconds>& ttls) {
  if (ttl != 0ms) object["ttl_ms"] = ttl.count();
  if (std::ranges::any_of(ttls, [](milliseconds each) { return each != 0ms; }))
    for (const milliseconds each : ttls) object["ttls_ms"].push_back(each == 0ms ? Json() : Json(each.count()));
  return object;
}

Json with_ttl(Json object, const api::Holding& holding) {
  std::vector<milliseconds> ttls;
  for (const api::AnyValue& value : holding.values) ttls.push_back(value.ttl);
  return with_ttl(std::move(object), holding.ttl, ttls);
}

Json with_ttl(Json object, const api::ScanItem& item) {
  std::vector<milliseconds> ttls = item.ttls;
  ttls.resize(item.values.size());
  for (const api::AnyValue& value : item.large) ttls.push_back(value.ttl);
  return with_ttl(std::move(object), item.ttl, ttls);
}

}  // namespace starling::cli
