#pragma once

#include "backup/pieces.hpp"

namespace starling::backup {

/// Writes the files of a backup as a tar archive, one after the other. Holds one piece in memory.
class ArchiveWriter final : private File::Sink {
 public:
  explicit ArchiveWriter(File output) : output_(std::move(output)) {}
  ArchiveWriter(ArchiveWriter&&) = delete;

  /// Begins the next file. The previous one must have been committed.
  File create(const std::string& name);
  /// Ends the archive, and makes it durable if the output is a file.
  Outcome<> finish();
  const FileEnds& ends() const { return ends_; }

 private:
  Outcome<> write(std::string_view bytes) override;
  Outcome<> commit() override;
  std::uint64_t position() const override { return pieces_ * piece_bytes + piece_.size(); }
  Outcome<> write_piece();

  File output_;
  std::string file_;        ///< empty between two files
  std::uint64_t pieces_{};  ///< that are written of it
  std::string piece_;
  FileEnds ends_;
};

}  // namespace starling::backup
