#pragma once

#include "backup/blocks.hpp"
#include "os/line_reader.hpp"

/// An export is its lines, or a fixed first line and encrypted blocks of whole lines.
namespace starling::backup {

/// Where a writer continues a file.
struct ExportOffset {
  std::uint64_t bytes{};
  std::uint64_t checksum{};  ///< of the blocks so far
};

class ExportWriter {
 public:
  /// Creates the file, or cuts it off at `offset`. "-" is standard output.
  static Outcome<ExportWriter> open(const std::string& path, const FileKeys& keys, ExportOffset offset);

  void write(std::string_view line);
  /// Writes a header, checkpoint or trailer, which the public keys can read. Syncs first, so that a power loss cannot
  /// leave a marker without the lines that it vouches for.
  void write_marker(std::string_view line, bool last = false);
  Outcome<> flush();

  bool encrypts() const { return blocks_.encrypts(); }
  File& file() { return blocks_.file(); }

 private:
  explicit ExportWriter(BlockWriter blocks) : blocks_(std::move(blocks)) {}

  BlockWriter blocks_;
  std::string pending_;  ///< lines for the next block
  bool has_lines_{};     ///< since the last marker
};

/// Reads the lines of one or more concatenated exports. Of an encrypted one, private keys yield all lines, public keys
/// the markers, and no keys none.
class ExportReader {
 public:
  ExportReader(const std::string& path, os::LineReader input, FileKeys keys, bool needs_data)
      : path_(path == "-" || path.empty() ? "standard input" : path),
        input_(std::move(input)),
        keys_(std::move(keys)),
        needs_data_(needs_data) {}
  ExportReader(ExportReader&&) = delete;

  /// Returns the next line, or nothing at the end.
  Outcome<std::optional<os::LineReader::Line>> next();
  /// Returns whether the last line was encrypted.
  bool encrypted() const { return encrypted_; }
  /// Returns the offset after the last line, if that was a marker.
  ExportOffset offset() const { return {input_.bytes_read(), blocks_ ? blocks_->checksum() : 0}; }
  os::LineReader& input() { return input_; }

 private:
  Outcome<> read_block();
  Outcome<std::string> take(std::uint64_t bytes);

  std::string path_;
  os::LineReader input_;
  FileKeys keys_;
  bool needs_data_;
  bool encrypted_{};
  std::optional<BlockReader> blocks_;
  std::string block_;
  std::string_view unread_;  ///< of `block_`
  std::size_t number_{};
};

/// Checks a whole encrypted export as far as the keys allow, and writes its lines to `output` unless that is null.
Outcome<> decrypt_export(const std::string& path, os::LineReader input, const FileKeys& keys, File* output);

}  // namespace starling::backup
