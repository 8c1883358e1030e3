#pragma once

#include <cstdint>

namespace starling::backup {

/// What a restore did to a saved key.
enum class Fate : std::uint8_t {
  written,
  unchanged,  ///< the key already had the saved values
  kept,       ///< the key has other values, or another deadline
  deleted,    ///< the key was deleted since, and stays so
  expired,
  removed,  ///< the backup has a delete, which removed values of the key
  none,     ///< the backup has a delete, which changed nothing
};

}  // namespace starling::backup
