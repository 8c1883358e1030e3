#pragma once

#include <string_view>

namespace starling::cli {

/// The files in completion/.
extern const std::string_view bash_completion, zsh_completion, fish_completion;

}  // namespace starling::cli
