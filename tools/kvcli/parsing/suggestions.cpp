#include "kvcli/parsing/suggestions.hpp"

#include <algorithm>
#include <cctype>
#include <utility>

#include "base/spelling.hpp"

namespace starling::cli {
namespace {

/// Other stores' names for our commands.
constexpr std::pair<std::string_view, std::string_view> elsewhere[]{
    {"del", "delete"},  {"rm", "delete"},     {"remove", "delete"}, {"unset", "delete"},   {"set", "put"},
    {"add", "put"},     {"write", "put"},     {"update", "put"},    {"read", "get"},       {"cat", "get"},
    {"show", "get"},    {"ls", "list"},       {"keys", "list"},     {"scan", "list"},      {"mset", "mput"},
    {"info", "status"}, {"health", "status"}, {"nodes", "status"},  {"members", "status"}, {"merge", "resolve"}};

constexpr std::size_t edits_max = 2;

bool has(const std::vector<std::string>& names, std::string_view name) { return std::ranges::contains(names, name); }

}  // namespace

std::string closest_name(std::string_view word, const std::vector<std::string>& names) {
  std::string small(word);
  std::ranges::transform(small, small.begin(), [](unsigned char letter) { return std::tolower(letter); });
  if (has(names, small)) return small;
  for (const auto& [other, name] : elsewhere)
    if (other == small && has(names, name)) return std::string(name);
  if (small.size() <= edits_max) return {};
  const auto begun = std::ranges::find_if(names, [&](const std::string& name) { return name.starts_with(small); });
  if (begun != names.end()) return *begun;
  const auto nearest = std::ranges::min_element(names, {}, [&](const std::string& name) { return edits(small, name); });
  return nearest != names.end() && edits(small, *nearest) <= edits_max ? *nearest : "";
}

}  // namespace starling::cli
