#include "base/duration_text.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <utility>

namespace starling {

std::optional<std::chrono::milliseconds> parse_duration_text(std::string_view text) {
  using Unit = std::pair<std::string_view, std::uint64_t>;
  constexpr std::uint64_t day_ms = 86'400'000;
  constexpr std::uint64_t total_ms_max = 200 * 365 * day_ms;  // fits a Duration
  constexpr std::array<Unit, 5> units{{{"d", day_ms}, {"h", 3'600'000}, {"m", 60'000}, {"s", 1000}, {"ms", 1}}};
  const auto take = [&text](std::string_view characters) {
    const std::string_view taken = text.substr(0, text.find_first_not_of(characters));
    text.remove_prefix(taken.size());
    text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
    return taken;
  };
  std::uint64_t total_ms = 0;
  auto allowed = units.begin();
  do {
    const std::string_view digits = take("0123456789");
    std::uint64_t number = 0;
    if (std::from_chars(digits.data(), digits.data() + digits.size(), number).ec != std::errc()) return std::nullopt;
    const auto unit = std::ranges::find(allowed, units.end(), take("dhms"), &Unit::first);
    if (unit == units.end() || number > (total_ms_max - total_ms) / unit->second) return std::nullopt;
    total_ms += number * unit->second;
    allowed = unit + 1;
  } while (!text.empty());
  return std::chrono::milliseconds(total_ms);
}

}  // namespace starling
