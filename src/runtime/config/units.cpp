#include "runtime/config/units.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <span>

#include "base/duration_text.hpp"

namespace starling::runtime {

namespace {

struct Unit {
  std::string_view name;
  std::uint64_t factor;
};

constexpr std::array<Unit, 4> durations{
    {{"ms", 1'000'000}, {"s", 1'000'000'000}, {"m", 60'000'000'000}, {"h", 3'600'000'000'000}}};
constexpr std::array<Unit, 4> sizes{{{"", 1}, {"KiB", 1ULL << 10}, {"MiB", 1ULL << 20}, {"GiB", 1ULL << 30}}};

/// A unit as people write it, without capitals, and as it is written here.
struct Synonym {
  std::string_view name;
  std::uint64_t times;
  std::string_view unit;
};

constexpr auto duration_synonyms = std::to_array<Synonym>({
    {"", 1, "s"},        {"s", 1, "s"},     {"sec", 1, "s"}, {"secs", 1, "s"}, {"second", 1, "s"}, {"seconds", 1, "s"},
    {"ms", 1, "ms"},     {"msec", 1, "ms"}, {"m", 1, "m"},   {"min", 1, "m"},  {"mins", 1, "m"},   {"minute", 1, "m"},
    {"minutes", 1, "m"}, {"h", 1, "h"},     {"hr", 1, "h"},  {"hour", 1, "h"}, {"hours", 1, "h"},  {"d", 1, "d"},
    {"day", 1, "d"},     {"days", 1, "d"},  {"w", 7, "d"},   {"week", 7, "d"}, {"weeks", 7, "d"},
});
constexpr auto size_synonyms = std::to_array<Synonym>({
    {"b", 1, ""},
    {"bytes", 1, ""},
    {"k", 1, "KiB"},
    {"kb", 1, "KiB"},
    {"kib", 1, "KiB"},
    {"m", 1, "MiB"},
    {"mb", 1, "MiB"},
    {"mib", 1, "MiB"},
    {"g", 1, "GiB"},
    {"gb", 1, "GiB"},
    {"gib", 1, "GiB"},
    {"t", 1024, "GiB"},
    {"tb", 1024, "GiB"},
    {"tib", 1024, "GiB"},
});

/// "2 sec" is "2s". Empty if nothing is known for it.
std::string as_meant(std::string_view text, std::span<const Synonym> synonyms) {
  std::uint32_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{}) return {};
  std::string name;
  for (const char c : text.substr(static_cast<std::size_t>(end - text.data())))
    if (c != ' ') name += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  const auto found = std::ranges::find(synonyms, name, &Synonym::name);
  if (found == synonyms.end()) return {};
  return fmt::format("{}{}", number * found->times, found->unit);
}

std::unexpected<Error> not_of_form(std::string_view text, std::string_view form, std::span<const Synonym> synonyms) {
  const std::string meant = as_meant(text, synonyms);
  if (!text.empty() && meant == text) return fail(ErrorCode::invalid, fmt::format("'{}' is too large", text));
  return fail(ErrorCode::invalid, meant.empty() ? fmt::format("'{}' is not {}", text, form)
                                                : fmt::format("'{}' is not {}: write \"{}\"", text, form, meant));
}

Result<std::uint64_t> parse_with(std::string_view text, std::span<const Unit> units, std::string_view examples,
                                 std::span<const Synonym> synonyms = {}) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{}) return not_of_form(text, examples, synonyms);
  const std::string_view name = text.substr(static_cast<std::size_t>(end - text.data()));
  const auto unit = std::ranges::find(units, name, &Unit::name);
  if (unit == units.end()) return not_of_form(text, examples, synonyms);
  if (number > UINT64_MAX / unit->factor) return fail(ErrorCode::invalid, fmt::format("'{}' is too large", text));
  return number * unit->factor;
}

std::string text_with(std::uint64_t value, std::span<const Unit> units) {
  const Unit* best = &units.front();
  for (const Unit& unit : units)
    if (value != 0 && value % unit.factor == 0) best = &unit;
  return fmt::format("{}{}", value / best->factor, best->name);
}

}  // namespace

std::string duration_text(Duration duration) {
  return text_with(static_cast<std::uint64_t>(duration.count()), durations);
}

std::string size_text(std::uint64_t bytes) { return text_with(bytes, sizes); }

Result<Duration> parse_duration(std::string_view text) {
  if (const auto duration = parse_duration_text(text)) return *duration;
  return not_of_form(text, duration_examples, duration_synonyms);
}

Result<std::uint64_t> parse_size(std::string_view text) {
  return parse_with(text, sizes, "a size like \"64KiB\", \"256MiB\" or \"2GiB\"", size_synonyms);
}

Result<std::uint64_t> parse_number(std::string_view text) {
  return parse_with(text, std::span(sizes).first(1), "a whole number");
}

}  // namespace starling::runtime
