#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "protocol/option.hpp"
#include "starling/types.hpp"

/// What the flags of several programs have in common.
namespace starling::tools {

/// Each adds the flag of an option of the method table, with the table's name, limits and help.
CLI::Option* add_flag(CLI::App& app, const protocol::Option& option, bool& into);
/// Of a choice, true stands for the first.
CLI::Option* add_flag(CLI::App& app, const protocol::Option& option, std::optional<bool>& into);
/// The flag is repeatable, and its values are taken literally.
CLI::Option* add_flag(CLI::App& app, const protocol::Option& option, std::set<std::string>& into);
/// These hand the value to `set`.
CLI::Option* add_flag(CLI::App& app, const protocol::Option& option, std::function<void(std::string)> set);
CLI::Option* add_flag(CLI::App& app, const protocol::Option& option, std::function<void(std::uint64_t)> set);
CLI::Option* add_flag(CLI::App& app, const protocol::Option& option,
                      std::function<void(std::chrono::milliseconds)> set);
CLI::Option* add_flag(CLI::App& app, const protocol::Option& option, std::function<void(api::Level)> set);
/// Stores a text, a number, a time or a level, also in an optional.
template <class T>
CLI::Option* add_flag(CLI::App& app, const protocol::Option& option, T& into) {
  using Plain = typename decltype(std::optional(into))::value_type;
  using Parsed = std::conditional_t<std::integral<Plain>, std::uint64_t, Plain>;
  return add_flag(app, option, std::function([&into](Parsed value) { into = static_cast<Plain>(value); }));
}

/// A flag that takes a duration (base/duration_text.hpp).
CLI::Option* add_duration(CLI::App& app, const std::string& names, std::chrono::milliseconds& into,
                          const std::string& help);

/// Makes a flag take client addresses, separated by commas and with the standard port by default, or STARLING_NODE.
CLI::Option* as_node_list(CLI::Option* option);

/// Adds --login and --cluster-key, which exclude each other, for the ClientOptions fields of those names. Neither reads
/// STARLING_LOGIN: Client::open() does.
void add_login(CLI::App& app, std::string& login, std::string& cluster_key);

/// Adds --zone, whose default is STARLING_ZONE.
void add_zone(CLI::App& app, std::string& zone);

/// Checks whose messages say what would be right.
CLI::Validator one_of(const std::vector<std::string>& words);
CLI::Validator whole_number(std::uint64_t least, std::uint64_t most = UINT64_MAX);

}  // namespace starling::tools
