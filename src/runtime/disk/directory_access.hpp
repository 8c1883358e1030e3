#pragma once

#include <filesystem>

#include "base/error.hpp"

namespace starling::runtime {

/// Whether this process may keep data there: in the directory and the files in it, or where it is to be made. An error
/// names what is in the way, whose that is, and who kvnode runs as.
Result<> check_rights(const std::filesystem::path& directory);

}  // namespace starling::runtime
