#pragma once

#include <functional>

#include "backup/core/tar_header.hpp"
#include "backup/pieces.hpp"
#include "os/line_reader.hpp"

namespace starling::backup {

/// Reads the files of a tar archive once, in their order. Holds one piece in memory, and the files given to keep().
/// After a fault of the archive itself, such as its truncation, every call fails.
class ArchiveReader {
 public:
  /// `name` stands for the input in messages.
  ArchiveReader(std::string name, os::LineReader input) : name_(std::move(name)), input_(std::move(input)) {}

  /// Skips the rest of the open file, and returns whether the next one has this name.
  bool is_next(const std::string& file);
  /// Reads the next file into memory, where it replaces an earlier one of that name.
  Outcome<> keep(const std::string& file);
  Outcome<std::string> kept(const std::string& file) const;

  /// Moves to the start of a file. It must be the next one, a kept one, or the one that was just sampled.
  Outcome<> open(const std::string& file);
  /// Returns exactly so many further bytes of the open file.
  Outcome<std::string> read(std::uint64_t bytes);
  bool at_end_of_file();
  /// Runs `visit`, during which a file ends with its first piece.
  void sample(const std::function<void()>& visit);

  /// Checks that the archive ends here, and that nothing follows it.
  Outcome<> finish();
  bool failed() const { return !status_; }
  const FileEnds& ends() const { return ends_; }

 private:
  /// Records the first fault, and returns that.
  std::unexpected<Failure> fail(std::string_view fault);
  Outcome<std::string> take(std::size_t bytes);
  /// Reads the next header into `next_`, unless that has one. At the end of the archive its name is empty.
  Outcome<> peek();
  Outcome<> load_piece(const std::string& file, std::uint64_t number);
  Outcome<> skip_file();

  std::string name_;
  os::LineReader input_;
  Outcome<> status_;
  std::optional<TarEntry> next_;
  std::string file_;
  std::string piece_;
  std::uint64_t number_{};  ///< of `piece_`
  std::size_t at_{};        ///< in `piece_`
  bool continues_{};        ///< the file has another piece
  bool sampling_{};
  std::map<std::string, std::string> kept_;
  FileEnds ends_;
};

}  // namespace starling::backup
