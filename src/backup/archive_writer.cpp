#include "backup/archive_writer.hpp"

#include <ctime>

#include "backup/core/tar_header.hpp"
#include "base/ensure.hpp"

namespace starling::backup {

File ArchiveWriter::create(const std::string& name) {
  ensure(file_.empty(), "the files of an archive do not overlap");
  file_ = name;
  pieces_ = 0;
  piece_.clear();
  piece_.reserve(piece_bytes);
  return File(static_cast<File::Sink&>(*this));
}

Outcome<> ArchiveWriter::write(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::string_view part = bytes.substr(0, piece_bytes - piece_.size());
    piece_ += part;
    bytes.remove_prefix(part.size());
    if (piece_.size() < piece_bytes) break;
    if (auto written = write_piece(); !written) return written;
    piece_.clear();
    ++pieces_;
  }
  return {};
}

Outcome<> ArchiveWriter::commit() {
  auto written = write_piece();
  file_.clear();
  return written;
}

Outcome<> ArchiveWriter::write_piece() {
  output_.write(
      encode_tar_header({piece_name(file_, pieces_), piece_.size()}, static_cast<std::uint64_t>(std::time(nullptr))));
  output_.write(piece_);
  output_.write(std::string(tar_padding(piece_.size()), '\0'));
  ends_.add_piece(file_, piece_);
  return output_.flush();
}

Outcome<> ArchiveWriter::finish() {
  ensure(file_.empty(), "an archive ends after its last file");
  output_.write(std::string(2 * tar_block_bytes, '\0'));
  return output_.sync();
}

}  // namespace starling::backup
