#pragma once

#include "storage/log/free_space.hpp"

namespace starling::storage::log {

/// Runs EraseFiles. A position is the number of a segment, and is erased once that segment has been compacted.
Result<EraseFilesAnswer> erase_step(Store& store, FreeSpace& space, const EraseFiles& erase);

}  // namespace starling::storage::log
