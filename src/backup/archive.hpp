#pragma once

#include "backup/chain.hpp"
#include "os/line_reader.hpp"

/// Reads the manifests of a streamed backup. An unfinished one comes first, with all that a restore needs to begin. The
/// finished one comes last, and only it proves that the backup is whole.
namespace starling::backup {

/// Returns whether a path names an archive or another stream, rather than a directory. "-" is standard input.
bool names_stream(const std::string& path);
/// Opens such a path, and decompresses gzip. Fails for a terminal, and if the input is empty.
Outcome<os::LineReader> open_stream(const std::string& path);
/// Returns whether the input begins like a tar archive, without consuming it.
bool is_archive(os::LineReader& input);

/// Reads up to the first partition. Returns a chain of one unfinished backup, whose files can be read once, in order.
Outcome<Chain> open_archive(const std::string& path, os::LineReader input, const FileKeys& keys);
/// Reads all that follows the keys, and checks that it belongs to them. Returns the finished manifest.
Outcome<Metadata> finish_archive(const ChainLink& opened);

}  // namespace starling::backup
