#pragma once

#include "kvcli/parsing/grammar_builder.hpp"

namespace starling::cli {

void add_restore_command(const Builder& build);

}  // namespace starling::cli
