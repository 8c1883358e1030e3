#pragma once

#include <string>

#include <CLI/CLI.hpp>

namespace starling::cli {

/// What is wrong with a command line, and the way out.
std::string usage_words(const CLI::App* grammar, const CLI::Error& error);

}  // namespace starling::cli
