#include "backup/import_input.hpp"

#include <fmt/format.h>

#include <utility>

namespace starling::backup {
namespace {

/// Returns the length of the JSON string at the start of `text`, with its quotes, or nothing if it does not end.
std::optional<std::size_t> json_string_length(std::string_view text) {
  for (std::size_t at = 1; at < text.size(); at += text[at] == '\\' ? 2U : 1U)
    if (text[at] == '"') return at + 1;
  return std::nullopt;
}

}  // namespace

Outcome<std::optional<ImportInput::Record>> ImportInput::next() {
  for (;;) {
    if (auto element = next_element(); !element || *element) return element;
    auto line = lines_.next();
    if (line && !*line && depth_ > 0)
      return local_error(fmt::format("the array is cut off after {} elements: it has no closing bracket", elements_));
    if (!line || !*line) return line;
    const std::size_t first = (*line)->text.find_first_not_of(" \t");
    if (!is_array_ && first != std::string::npos) is_array_ = (*line)->text[first] == '[';
    if (!is_array_.value_or(false)) return line;
    line_ = **std::move(line);
    offset_ = 0;
  }
}

Outcome<std::optional<ImportInput::Record>> ImportInput::next_element() {
  while (offset_ < line_.text.size()) {
    const std::string_view rest = std::string_view(line_.text).substr(offset_);
    const char c = rest.front();
    const auto length = c == '"' ? json_string_length(rest) : 1;
    if (!length) return local_error(fmt::format("line {} is cut off: it ends inside a text", line_.number));
    offset_ += *length;
    if (element_.empty() && (c == ' ' || c == '\t' || c == '\r')) continue;
    if (depth_ == 0 && c != '[')
      return local_error(fmt::format("line {} has text after the end of the array", line_.number));
    const bool ends_element = depth_ == 1 && (c == ',' || c == ']');
    if (depth_ > 0 && !ends_element) element_ += rest.substr(0, *length);
    if (c == '[' || c == '{') ++depth_;
    if (c == ']' || c == '}') --depth_;
    if (ends_element && !element_.empty()) return Record{++elements_, std::exchange(element_, {}), true};
  }
  return std::nullopt;
}

}  // namespace starling::backup
