#pragma once

#include <string>
#include <vector>

#include "cli/backup/export.hpp"
#include "cli/parsing/grammar_builder.hpp"

namespace starling::cli {

/// --bucket as all commands share it, but it may come several times.
void add_buckets(CLI::App* command, std::vector<std::string>& names);
/// Those that were named, for this command or before it; none: all.
Buckets buckets_of(const Builder& build, std::vector<std::string> names);

}  // namespace starling::cli
