#pragma once

#include <string>

namespace starling::tools {

/// Returns the --version text, such as "kvcli 1.2.3".
std::string version_of(const std::string& program);

}  // namespace starling::tools
