#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "kvcheck/recording.hpp"

namespace starling::kvcheck {

/// Applies every rule, and returns the verdict as docs/history.md describes it.
nlohmann::json judge(const Recording& run);

/// Formats a verdict for the terminal.
std::string text_of(const nlohmann::json& verdict);

}  // namespace starling::kvcheck
