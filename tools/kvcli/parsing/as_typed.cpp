#include "kvcli/parsing/as_typed.hpp"

#include <algorithm>

#include "kvcli/parsing/repeated_flags.hpp"

namespace starling::cli {
namespace {

/// Cannot occur in arguments. Appending it stops CLI11 from seeing a bracketed list or a command terminator, and from
/// taking the next word as the value of `--option=`.
constexpr char guard = '\0';

void take_guards_off(CLI::App& grammar) {
  for (CLI::Option* option :
       grammar.get_options([](const CLI::Option* each) { return each->get_items_expected_max() > 0; }))
    option->transform([](std::string value) {
      if (value.ends_with(guard)) value.pop_back();
      return value;
    });
  for (CLI::App* command : grammar.get_subcommands([](const CLI::App*) { return true; })) take_guards_off(*command);
}

}  // namespace

void parse_as_typed(CLI::App& grammar, std::vector<std::string> words) {
  words = repeat_flags(grammar, words);
  take_guards_off(grammar);
  for (std::string& word : words)
    if (word.ends_with(']') || word == "++" || (word.starts_with("--") && word.ends_with('='))) word += guard;
  std::ranges::reverse(words);  // CLI11 expects reverse order
  grammar.parse(std::move(words));
}

}  // namespace starling::cli
