#include "backup/partition_file.hpp"

#include <fmt/format.h>

#include <fstream>

#include "base/byte_stream.hpp"
#include "base/hash.hpp"

namespace starling::backup {
namespace {

constexpr std::size_t block_header_bytes = 16;  ///< length and checksum

std::string first_line(int format) {
  return fmt::format("starling backup, format {}\n", std::min(format, backup_format));
}

std::string two_words(std::uint64_t first, std::uint64_t second) {
  ByteWriter out(2 * sizeof(std::uint64_t));
  out.fixed64(first);
  out.fixed64(second);
  return std::move(out).take();
}

std::uint64_t extend_checksum(std::uint64_t checksum, std::string_view block) {
  return hash64(two_words(checksum, hash64(block)));
}

std::string encode_block(const std::vector<Record>& records) {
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

/// Returns a temporary name for `path`, and unlinks a leftover: it may be a link into another backup.
std::filesystem::path fresh_temporary(std::filesystem::path path) {
  std::error_code ignored;
  std::filesystem::remove(path += ".part", ignored);
  return path;
}

}  // namespace

std::filesystem::path partition_path(const std::filesystem::path& directory, std::uint32_t partition) {
  if (partition == atomic_file) return directory / "atomic-keys";
  return directory / fmt::format("partition-{:05}", partition);
}

Outcome<PartitionWriter> PartitionWriter::create(const std::filesystem::path& path) {
  auto file = File::open(fresh_temporary(path), "wxe");
  if (!file) return std::unexpected(file.error());
  file->write(first_line(backup_format));
  return PartitionWriter(path, *std::move(file));
}

Outcome<> PartitionWriter::write(const std::vector<Record>& records) {
  if (!records.empty()) write_block(encode_block(records));
  return file_.flush();
}

Outcome<> PartitionWriter::finish() {
  write_block({});
  return file_.commit_as(path_);
}

void PartitionWriter::write_block(std::string_view bytes) {
  checksum_ = extend_checksum(checksum_, bytes);
  file_.write(two_words(bytes.size(), checksum_));
  file_.write(bytes);
}

Outcome<std::uint64_t> read_partition(const std::filesystem::path& directory, int format, std::uint32_t partition,
                                      const std::function<bool(const Record&, Location)>& visit) {
  const std::string path = partition_path(directory, partition);
  auto file = File::open(path, "re");
  if (!file) return std::unexpected(file.error());
  std::error_code error;
  const std::uint64_t size = std::filesystem::file_size(path, error);
  std::uint64_t offset = first_line(format).size();
  if (error || file->read(0, offset).value_or("") != first_line(format))
    return local_error(fmt::format("{} is not a partition file of format {}", path, format));
  for (std::uint64_t checksum = 0;;) {
    const auto header = file->read(offset, block_header_bytes);
    if (!header) return std::unexpected(header.error());
    offset += block_header_bytes;
    ByteReader fields(*header);
    const std::uint64_t length = fields.fixed64();
    if (length > size - offset) return local_error(path + " is truncated");
    const auto block = file->read(offset, length);
    if (!block) return std::unexpected(block.error());
    checksum = extend_checksum(checksum, *block);
    if (checksum != fields.fixed64()) return local_error(path + " is damaged: checksum mismatch");
    if (length == 0) break;
    for (ByteReader in(*block); !in.finished();) {
      const char* begin = in.bytes(0).data();
      const Record record = decode_record(in);
      if (in.failed()) return local_error(path + " is damaged: invalid record");
      const Location location{partition, offset, static_cast<std::uint64_t>(in.bytes(0).data() - begin)};
      if (!visit(record, location)) return size;
      offset += location.bytes;
    }
  }
  if (offset != size) return local_error(path + " is damaged: data after its last block");
  return size;
}

std::string last_checksum(const std::filesystem::path& path) {
  std::error_code error;
  const std::uint64_t size = std::filesystem::file_size(path, error);
  auto file = File::open(path, "re");
  if (error || !file || size < block_header_bytes) return {};
  const auto word = file->read(size - sizeof(std::uint64_t), sizeof(std::uint64_t));
  return word ? fmt::format("{:016x}", ByteReader(*word).fixed64()) : "";
}

Outcome<RowIndex> read_index(const std::filesystem::path& path, std::string_view checksum) {
  constexpr std::size_t tail_bytes = index_trailer_bytes + block_header_bytes;
  auto file = File::open(path, "re");
  if (!file) return std::unexpected(file.error());
  std::error_code error;
  const std::uint64_t size = std::filesystem::file_size(path, error);
  if (error || size < tail_bytes) return local_error(path.string() + " is truncated");
  const auto tail = file->read(size - tail_bytes, tail_bytes);
  if (!tail) return std::unexpected(tail.error());
  ByteReader in(*tail);
  const std::uint64_t length = std::min<std::uint64_t>(in.fixed64(), size - tail_bytes);
  in.bytes(tail_bytes - 2 * sizeof(std::uint64_t));
  if (!checksum.empty() && checksum != fmt::format("{:016x}", in.fixed64()))
    return local_error(path.string() + " is damaged, or belongs to another backup");
  const auto state = file->read(size - tail_bytes - length, length + index_trailer_bytes);
  if (!state) return std::unexpected(state.error());
  auto index = decode_index(*state);
  if (!index) return local_error(path.string() + " is damaged: invalid index");
  return *std::move(index);
}

Outcome<Record> read_record(const std::filesystem::path& directory, const Location& location) {
  auto file = File::open(partition_path(directory, location.partition), "re");
  if (!file) return std::unexpected(file.error());
  const auto bytes = file->read(location.offset, location.bytes);
  if (!bytes) return std::unexpected(bytes.error());
  ByteReader in(*bytes);
  return decode_record(in);
}

void share_file(const std::filesystem::path& older, const std::filesystem::path& path) {
  if (!same_content(older, path)) return;
  const std::filesystem::path link = fresh_temporary(path);
  std::error_code error;
  std::filesystem::create_hard_link(older, link, error);
  if (!error) std::filesystem::rename(link, path, error);
}

}  // namespace starling::backup
