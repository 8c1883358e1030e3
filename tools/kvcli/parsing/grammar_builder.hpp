#pragma once

#include <charconv>
#include <functional>
#include <memory>
#include <string>

#include <CLI/CLI.hpp>

#include "client/options.hpp"
#include "common/common_flags.hpp"
#include "kvcli/output/exit_code.hpp"
#include "kvcli/session/session.hpp"

namespace starling::cli {

/// Where commands are added: their arguments must live as long as the grammar.
struct Builder {
  CLI::App& app;
  Session& session;
  ExitCode& exit_code;

  template <class Arguments>
  CLI::App* command(CLI::App& parent, const std::string& name, const std::string& help,
                    std::shared_ptr<Arguments> arguments, ExitCode (*run)(Session&, const Arguments&)) const {
    return command(parent, name, help, [&in = session, arguments, run] { return run(in, *arguments); });
  }
  template <class Arguments>
  CLI::App* command(CLI::App& parent, const std::string& name, const std::string& help,
                    std::shared_ptr<Arguments> arguments,
                    ExitCode (*run)(Session&, api::Client&, const Arguments&)) const {
    return command(parent, name, help, [=](Session& in, api::Client& client) { return run(in, client, *arguments); });
  }
  /// Adds a command that runs with the session's client.
  CLI::App* command(CLI::App& parent, const std::string& name, const std::string& help,
                    std::function<ExitCode(Session&, api::Client&)> run) const {
    return command(parent, name, help, [&in = session, run = std::move(run)] {
      const auto client = in.client();
      return client ? run(in, **client) : report(client.error());
    });
  }
  CLI::App* command(CLI::App& parent, const std::string& name, const std::string& help,
                    std::function<ExitCode()> run) const {
    CLI::App* added = parent.add_subcommand(name, help)->fallthrough();
    added->callback([code = &exit_code, run = std::move(run)] { *code = run(); });
    return added;
  }
};

/// In place of CLI11's own check, which hides the unknown word behind "a subcommand is required".
void require_command(CLI::App& app);

/// Adds a command that only groups others.
CLI::App* add_group(CLI::App& parent, const std::string& name, const std::string& help);

/// Refuses an empty value, which an unset shell variable gives, where it would mean the same as no flag.
inline void refuse_empty_value(CLI::Option* flag) {
  flag->check(
      [](const std::string& word) { return word.empty() ? "it is empty: give a value, or omit the flag" : ""; });
}

/// Adds a decimal integer. CLI11 would read 010 as octal, and clamp an overflow.
template <class Integer>
CLI::Option* add_decimal(CLI::App* command, const std::string& name, auto& into, const std::string& help) {
  const auto set = [&into, name](const std::string& word) {
    Integer number{};
    const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), number);
    if (error != std::errc() || end != word.data() + word.size())
      throw CLI::ValidationError(name, "'" + word + "' is not a whole number, or is out of range");
    into = number;
  };
  return command->add_option_function<std::string>(name, set, help)->type_name("N");
}

/// Returns the command's flag for an option, or null.
inline CLI::Option* flag_of(CLI::App* command, const protocol::Option& option) {
  return option.flag.empty() ? nullptr : command->get_option_no_throw(std::string(option.flag));
}

/// Adds a flag for each member of `options` that the method takes and the table names a flag for.
template <class Options>
void add_method_flags(CLI::App* command, const protocol::Method& method, Options& options) {
  constexpr protocol::Options of_session{&protocol::bucket, &protocol::r, &protocol::w};
  const auto add = [&](const protocol::Option& option, auto& member) {
    if (!option.flag.empty() && method.has(option) && !of_session.contains(&option))
      tools::add_flag(*command, option, member);
  };
  client::for_each_option(options, add);
  if constexpr (std::same_as<Options, api::WriteOptions>) client::for_each_value_option(options, add);
  for (const protocol::Option* option : method.options)
    for (const protocol::Option* other : {option->excludes, option->flag_excludes})
      if (other != nullptr && flag_of(command, *option) && flag_of(command, *other))
        flag_of(command, *option)->excludes(flag_of(command, *other));
}

}  // namespace starling::cli
