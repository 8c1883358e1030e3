#pragma once

#include <cstddef>

#include "base/bytes.hpp"

/// How many writes to watched collections a replica remembers (storage/changes/item_changes.hpp).
namespace starling::ring {

inline constexpr std::size_t remembered_change_bytes = std::size_t{12} * 1024 * 1024;
constexpr std::size_t bytes_of_change(BytesView sort_key) { return 192 + sort_key.size(); }

}  // namespace starling::ring
