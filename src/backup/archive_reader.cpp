#include "backup/archive_reader.hpp"

#include <fmt/format.h>

namespace starling::backup {
namespace {

/// Limits the memory that a damaged length can take. It is above the longest block.
constexpr std::uint64_t archive_read_bytes_max = std::uint64_t{1} << 30;

bool is_zeros(std::string_view bytes) { return bytes.find_first_not_of('\0') == std::string_view::npos; }

}  // namespace

std::unexpected<Failure> ArchiveReader::fail(std::string_view fault) {
  if (status_) status_ = local_error(fmt::format("{} {}", name_, fault));
  return std::unexpected(status_.error());
}

Outcome<std::string> ArchiveReader::take(std::size_t bytes) {
  auto taken = input_.next_bytes(bytes);
  if (!taken) return fail("cannot be read: " + taken.error());
  if (taken->size() < bytes)
    return fail(fmt::format("is truncated after {} bytes: the backup or its transfer failed", input_.bytes_read()));
  return *std::move(taken);
}

Outcome<> ArchiveReader::peek() {
  if (next_ || failed()) return status_;
  const auto block = take(tar_block_bytes);
  if (!block) return status_;
  next_ = is_zeros(*block) ? TarEntry() : decode_tar_header(*block);
  if (!next_) return fail(fmt::format("is damaged: invalid tar header before byte {}", input_.bytes_read()));
  return {};
}

Outcome<> ArchiveReader::load_piece(const std::string& file, std::uint64_t number) {
  if (!peek()) return status_;
  const TarEntry entry = *std::exchange(next_, std::nullopt);
  const std::string expected = piece_name(file, number);
  if (entry.name != expected || entry.bytes > piece_bytes)
    return fail(
        fmt::format("has {} where 'kvcli backup -' writes {}: if another program packed it, extract it with "
                    "'tar -x', and name the directory",
                    entry.name.empty() ? "its end" : quote_key(entry.name), expected));
  piece_ = std::string();
  auto content = take(entry.bytes + tar_padding(entry.bytes));
  if (!content) return status_;
  file_ = file;
  piece_ = *std::move(content);
  piece_.resize(entry.bytes);
  number_ = number;
  at_ = 0;
  continues_ = entry.bytes == piece_bytes;
  ends_.add_piece(file_, piece_);
  return {};
}

Outcome<> ArchiveReader::skip_file() {
  while (continues_ && load_piece(file_, number_ + 1)) continue;
  return status_;
}

bool ArchiveReader::is_next(const std::string& file) { return skip_file() && peek() && next_.value().name == file; }

Outcome<> ArchiveReader::keep(const std::string& file) {
  if (!skip_file() || !load_piece(file, 0)) return status_;
  std::string content = piece_;
  while (continues_ && load_piece(file, number_ + 1)) content += piece_;
  kept_[file] = std::move(content);
  return status_;
}

Outcome<std::string> ArchiveReader::kept(const std::string& file) const {
  if (!kept_.contains(file)) return local_error(fmt::format("{} lacks the file {}", name_, file));
  return kept_.at(file);
}

Outcome<> ArchiveReader::open(const std::string& file) {
  at_ = 0;
  if (file == file_ && number_ == 0) return status_;
  if (!skip_file()) return status_;
  if (!kept_.contains(file)) return load_piece(file, 0);
  file_ = file;
  piece_ = kept_.at(file);
  number_ = 0;
  return {};
}

Outcome<std::string> ArchiveReader::read(std::uint64_t bytes) {
  if (bytes > archive_read_bytes_max) return local_error(fmt::format("{}/{} is damaged: invalid length", name_, file_));
  std::string content;
  while (content.size() < bytes && !at_end_of_file()) {
    const std::string_view part = std::string_view(piece_).substr(at_, bytes - content.size());
    content += part;
    at_ += part.size();
  }
  if (failed()) return std::unexpected(status_.error());
  if (content.size() < bytes) return local_error(fmt::format("{}/{} is damaged: it ends early", name_, file_));
  return content;
}

bool ArchiveReader::at_end_of_file() {
  if (at_ == piece_.size() && continues_ && !sampling_) (void)load_piece(file_, number_ + 1);
  return failed() || at_ == piece_.size();
}

void ArchiveReader::sample(const std::function<void()>& visit) {
  sampling_ = true;
  visit();
  sampling_ = false;
}

Outcome<> ArchiveReader::finish() {
  bool ends = is_next("");
  if (failed()) return status_;
  // tar adds further zeros, up to its record size.
  for (auto rest = take(tar_block_bytes); ends && rest && !rest->empty();) {
    ends = is_zeros(*rest);
    auto more = input_.next_bytes(tar_block_bytes);
    if (!more) return fail("cannot be read: " + more.error());
    rest = *std::move(more);
  }
  return ends ? status_ : fail("has other data after the end of the backup");
}

}  // namespace starling::backup
