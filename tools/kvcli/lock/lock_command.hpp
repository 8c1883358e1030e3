#pragma once

#include "kvcli/parsing/grammar_builder.hpp"

namespace starling::cli {

/// Adds `lock`, which runs a program while it holds a lock.
void add_lock_command(const Builder& build);

}  // namespace starling::cli
