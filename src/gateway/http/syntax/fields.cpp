#include "gateway/http/syntax/fields.hpp"

#include <algorithm>
#include <charconv>

namespace starling::gateway::http {

std::string lower(std::string_view text) {
  std::string small(text);
  for (char& letter : small)
    if (letter >= 'A' && letter <= 'Z') letter = static_cast<char>(letter - 'A' + 'a');
  return small;
}

std::string_view trimmed(std::string_view text) {
  while (text.starts_with(' ') || text.starts_with('\t')) text.remove_prefix(1);
  while (text.ends_with(' ') || text.ends_with('\t')) text.remove_suffix(1);
  return text;
}

std::string_view take_until(std::string_view& rest, char separator) {
  const std::string_view taken = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(taken.size() + 1, rest.size()));
  return taken;
}

std::optional<std::uint64_t> read_natural(std::string_view text, int base) {
  std::uint64_t number{};
  const auto read = std::from_chars(text.data(), text.data() + text.size(), number, base);
  if (read.ec != std::errc{} || read.ptr != text.data() + text.size()) return std::nullopt;
  return number;
}

Accepted read_accept(const Request& request) {
  Accepted accepted;
  const std::string field = lower(request.field("accept"));
  for (std::string_view rest = field; !rest.empty();) {
    std::string_view range = take_until(rest, ',');
    auto& [type, weight] = accepted.emplace_back(trimmed(take_until(range, ';')), 1.0);
    while (!range.empty())
      if (const auto parameter = trimmed(take_until(range, ';')); parameter.starts_with("q="))
        std::from_chars(parameter.data() + 2, parameter.data() + parameter.size(), weight);
  }
  return accepted;
}

double weight_of(const Accepted& accepted, std::string_view type) {
  for (const auto& [range, weight] : accepted)
    if (range == type) return weight;
  return 0;
}

std::string_view read_content_type(const Request& request) {
  const std::string_view type = request.field("content-type");
  // curl -d and others send this type by default, whatever the body is.
  return type.starts_with("application/x-www-form-urlencoded") ? std::string_view() : type;
}

Precondition read_precondition(const Request& request) {
  // A compressing proxy marks our tags as weak, but they still identify the stored values.
  const auto tags_of = [&](std::string_view name) {
    std::vector<std::string> tags;
    for (std::string_view rest = request.field(name); !rest.empty();)
      if (const auto tag = trimmed(take_until(rest, ',')); !tag.empty())
        tags.emplace_back(tag.substr(tag.starts_with("W/") ? 2 : 0));
    return tags;
  };
  Precondition precondition{.none_match = tags_of("if-none-match")};
  if (request.has("if-match")) precondition.match = tags_of("if-match");
  return precondition;
}

}  // namespace starling::gateway::http
