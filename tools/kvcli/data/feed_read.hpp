#pragma once

#include "kvcli/parsing/grammar_builder.hpp"

namespace starling::cli {

/// Adds `read` to the group `feed`.
void add_feed_read_command(const Builder& build, CLI::App& feed);

}  // namespace starling::cli
