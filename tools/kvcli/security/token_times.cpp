#include "kvcli/security/token_times.hpp"

#include <algorithm>

#include "base/words.hpp"

namespace starling::cli {
namespace {

std::chrono::milliseconds time_since(std::uint64_t unix_ms) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::ceil<std::chrono::milliseconds>(now) - std::chrono::milliseconds(unix_ms);
}

}  // namespace

std::uint64_t expiry_after(std::optional<std::chrono::milliseconds> lifetime) {
  return lifetime > 0ms ? static_cast<std::uint64_t>((time_since(0) + *lifetime).count()) : 0;
}

bool has_passed(std::uint64_t unix_ms) { return unix_ms != 0 && time_since(unix_ms) >= 0ms; }

bool was_within(std::uint64_t unix_ms, std::chrono::milliseconds span) {
  return unix_ms != 0 && time_since(unix_ms) < span + 1s;  // a connection reports one use per second
}

std::string relative_time(std::uint64_t unix_ms) {
  if (unix_ms == 0) return "never";
  const auto past = std::max<std::chrono::milliseconds>(time_since(unix_ms), -std::chrono::years(200));
  return past < 0ms ? "in " + in_words(-past) : in_words(past) + " ago";
}

}  // namespace starling::cli
