#pragma once

#include <cstdint>
#include <filesystem>
#include <set>

#include "base/error.hpp"

/// The data directories of a machine's nodes. The first node has `node.data_dir`. The others are inside it, because a
/// service or a container may be able to write nowhere else.
namespace starling::runtime {

/// Returns the directory of the node with this number, counted from 1.
std::filesystem::path node_directory(const std::filesystem::path& data_dir, std::uint32_t number);
/// Returns N for a directory that is named like that of node N, and otherwise 1.
std::uint32_t directory_number(const std::filesystem::path& directory);
/// Returns the numbers, from 2, of the directories that may hold a member's data.
std::set<std::uint32_t> occupied_directories(const std::filesystem::path& data_dir);
/// Returns how many of the machine's nodes use the file system of this node's directory.
std::uint32_t disk_sharers(const std::filesystem::path& directory);

/// Durably creates the directory, or withdraws its mark. Call it before its node runs.
Result<> occupy_directory(const std::filesystem::path& directory);
/// Marks the directory of a node that has handed over its data. If the mark is lost, the node only runs once more.
void vacate_directory(const std::filesystem::path& directory);

}  // namespace starling::runtime
