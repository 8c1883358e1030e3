#include "backup/partition_file.hpp"

#include <fmt/format.h>

#include <fstream>

#include "backup/core/shared_contexts.hpp"
#include "backup/pieces.hpp"
#include "base/byte_stream.hpp"
#include "base/ensure.hpp"
#include "format/key.hpp"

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
  const auto first = read_note(one, metadata);
  const auto second = read_note(other, metadata);
  if (!first || !second || *first != *second) return false;
  const auto summary = FileSummary::decode(*first);
  return summary.atomic == 0 && summary.unreadable == 0;  // the digest covers neither
}

/// Reads the encoding of the index's last part, or of the part that ends at `part_end`.
Outcome<std::string> read_index_state(const std::filesystem::path& path, const Metadata& metadata,
                                      std::optional<std::uint64_t> part_end = {}) {
  if (metadata.encrypted()) {
    auto note = read_note(path, metadata, part_end);
    if (note && !part_end) note->erase(0, FileSummary::bytes_in(*note));
    return note;
  }
  auto file = PiecedFile::open(path);
  if (!file) return std::unexpected(file.error());
  const std::uint64_t size = file->size();
  const std::uint64_t trailer = part_end.value_or(size - block_header_bytes) - index_trailer_bytes;
  if (trailer > size) return local_error(path.string() + " is truncated");
  const auto tail = file->read(trailer, index_trailer_bytes);
  if (!tail) return tail;
  const std::uint64_t length = ByteReader(*tail).fixed64();
  if (length > trailer) return local_error(path.string() + " is damaged: invalid index");
  return file->read(trailer - length, length + index_trailer_bytes);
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

Outcome<> PartitionWriter::write(const std::vector<Record>& records, bool may_share) {
  std::span<const Record> rest = records;
  if (blocks_.encrypts()) {
    // Chunks come first. Each gets its own block, which read_record() can decrypt alone.
    for (; !rest.empty() && ring::classify(rest.front().key) == ring::KeyKind::chunk; rest = rest.subspan(1))
      blocks_.write(encode_block(rest.first(1)));
  }
  const bool part = !rest.empty() && is_index_part(rest.back());
  const bool last = !rest.empty() && is_index(rest.back()) && (blocks_.encrypts() || !parts_.empty());
  const std::span<const Record> keys = rest.first(rest.size() - (part || last ? 1 : 0));
  blocks_.write(may_share && has_long_contexts(keys) ? encode_block(share_contexts(keys)) : encode_block(keys));
  if (part) write_index_part(rest.back());
  if (last) write_index(rest.back());
  return blocks_.file().flush();
}

void PartitionWriter::write_index_part(const Record& record) {
  const Bytes& state = record.states.front();
  if (blocks_.encrypts())
    blocks_.write_note(state);
  else
    blocks_.write(encode_block({&record, 1}));
  const RowIndex part = decode_index(state).value();
  const std::uint64_t last =
      std::max(part.rows.empty() ? 0 : part.rows.back().token, part.dropped.empty() ? 0 : part.dropped.back());
  ensure(parts_.empty() || parts_.back().last < last, "the parts of an index ascend");
  parts_.push_back({last, blocks_.file().position(), hash64(state)});
}

void PartitionWriter::write_index(Record record) {
  if (!parts_.empty()) {
    RowIndex index = decode_index(record.states.front()).value();
    index.parts = std::move(parts_);
    record = index_record(index);
  }
  if (blocks_.encrypts())
    index_ = std::move(record.states.front());
  else
    blocks_.write(encode_block({&record, 1}));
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
    SharedContexts contexts;
    for (ByteReader in(block.content); !in.finished();) {
      const std::size_t before = in.rest().size();
      Record record = decode_record(in);
      Location location{partition, offset, before - in.rest().size()};
      offset += location.bytes;
      valid = !in.failed() && contexts.expand(record);
      if (valid && contexts.take(record)) continue;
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
  if (expected != metadata.checksums.end() && expected->second != last_checksum(path, metadata))
    return local_error(path.string() + " is damaged, or belongs to another backup");
  auto index = decode_index(*state);
  if (!index) return local_error(path.string() + " is damaged: invalid index");
  return *std::move(index);
}

Outcome<RowIndex> read_index_part(const std::filesystem::path& path, const Metadata& metadata,
                                  const RowIndex::Part& part) {
  const auto state = read_index_state(path, metadata, part.end);
  if (!state) return std::unexpected(state.error());
  auto index = hash64(*state) == part.hash ? decode_index(*state) : std::nullopt;
  if (!index) return local_error(path.string() + " is damaged: invalid index");
  return *std::move(index);
}

Outcome<Record> read_record(const std::filesystem::path& directory, const Location& location) {
  const std::string path = partition_path(directory, location.partition);
  auto file = PiecedFile::open(path);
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
