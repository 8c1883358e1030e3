#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "starling/types.hpp"

/// What the flags of several programs have in common.
namespace starling::tools {

/// A flag that takes how many replicas must answer.
CLI::Option* add_level(CLI::App& app, const std::string& names, api::Level& into, const std::string& help);

/// The same for a setting that the word "default" clears.
CLI::Option* add_level(CLI::App& app, const std::string& names, std::optional<api::Level>& into,
                       const std::string& help);

/// Adds --ttl, which takes a positive time, or "never" for zero.
CLI::Option* add_ttl(CLI::App& app, std::optional<std::chrono::milliseconds>& into, const std::string& help);

/// A flag that takes a time with its unit, like 500ms, 5s or 2m.
CLI::Option* add_duration(CLI::App& app, const std::string& names, std::chrono::milliseconds& into,
                          const std::string& help);

/// Adds --login and --cluster-key, which exclude each other, for the ClientOptions fields of those names. Neither reads
/// STARLING_LOGIN: Client::open() does.
void add_login(CLI::App& app, std::string& login, std::string& cluster_key);

/// Adds --zone, whose default is STARLING_ZONE.
void add_zone(CLI::App& app, std::string& zone);

/// Checks whose messages say what would be right.
CLI::Validator one_of(const std::vector<std::string>& words);
CLI::Validator whole_number(std::uint64_t least);

}  // namespace starling::tools
