#include "backup/export_file.hpp"

#include <unistd.h>

#include <filesystem>

namespace starling::backup {
namespace {

/// Older programs refuse this version.
constexpr std::string_view encrypted_export_line = R"({"starling_export":2,"encrypted":true})";
constexpr const char* export_stream_name = "export";
constexpr std::size_t export_block_bytes = 64 * 1024;
constexpr std::uint64_t export_block_bytes_max = 512 * 1024 * 1024;  ///< above the longest line

}  // namespace

Outcome<ExportWriter> ExportWriter::open(const std::string& path, const FileKeys& keys, ExportOffset offset) {
  std::error_code ignored;
  const bool stream = std::filesystem::is_fifo(path, ignored) || std::filesystem::is_character_file(path, ignored);
  auto file = File::open(path, stream || offset.bytes > 0 ? "ae" : "wxe");
  if (!file) return usage_error(file.error().error.message);
  if (keys.encrypts() && isatty(file->descriptor()) == 1)
    return usage_error("an encrypted export is binary: name a file, or redirect the output");
  if (offset.bytes > 0 && ftruncate(file->descriptor(), static_cast<off_t>(offset.bytes)) != 0)
    return file_error(path, "written");
  if (offset.bytes == 0 && keys.encrypts()) file->write(std::string(encrypted_export_line) + '\n');
  return ExportWriter(BlockWriter(*std::move(file), keys, export_stream_name, offset.checksum));
}

void ExportWriter::write(std::string_view line) {
  has_lines_ = true;
  if (!encrypts()) return file().write(line);
  pending_ += line;
  if (pending_.size() >= export_block_bytes) (void)flush();
}

void ExportWriter::write_marker(std::string_view line, bool last) {
  if (std::exchange(has_lines_, false) && !(flush() && file().sync())) return;
  if (!encrypts())
    file().write(line);
  else if (last)
    blocks_.finish(line);
  else
    blocks_.write_note(line);
  (void)flush();
}

Outcome<> ExportWriter::flush() {
  blocks_.write(pending_);
  pending_.clear();
  return file().flush();
}

Outcome<std::optional<os::LineReader::Line>> ExportReader::next() {
  while (unread_.empty()) {
    if (blocks_) {
      if (auto read = read_block(); !read) return std::unexpected(read.error());
      continue;
    }
    auto line = input_.next();
    if (!line) return local_error(line.error());
    if (!*line) return std::nullopt;
    encrypted_ = (*line)->text == encrypted_export_line;
    if (!encrypted_) {
      (*line)->number = ++number_;
      return *std::move(line);
    }
    if (input_.encoding() != os::Encoding::bytes)
      return local_error(path_ + " is encrypted, and was ruined by a conversion to UTF-16: export to a named file");
    if (needs_data_ && !keys_.decrypts()) return missing_key_error(path_);
    blocks_.emplace(path_, std::bind_front(&ExportReader::take, this),
                    security::FileDecryptor(keys_, export_stream_name));
  }
  const std::string_view line = unread_.substr(0, unread_.find('\n'));
  unread_.remove_prefix(std::min(line.size() + 1, unread_.size()));
  return os::LineReader::Line{++number_, std::string(line), true};
}

Outcome<> ExportReader::read_block() {
  auto block = blocks_->next();
  if (!block) return std::unexpected(block.error());
  if (block->value().kind == MessageKind::last_note) {
    if (const auto end = blocks_->next(); !end) return std::unexpected(end.error());
    blocks_.reset();
  }
  block_ = std::move((*block)->content);
  unread_ = block_;
  return {};
}

Outcome<std::string> ExportReader::take(std::uint64_t bytes) {
  if (bytes > export_block_bytes_max) return local_error(path_ + " is damaged: invalid block length");
  auto taken = input_.next_bytes(bytes);
  if (!taken) return local_error(taken.error());
  if (taken->size() < bytes) return local_error(path_ + " is truncated");
  return *std::move(taken);
}

Outcome<> decrypt_export(const std::string& path, os::LineReader input, const FileKeys& keys, File* output) {
  for (ExportReader lines(path, std::move(input), keys, output != nullptr);;) {
    const auto line = lines.next();
    if (!line) return std::unexpected(line.error());
    if (!lines.encrypted()) return usage_error(path + " is not an encrypted export, or has other data after its end");
    if (!*line) return output != nullptr ? output->flush() : Outcome<>();
    // Checkpoints are omitted, because an unencrypted export cannot resume from them.
    if (output != nullptr && !(*line)->text.starts_with(R"({"reached")")) output->write((*line)->text + '\n');
  }
}

}  // namespace starling::backup
