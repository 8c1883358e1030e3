#pragma once

#include <map>

#include "backup/file.hpp"

/// A tar header states the length of its file, so an archive holds a long file in *pieces*: NAME, NAME.1, NAME.2 and so
/// on. All but the last are full, and the last may be empty.
namespace starling::backup {

inline constexpr std::size_t piece_bytes = std::size_t{8} << 20;

std::string piece_name(const std::string& file, std::uint64_t number);

/// Reads a file in the directory of a backup. It is in pieces if that directory was extracted from an archive.
class PiecedFile {
 public:
  static Outcome<PiecedFile> open(const std::string& path);
  static Outcome<std::string> read_whole(const std::string& path);

  std::uint64_t size() const { return size_; }
  Outcome<std::string> read(std::uint64_t offset, std::size_t bytes);

 private:
  PiecedFile(std::string path, File first) : path_(std::move(path)), piece_(std::move(first)) {}

  std::string path_;
  File piece_;
  std::uint64_t number_{};  ///< of `piece_`
  std::uint64_t last_{};
  std::uint64_t size_{};
};

/// Remembers the last 8 bytes of the files that pass through an archive. In a file of blocks they are the checksum.
class FileEnds {
 public:
  void add_piece(const std::string& file, std::string_view piece);
  std::string of(const std::string& file) const { return ends_.contains(file) ? ends_.at(file) : ""; }

 private:
  std::map<std::string, std::string> ends_;
};

}  // namespace starling::backup
