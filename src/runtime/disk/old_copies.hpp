#pragma once

#include <filesystem>

#include "storage/erasure_commands.hpp"

namespace starling::runtime {

/// Deletes the copies of the data that a conversion or a salvage has left in the data directory, as far as the command
/// allows. While one remains, the answer says that nothing is erased.
void erase_old_copies(const std::filesystem::path& directory, const storage::EraseFiles& erase,
                      storage::EraseFilesAnswer& answer);

}  // namespace starling::runtime
