#include "cli/backup/backup_file.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

#include "base/byte_stream.hpp"
#include "base/hash.hpp"
#include "ring/reserved_bucket.hpp"

namespace starling::cli {
namespace {

constexpr std::string_view first_line = "starling backup, format 1\n";
constexpr std::size_t header_bytes = 16;  ///< of a block: its length, and the sum of all up to its end

std::uint64_t sum_with(std::uint64_t before, std::string_view bytes) {
  ByteWriter both(2 * sizeof(std::uint64_t));
  both.fixed64(before);
  both.fixed64(hash64(bytes));
  return hash64(std::move(both).take());
}

std::string encode(const std::vector<api::StoredKey>& keys) {
  std::size_t bytes = 0;
  for (const api::StoredKey& key : keys) bytes += bytes_of(key) + (key.states.size() + 3) * varint_bytes_max;
  ByteWriter out(bytes);
  for (const api::StoredKey& key : keys) {
    out.sized_bytes(key.key);
    out.varint(key.values);
    out.varint(key.states.size());
    for (const std::string& state : key.states) out.sized_bytes(state);
  }
  return std::move(out).take();
}

std::optional<std::vector<api::StoredKey>> decode(std::string_view block) {
  std::vector<api::StoredKey> keys;
  ByteReader in(block);
  while (!in.finished() && !in.failed()) {
    api::StoredKey& key = keys.emplace_back();
    key.key = in.sized_bytes();
    key.values = static_cast<std::uint32_t>(in.varint());
    for (std::size_t left = in.count(1); left > 0; --left) key.states.emplace_back(in.sized_bytes());
  }
  if (in.failed()) return std::nullopt;
  return keys;
}

void count(BackupCounts& counts, const std::vector<api::StoredKey>& keys) {
  for (const api::StoredKey& key : keys)
    if (!is_of_cluster(key)) ++(key.values > 0 ? counts.keys : counts.deleted);
}

bool same_bytes(const std::filesystem::path& one, const std::filesystem::path& other) {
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

std::filesystem::path part_of(std::filesystem::path path) { return path += ".part"; }

}  // namespace

BackupCounts& BackupCounts::operator+=(const BackupCounts& other) {
  keys += other.keys;
  deleted += other.deleted;
  bytes += other.bytes;
  return *this;
}

void share_with(const std::filesystem::path& older, const std::filesystem::path& directory, std::uint32_t partition) {
  const std::filesystem::path before = partition_file(older, partition);
  const std::filesystem::path path = partition_file(directory, partition);
  if (!same_bytes(before, path)) return;
  std::error_code error;
  std::filesystem::create_hard_link(before, part_of(path), error);
  if (!error) std::filesystem::rename(part_of(path), path, error);
}

std::size_t bytes_of(const api::StoredKey& key) {
  std::size_t bytes = key.key.size();
  for (const std::string& state : key.states) bytes += state.size();
  return bytes;
}

bool is_of_cluster(const api::StoredKey& key) {
  return key.key.starts_with(ring::reserved_bucket) && key.key.find('\0') == ring::reserved_bucket.size();
}

std::filesystem::path partition_file(const std::filesystem::path& directory, std::uint32_t partition) {
  return directory / fmt::format("partition-{:05}", partition);
}

Done<BackupWriter> BackupWriter::create(const std::filesystem::path& directory, std::uint32_t partition) {
  std::filesystem::path path = partition_file(directory, partition);
  OwnedFile file(std::fopen(part_of(path).c_str(), "we"));
  BackupWriter writer(std::move(path), std::move(file));
  if (!writer.file_ || std::fwrite(first_line.data(), 1, first_line.size(), writer.file_.get()) != first_line.size())
    return writer.failed();
  writer.counts_.bytes = first_line.size();
  return writer;
}

Done<void> BackupWriter::write(const std::vector<api::StoredKey>& keys) {
  if (keys.empty()) return {};
  count(counts_, keys);
  return write_block(encode(keys));
}

/// The last one is empty.
Done<void> BackupWriter::write_block(std::string_view bytes) {
  sum_ = sum_with(sum_, bytes);
  ByteWriter writer(header_bytes);
  writer.fixed64(bytes.size());
  writer.fixed64(sum_);
  const std::string header = std::move(writer).take();
  for (const std::string_view part : {std::string_view(header), bytes})
    if (std::fwrite(part.data(), 1, part.size(), file_.get()) != part.size()) return failed();
  counts_.bytes += header_bytes + bytes.size();
  return {};
}

Done<BackupCounts> BackupWriter::finish() {
  if (Done<void> ended = write_block({}); !ended) return std::unexpected(ended.error());
  if (std::fflush(file_.get()) != 0 || fsync(fileno(file_.get())) != 0) return failed();
  file_.reset();
  std::error_code error;
  std::filesystem::rename(part_of(path_), path_, error);
  if (error) return std::unexpected(fmt::format("{} cannot be written: {}", path_.string(), error.message()));
  return counts_;
}

std::unexpected<std::string> BackupWriter::failed() const {
  return std::unexpected(fmt::format("{} cannot be written: {}", path_.string(), why()));
}

Done<BackupReader> BackupReader::open(const std::filesystem::path& directory, std::uint32_t partition) {
  std::filesystem::path path = partition_file(directory, partition);
  OwnedFile file(std::fopen(path.c_str(), "re"));
  std::error_code error;
  const std::uint64_t bytes = std::filesystem::file_size(path, error);
  if (!file || error) return std::unexpected(fmt::format("{} cannot be read: {}", path.string(), why()));
  BackupReader reader(std::move(path), std::move(file), bytes);
  std::string begins(first_line.size(), '\0');
  if (std::fread(begins.data(), 1, begins.size(), reader.file_.get()) != begins.size() || begins != first_line)
    return reader.damaged("does not begin as one of this release does");
  reader.counts_.bytes = first_line.size();
  return reader;
}

Done<std::optional<std::vector<api::StoredKey>>> BackupReader::next() {
  const Done<std::string> block = read_block();
  if (!block) return std::unexpected(block.error());
  if (block->empty()) {
    if (std::fgetc(file_.get()) != EOF) return damaged("has more behind its end");
    return std::nullopt;
  }
  auto keys = decode(*block);
  if (!keys) return damaged("has a block that is none");
  count(counts_, *keys);
  return keys;
}

Done<std::string> BackupReader::read_block() {
  std::string header(header_bytes, '\0');
  if (std::fread(header.data(), 1, header.size(), file_.get()) != header.size()) return damaged("ends too early");
  ByteReader in(header);
  const std::uint64_t size = in.fixed64();
  const std::uint64_t sum = in.fixed64();
  if (size > file_bytes_ - std::min(file_bytes_, counts_.bytes)) return damaged("ends too early");
  std::string block(size, '\0');
  if (std::fread(block.data(), 1, block.size(), file_.get()) != block.size()) return damaged("ends too early");
  sum_ = sum_with(sum_, block);
  if (sum_ != sum) return damaged("is damaged: its checksum is another one");
  counts_.bytes += header_bytes + block.size();
  return block;
}

Done<BackupCounts> read_partition(const std::filesystem::path& directory, std::uint32_t partition,
                                  const std::function<void(api::StoredKey)>& take) {
  Done<BackupReader> file = BackupReader::open(directory, partition);
  if (!file) return std::unexpected(file.error());
  for (;;) {
    auto keys = file->next();
    if (!keys) return std::unexpected(keys.error());
    if (!*keys) return file->counts();
    for (api::StoredKey& key : **keys) take(std::move(key));
  }
}

std::unexpected<std::string> BackupReader::damaged(std::string_view how) const {
  return std::unexpected(fmt::format("{} {}", path_.string(), how));
}

}  // namespace starling::cli
