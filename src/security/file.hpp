#pragma once

#include <string>

#include "base/error.hpp"

namespace starling::security {

/// Reads a key, certificate or login file of at most 1 MiB. An error reads well after the file's name and a colon.
Result<std::string> read_small_file(const std::string& path);

}  // namespace starling::security
