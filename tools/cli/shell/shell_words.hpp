#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace starling::cli {

/// The rule, as the shell's help tells it.
inline constexpr std::string_view shell_words_rule =
    "Blanks separate words. A word that begins with \", ' or ` ends at the next one and holds blanks, or nothing;\n"
    "a backslash before that quote keeps it, two are one. All else is as typed, backslashes too: \"C:\\temp\\new\".";

/// The words of a line. An error says what to write instead.
std::expected<std::vector<std::string>, std::string> words_of(std::string_view line);

}  // namespace starling::cli
