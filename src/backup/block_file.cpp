#include "backup/block_file.hpp"

#include <fmt/format.h>

#include "base/ensure.hpp"

namespace starling::backup {
namespace {

int file_format(const Metadata& metadata) {
  return metadata.encrypted() ? encrypted_format : std::min(metadata.format, backup_format);
}

std::string first_line(int format) { return fmt::format("starling backup, format {}\n", format); }

struct BlockFile {
  std::filesystem::path path;
  File file;
  std::uint64_t size{};
  std::uint64_t offset{};

  /// Opens a file and checks its first line.
  static Outcome<BlockFile> open(const std::filesystem::path& name, const Metadata& metadata) {
    auto opened = File::open(name, "re");
    if (!opened) return std::unexpected(opened.error());
    std::error_code error;
    const std::uint64_t bytes = std::filesystem::file_size(name, error);
    const std::string expected = first_line(file_format(metadata));
    const auto line = opened->read(0, expected.size());
    if (!line) return std::unexpected(line.error());
    if (!error && *line == expected) return BlockFile{name, *std::move(opened), bytes, expected.size()};
    if (*line == first_line(metadata.encrypted() ? backup_format : encrypted_format))
      return local_error(fmt::format("{} belongs to another backup: it is {}encrypted", name.string(),
                                     metadata.encrypted() ? "not " : ""));
    return local_error(fmt::format("{} is not a backup file of format {}", name.string(), file_format(metadata)));
  }

  Outcome<std::string> take(std::uint64_t bytes) {
    if (bytes > size - offset) return local_error(path.string() + " is truncated");
    return file.read(std::exchange(offset, offset + bytes), bytes);
  }

  BlockReader blocks(const Metadata& metadata) {
    std::optional<security::FileDecryptor> decryptor;
    if (metadata.encrypted()) decryptor.emplace(metadata.keys, path.filename());
    return {path, std::bind_front(&BlockFile::take, this), std::move(decryptor)};
  }
};

}  // namespace

Outcome<BlockWriter> create_block_file(const std::filesystem::path& path, const Metadata& metadata) {
  ensure(metadata.keys.match(metadata.recipients), "every file of a backup has the recipients in its backup.json");
  auto file = stage_backup_file(path);
  if (!file) return std::unexpected(file.error());
  file->write(first_line(file_format(metadata)));
  return BlockWriter(*std::move(file), metadata.keys, path.filename().native());
}

Outcome<std::uint64_t> read_block_file(const std::filesystem::path& path, const Metadata& metadata,
                                       const std::function<bool(const BlockReader::Block&, std::uint64_t)>& visit) {
  auto input = BlockFile::open(path, metadata);
  if (!input) return std::unexpected(input.error());
  for (BlockReader blocks = input->blocks(metadata);;) {
    const auto block = blocks.next();
    if (!block) return std::unexpected(block.error());
    if (!*block) break;
    if ((*block)->kind == MessageKind::data && !visit(**block, input->offset - (*block)->stored_bytes))
      return input->size;
  }
  if (input->offset != input->size) return local_error(path.string() + " is damaged: data after its last block");
  return input->size;
}

Outcome<std::string> read_note(const std::filesystem::path& path, const Metadata& metadata,
                               std::optional<std::uint64_t> note_end) {
  auto input = BlockFile::open(path, metadata);
  if (!input) return std::unexpected(input.error());
  BlockReader blocks = input->blocks(metadata);
  if (const auto start = blocks.next(); !start) return std::unexpected(start.error());
  const std::uint64_t end = note_end.value_or(input->size - block_header_bytes);
  const auto word = input->file.read(end - sizeof(std::uint64_t), sizeof(std::uint64_t));
  if (!word) return word;
  const std::uint64_t length = ByteReader(*word).fixed64();
  if (length > end) return local_error(path.string() + " is truncated or damaged");
  const auto message = input->file.read(end - length, length);
  if (!message) return message;
  auto note = blocks.decryptor().open_note(*message);
  if (!note) return local_error(path.string() + " is damaged: invalid index");
  return *std::move(note);
}

std::string last_checksum(const std::filesystem::path& path) {
  std::error_code error;
  const std::uint64_t size = std::filesystem::file_size(path, error);
  auto file = File::open(path, "re");
  if (error || !file || size < block_header_bytes) return {};
  const auto word = file->read(size - sizeof(std::uint64_t), sizeof(std::uint64_t));
  return word ? fmt::format("{:016x}", ByteReader(*word).fixed64()) : "";
}

Outcome<> save_encrypted(const std::filesystem::path& path, std::string_view content, Metadata& metadata) {
  auto blocks = create_block_file(path, metadata);
  if (!blocks) return std::unexpected(blocks.error());
  blocks->write(content);
  blocks->finish();
  auto saved = blocks->file().commit_as(path);
  metadata.checksums[path.filename()] = last_checksum(path);
  return saved;
}

Outcome<std::string> load_encrypted(const std::filesystem::path& path, const Metadata& metadata) {
  std::string content;
  const auto read = read_block_file(path, metadata, [&](const BlockReader::Block& block, std::uint64_t) {
    content += block.content;
    return true;
  });
  if (!read) return std::unexpected(read.error());
  const auto expected = metadata.checksums.find(path.filename());
  if (expected == metadata.checksums.end() || expected->second != last_checksum(path))
    return local_error(path.string() + " belongs to another backup");
  return content;
}

}  // namespace starling::backup
