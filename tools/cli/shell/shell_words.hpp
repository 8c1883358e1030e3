#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace starling::cli {

/// The quoting rules, for the shell's help.
inline constexpr std::string_view shell_words_rule =
    "Blanks separate words. A word that begins with \", ' or ` ends at the next one and holds blanks, or nothing;\n"
    "a backslash before that quote keeps it, two are one. All else is as typed, backslashes too: \"C:\\temp\\new\".";

/// Splits a line into words, or returns an error with the remedy.
std::expected<std::vector<std::string>, std::string> words_of(std::string_view line);

}  // namespace starling::cli
