#include "backup/block_file.hpp"

#include <fmt/format.h>

#include "backup/archive_reader.hpp"
#include "backup/archive_writer.hpp"
#include "base/ensure.hpp"

namespace starling::backup {
namespace {

int file_format(const Metadata& metadata) {
  return metadata.encrypted() ? encrypted_format : std::min(metadata.format, backup_format);
}

std::string first_line(int format) { return fmt::format("starling backup, format {}\n", format); }

struct BlockFile {
  std::filesystem::path path;
  ArchiveReader* archive{};
  std::optional<PiecedFile> file{};  ///< unless it is in an archive
  std::uint64_t offset{};

  /// Opens a file and checks its first line.
  static Outcome<BlockFile> open(const std::filesystem::path& name, const Metadata& metadata) {
    BlockFile input{name, metadata.input.get()};
    const auto opened =
        metadata.input ? metadata.input->open(name.filename())
                       : PiecedFile::open(name).transform([&](PiecedFile found) { input.file = std::move(found); });
    if (!opened) return std::unexpected(opened.error());
    const std::string expected = first_line(file_format(metadata));
    const auto line = input.take(expected.size());
    if (!line) return std::unexpected(line.error());
    if (*line == expected) return input;
    if (*line == first_line(metadata.encrypted() ? backup_format : encrypted_format))
      return local_error(fmt::format("{} belongs to another backup: it is {}encrypted", name.string(),
                                     metadata.encrypted() ? "not " : ""));
    return local_error(fmt::format("{} is not a backup file of format {}", name.string(), file_format(metadata)));
  }

  Outcome<std::string> take(std::uint64_t bytes) {
    const std::uint64_t from = std::exchange(offset, offset + bytes);
    return file ? file->read(from, bytes) : archive->read(bytes);
  }

  bool at_end() const { return file ? offset == file->size() : archive->at_end_of_file(); }

  BlockReader blocks(const Metadata& metadata) {
    std::optional<security::FileDecryptor> decryptor;
    if (metadata.encrypted()) decryptor.emplace(metadata.keys, path.filename());
    return {path, std::bind_front(&BlockFile::take, this), std::move(decryptor)};
  }
};

}  // namespace

Outcome<BlockWriter> create_block_file(const std::filesystem::path& path, const Metadata& metadata) {
  ensure(metadata.keys.match(metadata.recipients), "every file of a backup has the recipients in its backup.json");
  auto file = stage_backup_file(path, metadata);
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
      return input->file ? input->file->size() : input->offset;
  }
  if (!input->at_end()) return local_error(path.string() + " is damaged: data after its last block");
  return input->offset;
}

Outcome<std::string> read_note(const std::filesystem::path& path, const Metadata& metadata,
                               std::optional<std::uint64_t> note_end) {
  auto input = BlockFile::open(path, metadata);
  if (!input) return std::unexpected(input.error());
  BlockReader blocks = input->blocks(metadata);
  if (const auto start = blocks.next(); !start) return std::unexpected(start.error());
  PiecedFile& file = input->file.value();
  const std::uint64_t end = note_end.value_or(file.size() - block_header_bytes);
  const auto word = file.read(end - sizeof(std::uint64_t), sizeof(std::uint64_t));
  if (!word) return word;
  const std::uint64_t length = ByteReader(*word).fixed64();
  if (length > end) return local_error(path.string() + " is truncated or damaged");
  const auto message = file.read(end - length, length);
  if (!message) return message;
  auto note = blocks.decryptor().open_note(*message);
  if (!note) return local_error(path.string() + " is damaged: invalid index");
  return *std::move(note);
}

std::string last_checksum(const std::filesystem::path& path, const Metadata& metadata) {
  std::string word;
  if (metadata.input || metadata.output)
    word = (metadata.input ? metadata.input->ends() : metadata.output->ends()).of(path.filename());
  else if (auto file = PiecedFile::open(path); file && file->size() >= block_header_bytes)
    word = file->read(file->size() - sizeof(std::uint64_t), sizeof(std::uint64_t)).value_or("");
  return word.size() == sizeof(std::uint64_t) ? fmt::format("{:016x}", ByteReader(word).fixed64()) : "";
}

Outcome<> save_encrypted(const std::filesystem::path& path, std::string_view content, Metadata& metadata) {
  auto blocks = create_block_file(path, metadata);
  if (!blocks) return std::unexpected(blocks.error());
  blocks->write(content);
  blocks->finish();
  auto saved = blocks->file().commit_as(path);
  metadata.checksums[path.filename()] = last_checksum(path, metadata);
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
  if (expected == metadata.checksums.end() || expected->second != last_checksum(path, metadata))
    return local_error(path.string() + " belongs to another backup");
  return content;
}

}  // namespace starling::backup
