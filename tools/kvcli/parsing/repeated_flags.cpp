#include "kvcli/parsing/repeated_flags.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>

#include "base/host_port.hpp"
#include "kvcli/parsing/position.hpp"

namespace starling::cli {
namespace {

bool is_repeatable(const CLI::Option* option) {
  return option->nonpositional() && option->get_allow_extra_args() &&
         option->get_multi_option_policy() == CLI::MultiOptionPolicy::TakeAll;
}

void take_one_word_each(CLI::App& command) {
  for (CLI::Option* option : command.get_options([](const CLI::Option* each) { return is_repeatable(each); }))
    option->allow_extra_args(false);
  for (CLI::App* each : command.get_subcommands([](const CLI::App*) { return true; })) take_one_word_each(*each);
}

/// Returns false if the word's form shows that it is no further value of the flag.
bool fits_flag(const CLI::Option& flag, const std::string& word) {
  if (flag.check_lname("node")) return parse_host_port(word.substr(0, word.find(','))).has_value();
  const std::filesystem::path path(word);
  std::error_code ignored;
  return word != "-" && !word.contains('/') && !word.contains(".json") && !word.contains(".ndjson") &&
         path.extension() != ".gz" && !std::filesystem::exists(path, ignored);
}

/// Returns the number of words that the command's arguments take at least, and at most.
std::pair<std::size_t, std::size_t> argument_bounds(const CLI::App& command) {
  std::size_t least = 0, most = 0;
  for (const CLI::Option* option : command.get_options()) {
    if (!option->get_positional()) continue;
    least += option->get_required() ? 1U : 0U;
    most += static_cast<std::size_t>(std::max(option->get_items_expected_max(), 1));
  }
  return {least, most};
}

}  // namespace

std::vector<std::string> repeat_flags(CLI::App& grammar, const std::vector<std::string>& words) {
  const LineParts parts = parts_of(grammar, words);
  const auto [least, most] = argument_bounds(*parts.command);
  std::size_t arguments = parts.arguments;
  std::map<std::size_t, const CLI::Option*> values;  // the flag of each further value, by its index in `words`
  std::vector<std::size_t> undecided;
  std::size_t last_argument = 0;
  for (const auto& [index, flag, command] : parts.further_values) {
    if (!is_repeatable(flag)) continue;  // a list, as in `cluster plan --join a b`, whose command has no arguments
    const bool may_be_argument = command == parts.command && arguments < most;
    if (may_be_argument && (!fits_flag(*flag, words[index]) || last_argument + 1 == index)) {
      last_argument = index;
      ++arguments;
      continue;
    }
    values[index] = flag;
    if (may_be_argument) undecided.push_back(index);
  }
  // A command that lacks a required argument takes the last words. No script can rely on another reading: that failed.
  const bool lacks_argument = arguments < least;
  for (; !undecided.empty() && arguments < (lacks_argument ? most : 0); undecided.pop_back(), ++arguments)
    values.erase(undecided.back());
  if (!undecided.empty() && arguments < most) {
    const std::string flag = values.at(undecided.back())->get_name();
    throw CLI::ValidationError(fmt::format(
        "'{0}' could be another value of {1}, or an argument of '{2}': write '{1} {0}', or put it before {1}",
        words[undecided.back()], flag, parts.command->get_name()));
  }

  take_one_word_each(grammar);
  std::vector<std::string> explicit_words;
  for (std::size_t index = 0; index < words.size(); ++index) {
    if (values.contains(index)) explicit_words.push_back(values[index]->get_name());
    explicit_words.push_back(words[index]);
  }
  return explicit_words;
}

}  // namespace starling::cli
