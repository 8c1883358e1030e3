#pragma once

#include "kvcli/parsing/grammar_builder.hpp"

namespace starling::cli {

void add_reclaim_command(const Builder& build);
/// Prints each kind of garbage and what it waits for; nothing if there is none.
void print_garbage(const api::Status& status);
void print_erasure(const api::Erasure& erasure);

}  // namespace starling::cli
