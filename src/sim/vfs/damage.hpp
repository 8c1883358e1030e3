#pragma once

#include <cstdint>
#include <string>

#include "sim/vfs/file_system.hpp"

namespace starling::sim::vfs {

/// The file-system faults of "Redundancy Does Not Imply Fault Tolerance" (Ganesan et al., FAST 2017), and lost files.
enum class Damage : std::uint8_t { flipped_bit, junk_block, zeroed_block, unreadable_block, truncated, missing };

/// Damages a file at byte `offset`, or the block around it. `missing` requires that no process has the file open.
void damage_file(FileSystem& files, const std::string& name, std::uint64_t offset, Damage damage);

}  // namespace starling::sim::vfs
