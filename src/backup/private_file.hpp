#pragma once

#include <string>
#include <string_view>

#include "backup/environment.hpp"

/// Files that only their owner may read. Each appears whole and durable, or not at all.
namespace starling::backup {

/// Creates a file with mode 0600. Fails if the name exists, even as a dangling link.
Outcome<> create_private_file(const std::string& path, std::string_view content);

/// Returns the file that `path` links to, or `path` if it is no symbolic link.
std::string follow_links(const std::string& path);

/// Renames `replacement` to the existing file `path`, in the same directory. The file keeps its owner and group, and
/// mode 0640 if it had that, so that the service that reads it still can.
Outcome<> replace_private_file(const std::string& path, const std::string& replacement);

}  // namespace starling::backup
