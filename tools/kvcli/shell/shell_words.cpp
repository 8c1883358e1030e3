#include "kvcli/shell/shell_words.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace starling::cli {
namespace {

constexpr std::string_view blanks = " \t\r\n\v\f";
constexpr std::string_view quotes = "\"'`";

bool is_quote(char letter) { return quotes.find(letter) != quotes.npos; }

/// Removes and returns the quoted word at the start of `line`.
std::expected<std::string, std::string> take_quoted(std::string_view& line) {
  const char quote = line.front();
  std::string word;
  for (std::size_t at = 1; at < line.size(); ++at) {
    const std::size_t after = std::min(line.find_first_not_of('\\', at), line.size());
    const std::size_t backslashes = after - at;
    if (after == line.size() || line[after] != quote) {  // literal backslashes
      word += line.substr(at, backslashes + 1);
      at = after;
      continue;
    }
    word.append(backslashes / 2, '\\');
    at = after;
    if (backslashes % 2 == 0) {
      line.remove_prefix(at + 1);
      if (line.empty() || blanks.find(line.front()) != blanks.npos) return word;
      return std::unexpected(fmt::format(
          "put a space after the closing {}, or write \\{} to include the quote in the word", quote, quote));
    }
    word += quote;
  }
  return std::unexpected(fmt::format(
      "the closing {0} is missing. If the word ends with a backslash, double that backslash: \\\\{0}", quote));
}

/// Locates the quoted value in --flag="two words".
std::size_t quoted_value(std::string_view line) {
  const std::size_t equals = std::min(line.find_first_of("= \t"), line.size());
  const bool quoted =
      line.starts_with('-') && equals + 1 < line.size() && line[equals] == '=' && is_quote(line[equals + 1]);
  return quoted ? equals + 1 : 0;
}

}  // namespace

std::expected<std::vector<std::string>, std::string> words_of(std::string_view line) {
  std::vector<std::string> words;
  for (;;) {
    line.remove_prefix(std::min(line.find_first_not_of(blanks), line.size()));
    if (line.empty()) return words;
    std::string begun;
    if (const std::size_t value = quoted_value(line); value > 0) {
      begun = line.substr(0, value);
      line.remove_prefix(value);
    }
    if (is_quote(line.front())) {
      auto quoted = take_quoted(line);
      if (!quoted) return std::unexpected(std::move(quoted).error());
      words.push_back(begun + *quoted);
    } else {
      const std::size_t end = std::min(line.find_first_of(blanks), line.size());
      words.emplace_back(line.substr(0, end));
      line.remove_prefix(end);
    }
  }
}

}  // namespace starling::cli
