#include "kvcli/data/expiry.hpp"

#include <fmt/format.h>

#include "base/words.hpp"
#include "kvcli/output/output.hpp"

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

}  // namespace starling::cli
