#pragma once

#include <string>
#include <vector>

#include "starling/types.hpp"

namespace starling::cli {

/// Returns the paragraphs of `kvcli status` about security and an unfinished upgrade. None of them is a problem that
/// changes the exit code.
std::vector<std::string> security_summary(const api::Status& status);
/// Returns a warning if a member accepts plain connections although it has a key or is reachable beyond loopback, and
/// otherwise an empty string.
std::string plain_warning(const api::Status& status);

}  // namespace starling::cli
