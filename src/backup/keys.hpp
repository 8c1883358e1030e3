#pragma once

#include "backup/environment.hpp"
#include "security/file_keys.hpp"

/// Key files for encrypted backups and exports.
namespace starling::backup {

using security::FileKeys;

/// Writes a new private key to `path` and its public key to `path`.pub. Returns their fingerprint.
Outcome<std::string> create_key_files(const std::string& path);

/// Return the keys of all sources. Each is a file's path or its content, with at least one key.
Outcome<FileKeys> load_public_keys(const std::vector<std::string>& sources);
Outcome<FileKeys> load_private_keys(const std::vector<std::string>& sources);

/// Returns the error for reading an encrypted backup or export without a private key.
std::unexpected<Failure> missing_key_error(std::string_view name, std::string_view encryption = "encrypted");

}  // namespace starling::backup
