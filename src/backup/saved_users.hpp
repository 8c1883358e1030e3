#pragma once

#include <filesystem>
#include <vector>

#include "backup/metadata.hpp"
#include "starling/users.hpp"

/// The users in a backup: names, grants and token hashes, in users.json or its encrypted form.
namespace starling::backup {

/// Writes users.json, unless there are no users, and records its checksum in `metadata`.
Outcome<> save_users(const std::filesystem::path& directory, const std::vector<api::User>& users, Metadata& metadata);
/// Returns the saved users, or none of a locked backup. Fails if the file is missing, damaged or from another backup.
Outcome<std::vector<api::User>> load_users(const std::filesystem::path& directory, const Metadata& metadata);

/// Returns "1 user" or "2 users".
std::string count_users(std::size_t count);

}  // namespace starling::backup
