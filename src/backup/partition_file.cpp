#include "backup/partition_file.hpp"

#include <fmt/format.h>

#include <fstream>

#include "base/byte_stream.hpp"
#include "ring/key.hpp"

namespace starling::backup {
namespace {

std::string encode_block(std::span<const Record> records) {
  std::size_t bytes = 0;
  for (const Record& record : records) bytes += size_of(record) + (record.states.size() + 3) * varint_bytes_max;
  ByteWriter out(bytes);
  for (const Record& record : records) {
    out.sized_bytes(record.key);
    out.varint(record.values);
    out.varint(record.states.size());
    for (const std::string& state : record.states) out.sized_bytes(state);
  }
  return std::move(out).take();
}

Record decode_record(ByteReader& in) {
  Record record;
  record.key = in.sized_bytes();
  record.values = static_cast<std::uint32_t>(in.varint());
  for (std::size_t left = in.count(1); left > 0; --left) record.states.emplace_back(in.sized_bytes());
  return record;
}

bool same_content(const std::filesystem::path& one, const std::filesystem::path& other) {
  std::ifstream first(one, std::ios::binary);
  std::ifstream second(other, std::ios::binary);
  std::string ours(64 * 1024, '\0');
  std::string theirs = ours;
  while (first && second) {
    first.read(ours.data(), static_cast<std::streamsize>(ours.size()));
    second.read(theirs.data(), static_cast<std::streamsize>(theirs.size()));
    if (first.gcount() != second.gcount() || ours != theirs) return false;
  }
  return first.eof() && second.eof();
}

/// Compares encrypted files by their sizes, summaries and indexes.
bool same_writes(const std::filesystem::path& one, const std::filesystem::path& other, const Metadata& metadata) {
  std::error_code ignored;
  if (std::filesystem::file_size(one, ignored) != std::filesystem::file_size(other, ignored)) return false;
  const auto first = read_last_note(one, metadata);
  const auto second = read_last_note(other, metadata);
  if (!first || !second || *first != *second) return false;
  const auto summary = FileSummary::decode(*first);
  return summary.atomic == 0 && summary.unreadable == 0;  // the digest covers neither
}

Outcome<std::string> read_index_state(const std::filesystem::path& path, const Metadata& metadata) {
  if (metadata.encrypted()) {
    auto note = read_last_note(path, metadata);
    if (note) note->erase(0, FileSummary::bytes);
    return note;
  }
  constexpr std::size_t tail_bytes = index_trailer_bytes + block_header_bytes;
  auto file = File::open(path, "re");
  if (!file) return std::unexpected(file.error());
  std::error_code error;
  const std::uint64_t size = std::filesystem::file_size(path, error);
  if (error || size < tail_bytes) return local_error(path.string() + " is truncated");
  const auto tail = file->read(size - tail_bytes, tail_bytes);
  if (!tail) return tail;
  const std::uint64_t length = ByteReader(*tail).fixed64();
  if (length > size - tail_bytes) return local_error(path.string() + " is damaged: invalid index");
  return file->read(size - tail_bytes - length, length + index_trailer_bytes);
}

}  // namespace

std::filesystem::path partition_path(const std::filesystem::path& directory, std::uint32_t partition) {
  if (partition == atomic_file) return directory / "atomic-keys";
  return directory / fmt::format("partition-{:05}", partition);
}

Outcome<PartitionWriter> PartitionWriter::create(const std::filesystem::path& path, const Metadata& metadata) {
  auto blocks = create_block_file(path, metadata);
  if (!blocks) return std::unexpected(blocks.error());
  return PartitionWriter(path, *std::move(blocks));
}

Outcome<> PartitionWriter::write(const std::vector<Record>& records) {
  std::span<const Record> rest = records;
  if (blocks_.encrypts()) {
    // Chunks come first. Each gets its own block, which read_record() can decrypt alone.
    for (; !rest.empty() && ring::classify(rest.front().key) == ring::KeyKind::chunk; rest = rest.subspan(1))
      blocks_.write(encode_block(rest.first(1)));
    if (!rest.empty() && is_index(rest.back())) {
      index_ = rest.back().states.front();
      rest = rest.first(rest.size() - 1);
    }
  }
  blocks_.write(encode_block(rest));
  return blocks_.file().flush();
}

Outcome<> PartitionWriter::finish(const FileSummary& summary) {
  blocks_.finish(summary.encode() + index_);
  return blocks_.file().commit_as(path_);
}

Outcome<std::uint64_t> read_partition(const std::filesystem::path& directory, const Metadata& metadata,
                                      std::uint32_t partition,
                                      const std::function<bool(const Record&, Location)>& visit) {
  const std::string path = partition_path(directory, partition);
  bool valid = true;
  const auto size = read_block_file(path, metadata, [&](const BlockReader::Block& block, std::uint64_t offset) {
    for (ByteReader in(block.content); !in.finished();) {
      const std::size_t before = in.rest().size();
      const Record record = decode_record(in);
      Location location{partition, offset, before - in.rest().size()};
      offset += location.bytes;
      valid = !in.failed();
      if (valid && metadata.encrypted() && ring::classify(record.key) == ring::KeyKind::chunk) {
        valid = location.bytes == block.content.size();
        location.bytes = block.stored_bytes;
        location.cipher_state = block.cipher_state;
      }
      if (!valid || !visit(record, std::move(location))) return false;
    }
    return true;
  });
  return valid ? size : local_error(path + " is damaged: invalid record");
}

bool is_undamaged(const std::filesystem::path& directory, const Metadata& metadata, std::uint32_t partition) {
  return read_partition(directory, metadata, partition, [](const Record&, const Location&) { return true; })
      .has_value();
}

Outcome<RowIndex> read_index(const std::filesystem::path& path, const Metadata& metadata) {
  const auto state = read_index_state(path, metadata);
  if (!state) return std::unexpected(state.error());
  const auto expected = metadata.checksums.find(path.filename());
  if (expected != metadata.checksums.end() && expected->second != last_checksum(path))
    return local_error(path.string() + " is damaged, or belongs to another backup");
  auto index = decode_index(*state);
  if (!index) return local_error(path.string() + " is damaged: invalid index");
  return *std::move(index);
}

Outcome<Record> read_record(const std::filesystem::path& directory, const Location& location) {
  const std::string path = partition_path(directory, location.partition);
  auto file = File::open(path, "re");
  if (!file) return std::unexpected(file.error());
  auto bytes = file->read(location.offset, location.bytes);
  if (!bytes) return std::unexpected(bytes.error());
  if (!location.cipher_state.empty()) {
    auto plain = security::FileDecryptor::decrypt_again(location.cipher_state, *bytes);
    if (!plain) return local_error(path + " has changed during the restore");
    bytes = *std::move(plain);
  }
  ByteReader in(*bytes);
  return decode_record(in);
}

void share_file(const std::filesystem::path& older, const std::filesystem::path& directory, const Metadata& metadata,
                std::uint32_t partition) {
  const auto original = partition_path(older, partition);
  const auto path = partition_path(directory, partition);
  const bool same = metadata.encrypted()
                        ? same_writes(original, path, metadata) && is_undamaged(older, metadata, partition)
                        : same_content(original, path);
  if (!same) return;
  const std::string link = path.string() + ".part";
  std::error_code error;
  std::filesystem::create_hard_link(original, link, error);
  if (!error) std::filesystem::rename(link, path, error);
}

}  // namespace starling::backup
