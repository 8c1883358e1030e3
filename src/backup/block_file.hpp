#pragma once

#include "backup/blocks.hpp"
#include "backup/metadata.hpp"

/// A file of blocks in the directory of a backup, which is encrypted if the backup is.
namespace starling::backup {

/// Creates the file under a temporary name, for File::commit_as().
Outcome<BlockWriter> create_block_file(const std::filesystem::path& path, const Metadata& metadata);

/// Calls `visit` with each data block and its offset, until it returns false. Returns the size of the file.
Outcome<std::uint64_t> read_block_file(const std::filesystem::path& path, const Metadata& metadata,
                                       const std::function<bool(const BlockReader::Block&, std::uint64_t)>& visit);
/// Reads only one note of an encrypted file: the last, or the one before the offset `note_end`.
Outcome<std::string> read_note(const std::filesystem::path& path, const Metadata& metadata,
                               std::optional<std::uint64_t> note_end = {});
/// Returns the checksum with which a file ends, which covers all of it; empty if the file cannot be read.
std::string last_checksum(const std::filesystem::path& path, const Metadata& metadata);

/// Writes a small file of an encrypted backup, and records its checksum.
Outcome<> save_encrypted(const std::filesystem::path& path, std::string_view content, Metadata& metadata);
/// Checks such a file, and returns its content: empty without a private key.
Outcome<std::string> load_encrypted(const std::filesystem::path& path, const Metadata& metadata);

}  // namespace starling::backup
