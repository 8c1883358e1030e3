#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace starling::cli {

/// The quoting rules, for the shell's help.
inline constexpr std::string_view shell_words_rule =
    "Spaces separate words. If a word is empty or contains spaces, enclose it in \", ' or ` quotes.\n"
    "To include the enclosing quote in the word, put a backslash before it. Directly before that quote,\n"
    "two backslashes stand for one. All other backslashes stay as you type them, as in \"C:\\temp\\new\".";

/// Splits a line into words, or returns an error with the remedy.
std::expected<std::vector<std::string>, std::string> words_of(std::string_view line);

}  // namespace starling::cli
