#pragma once

#include <string>
#include <string_view>

#include "backup/environment.hpp"

/// New files are private, and rewritten ones keep their readers. Each appears whole and durable, or not at all.
namespace starling::backup {

/// Gives an open file the owner, group, mode, ACL and SELinux label of `original`, if that exists. Fails if the caller
/// may not. Every command calls this for a file that is going to replace another.
Outcome<> copy_access(const std::string& original, int descriptor);

/// Creates a file with mode 0600, or with the access of the file that it `replaces` later. Fails if the name exists,
/// even as a dangling link.
Outcome<> create_private_file(const std::string& path, std::string_view content, const std::string& replaces = {});

/// Returns the file that `path` links to, or `path` if it is no symbolic link.
std::string follow_links(const std::string& path);

/// Renames a file that was created to replace `path`.
Outcome<> install_replacement(const std::string& path, const std::string& replacement);

/// Replaces the content of a file, or of the file that it links to.
Outcome<> rewrite_file(const std::string& path, std::string_view content);

}  // namespace starling::backup
