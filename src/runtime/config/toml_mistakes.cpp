#include "runtime/config/toml_mistakes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "runtime/config/settings_keys.hpp"

namespace starling::runtime {

namespace {

using namespace std::string_view_literals;

std::string_view trimmed(std::string_view text) {
  const std::size_t begin = text.find_first_not_of(" \t\r");
  if (begin == text.npos) return {};
  return text.substr(begin, text.find_last_not_of(" \t\r") + 1 - begin);
}

/// Strips surrounding quotes, including typographic ones.
std::string_view without_quotes(std::string_view value) {
  constexpr std::array quotes{"\""sv, "'"sv, "\u201c"sv, "\u201d"sv, "\u201e"sv, "\u2018"sv, "\u2019"sv};
  for (const std::string_view quote : quotes) {
    if (value.starts_with(quote)) value.remove_prefix(quote.size());
    if (value.ends_with(quote)) value.remove_suffix(quote.size());
  }
  return value;
}

std::string list_of(std::string_view value) {
  if (value.starts_with('[')) value.remove_prefix(1);
  if (value.ends_with(']')) value.remove_suffix(1);
  std::string items;
  while (!value.empty()) {
    const std::size_t comma = std::min(value.find(','), value.size());
    if (const auto item = without_quotes(trimmed(value.substr(0, comma))); !item.empty())
      items += fmt::format("{}\"{}\"", items.empty() ? "" : ", ", item);
    value.remove_prefix(std::min(comma + 1, value.size()));
  }
  return "[" + items + "]";
}

/// Returns `value` as valid TOML, or nullopt if the key would reject it anyway.
std::optional<std::string> corrected_value(const Key& key, std::string_view value) {
  constexpr std::array yes{"true"sv, "True"sv, "TRUE"sv, "yes"sv, "on"sv, "1"sv};
  constexpr std::array no{"false"sv, "False"sv, "FALSE"sv, "no"sv, "off"sv, "0"sv};
  if (key.kind == KeyKind::list) return list_of(value);
  std::string plain(without_quotes(value));
  if (key.kind == KeyKind::flag) {
    if (std::ranges::count(yes, plain) != 0) return "true";
    if (std::ranges::count(no, plain) != 0) return "false";
  }
  Settings scratch;
  if (!key.set(scratch, plain) || plain.find_first_of("\"\\") != plain.npos) return {};
  return key.kind == KeyKind::text ? fmt::format("\"{}\"", plain) : plain;
}

}  // namespace

std::optional<std::string> encoding_error(std::string_view text) {
  const auto zeros_at = [&](std::size_t first) { return text.size() >= 4 && text[first] == 0 && text[first + 2] == 0; };
  if (text.starts_with("\xFF\xFE"sv) || text.starts_with("\xFE\xFF"sv) || zeros_at(0) || zeros_at(1))
    return "it is saved as UTF-16: save it as UTF-8";
  return {};
}

std::optional<std::string> corrected_line(std::string_view text, std::size_t line) {
  std::string_view section;
  std::string_view wrong;
  for (std::size_t number = 1; number <= line && !text.empty(); ++number) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    wrong = trimmed(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (wrong.starts_with('[') && wrong.ends_with(']')) section = trimmed(wrong.substr(1, wrong.size() - 2));
  }
  const std::size_t separator = wrong.find_first_of("=:");
  if (separator == wrong.npos) return {};
  const std::string_view name = trimmed(wrong.substr(0, separator));
  const Key* key = find_key(section.empty() ? std::string(name) : fmt::format("{}.{}", section, name));
  if (key == nullptr) return {};
  const std::string_view after = wrong.substr(separator + 1);
  const std::string_view value = trimmed(after.substr(0, after.find(" #")));
  const auto corrected = corrected_value(*key, value);
  if (!corrected || (wrong[separator] == '=' && value == *corrected)) return {};
  return fmt::format("{} = {}", name, *corrected);
}

}  // namespace starling::runtime
