#include "kvcli/parsing/usage_errors.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <vector>

#include "kvcli/output/output.hpp"
#include "kvcli/parsing/position.hpp"
#include "kvcli/parsing/suggestions.hpp"
#include "security/secret.hpp"

namespace starling::cli {
namespace {

/// Returns the subcommand at which parsing failed.
const CLI::App& reached(const CLI::App& grammar) {
  const CLI::App* at = &grammar;
  while (!at->get_subcommands().empty()) at = at->get_subcommands().front();
  return *at;
}

std::vector<std::string> flags_at(const CLI::App* command) {
  std::vector<std::string> flags;
  for (; command != nullptr; command = command->get_parent())
    for (const CLI::Option* option : command->get_options())
      for (const std::string& name : option->get_lnames()) flags.push_back("--" + name);
  return flags;
}

/// Drops the value of a flag and the login of a URL, which may be passwords.
std::string without_password(std::string word) {
  if (word.starts_with("--")) return word.substr(0, word.find('='));
  const std::size_t scheme_end = word.find("://"), login_end = word.rfind('@');
  if (login_end != word.npos && scheme_end < login_end) word.replace(scheme_end, login_end - scheme_end, "://[hidden]");
  return word;
}

std::string unknown_word(const CLI::App& at, const std::string& word) {
  const bool flag = word.starts_with('-');
  const std::vector<std::string> commands = command_names(at);
  if (!flag && commands.empty())
    return fmt::format("'{}' is one word too many for '{}': a key or value with blanks needs quotes around it", word,
                       at.get_name());
  const std::string meant = closest_name(word.substr(0, word.find('=')), flag ? flags_at(&at) : commands);
  std::string words = fmt::format("there is no {} '{}'", flag ? "flag" : "command", word);
  if (!meant.empty()) return words + fmt::format("; did you mean '{}'?", meant);
  if (flag) return words + "; a key or value that begins with '-' comes after '--'";
  if (at.get_option_no_throw("--" + word) != nullptr) return words + fmt::format("; did you mean '--{}'?", word);
  return words + fmt::format("; there are {}", fmt::join(commands, ", "));
}

/// Returns the help's usage line, such as "Usage: kvcli get [OPTIONS] KEY".
std::string usage_of(const CLI::App& grammar) {
  const std::string help = grammar.help();
  const std::size_t begin = help.find("Usage:");
  return begin == help.npos ? "" : help.substr(begin, help.find('\n', begin) - begin) + "\n";
}

/// Returns the option named at the start of a CLI11 error message.
const CLI::Option* named_first(const CLI::App& at, const std::string& words) {
  const std::string name = words.substr(0, words.find_first_of(": "));
  for (const CLI::App* command = &at; command != nullptr; command = command->get_parent())
    if (const CLI::Option* option = command->get_option_no_throw(name)) return option;
  return nullptr;
}

std::string missing(const CLI::App& at, const std::string& words) {
  if (const CLI::Option* option = named_first(at, words)) {
    if (words.contains(": At Most ")) return fmt::format("{} is given more than once", option->get_name());
    if (option->get_positional()) return fmt::format("'{}' needs {}", at.get_name(), form_of(*option));
    return fmt::format("{} needs a value: {}", option->get_name(), form_of(*option));
  }
  const std::vector<std::string> commands = command_names(at);
  if (commands.empty()) return words;
  return fmt::format("'{}' needs a command: {}", at.get_name(), fmt::join(commands, ", "));
}

}  // namespace

std::string usage_message(const CLI::App* grammar, const CLI::Error& error) {
  std::string words = error.what();
  const std::vector<std::string> unknown = grammar->remaining();
  const CLI::App& at = reached(*grammar);
  const auto is = [&](CLI::ExitCodes code) { return error.get_exit_code() == static_cast<int>(code); };
  const bool incomplete = is(CLI::ExitCodes::RequiredError) || is(CLI::ExitCodes::ArgumentMismatch);
  // An unrecognised word may be the cause of a missing argument.
  const bool misread = is(CLI::ExitCodes::ExtrasError) || is(CLI::ExitCodes::RequiredError);
  if (misread && !unknown.empty())
    words = unknown_word(at, without_password(unknown.front()));
  else if (incomplete)
    words = missing(at, words) + "\n" + usage_of(*grammar);
  std::erase(words, '\0');
  if (words.ends_with('\n')) words.pop_back();
  return fmt::format("kvcli: {}\nRun with --help for more information.\n",
                     escape_for(stderr, security::hide_secrets(words), "\n"));
}

}  // namespace starling::cli
