#pragma once

#include <optional>
#include <string_view>

#include "port/client.hpp"

/// Warnings about disk and memory. `node` is the subject: "this node" or "node 'n2'".
namespace starling::health {

/// Reports a disk that is out of inodes, full, or nearly filled by the node's data.
std::optional<port::Problem> disk_problem(const wire::Usage& usage, std::string_view node);
/// Reports an index that is full or nearly so.
std::optional<port::Problem> memory_problem(const wire::Usage& usage, std::string_view node);

}  // namespace starling::health
