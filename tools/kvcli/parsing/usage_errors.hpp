#pragma once

#include <string>

#include <CLI/CLI.hpp>

namespace starling::cli {

/// Formats a usage error with its remedy.
std::string usage_message(const CLI::App* grammar, const CLI::Error& error);

}  // namespace starling::cli
