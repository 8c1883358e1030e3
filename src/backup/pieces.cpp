#include "backup/pieces.hpp"

#include <fmt/format.h>

#include <filesystem>

namespace starling::backup {

std::string piece_name(const std::string& file, std::uint64_t number) {
  return number == 0 ? file : fmt::format("{}.{}", file, number);
}

Outcome<PiecedFile> PiecedFile::open(const std::string& path) {
  auto first = File::open(path, "re");
  if (!first) return std::unexpected(first.error());
  PiecedFile file(path, *std::move(first));
  for (std::uint64_t number = 0; file.size_ == number * piece_bytes; ++number) {
    std::error_code error;
    const std::uint64_t bytes = std::filesystem::file_size(piece_name(path, number), error);
    if (error && number == 0) return local_error(fmt::format("{} cannot be read: {}", path, error.message()));
    if (error) break;
    file.size_ += bytes;
    file.last_ = number;
  }
  return file;
}

Outcome<std::string> PiecedFile::read_whole(const std::string& path) {
  return open(path).and_then([](PiecedFile file) { return file.read(0, file.size()); });
}

Outcome<std::string> PiecedFile::read(std::uint64_t offset, std::size_t bytes) {
  if (offset > size_ || bytes > size_ - offset) return local_error(path_ + " is truncated");
  if (last_ == 0) return piece_.read(offset, bytes);
  std::string content;
  while (content.size() < bytes) {
    const std::uint64_t at = offset + content.size();
    if (at / piece_bytes != number_) {
      auto next = File::open(piece_name(path_, at / piece_bytes), "re");
      if (!next) return std::unexpected(next.error());
      piece_ = *std::move(next);
      number_ = at / piece_bytes;
    }
    const auto part = piece_.read(at % piece_bytes, std::min(bytes - content.size(), piece_bytes - at % piece_bytes));
    if (!part) return part;
    content += *part;
  }
  return content;
}

void FileEnds::add_piece(const std::string& file, std::string_view piece) {
  const auto end_of = [](std::string_view bytes) {
    return bytes.substr(bytes.size() - std::min(bytes.size(), sizeof(std::uint64_t)));
  };
  std::string& end = ends_[file];
  end = std::string(end_of(end.append(end_of(piece))));
}

}  // namespace starling::backup
