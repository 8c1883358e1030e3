#include "backup/archive.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include "backup/archive_reader.hpp"
#include "backup/block_file.hpp"

namespace starling::backup {
namespace {

constexpr std::string_view manifest_file = "backup.json";

std::string stream_name(const std::string& path) { return path == "-" ? "standard input" : path; }

Outcome<Metadata> read_manifest(const std::filesystem::path& name, const std::shared_ptr<ArchiveReader>& archive) {
  const std::string file(manifest_file);
  auto manifest = archive->keep(file).and_then([&] { return archive->kept(file); }).and_then([&](const auto& text) {
    return parse_metadata(text, name / file);
  });
  if (manifest) manifest->input = archive;
  return manifest;
}

}  // namespace

bool names_stream(const std::string& path) {
  std::error_code ignored;
  return path == "-" || (std::filesystem::exists(path, ignored) && !std::filesystem::is_directory(path, ignored));
}

Outcome<os::LineReader> open_stream(const std::string& path) {
  if (path == "-" && isatty(STDIN_FILENO) == 1)
    return usage_error("standard input is a terminal: pipe the backup into the command, or name its directory");
  auto input = os::LineReader::open(path, os::LineReader::Gzip::decompress);
  if (!input) return usage_error(input.error());
  if (const auto first = input->peek(1); first && first->empty())
    return usage_error(stream_name(path) + " is empty: the backup or its transfer failed");
  return *std::move(input);
}

bool is_archive(os::LineReader& input) {
  const auto beginning = input.peek(tar_block_bytes);
  // A read error, or a stream that ends within its first header, gets the message of a truncated archive.
  return !beginning || decode_tar_header(*beginning) ||
         manifest_file.starts_with(beginning->substr(0, manifest_file.size()));
}

Outcome<Chain> open_archive(const std::string& path, os::LineReader input, const FileKeys& keys) {
  const std::string name = stream_name(path);
  if (!is_archive(input))
    return usage_error(fmt::format("there is no backup in {}: it is not an archive of 'kvcli backup -'", name));
  const auto archive = std::make_shared<ArchiveReader>(name, std::move(input));
  auto manifest = read_manifest(name, archive);
  if (!manifest) return std::unexpected(manifest.error());
  if (!manifest->streamed || manifest->finished())
    return usage_error(name + " was not packed by 'kvcli backup -': extract it with 'tar -x', and name the directory");
  if (archive->is_next("buckets")) {
    if (auto kept = archive->keep("buckets"); !kept) return std::unexpected(kept.error());
    manifest->checksums["buckets"] = last_checksum("buckets", *manifest);
  }
  return with_keys({{name, *std::move(manifest)}}, keys);
}

Outcome<Metadata> finish_archive(const ChainLink& opened) {
  const auto& [name, first] = opened;
  ArchiveReader& archive = *first.input;
  for (const char* file : {"buckets", "users", "users.json"})
    if (archive.is_next(file)) (void)archive.keep(file);  // after a failure, the manifest fails too
  auto last = read_manifest(name, first.input);
  if (!last) return last;
  if (auto ended = archive.finish(); !ended) return std::unexpected(ended.error());
  const auto identity = [](const Metadata& one) {
    return std::tie(one.cluster, one.begun, one.partitions, one.recipients, one.r, one.r_needed);
  };
  if (!last->finished() || identity(*last) != identity(first))
    return local_error(fmt::format("{} is damaged: its two copies of backup.json disagree", name.string()));
  for (const auto& [file, checksum] : last->checksums)
    if (checksum != last_checksum(name / file, *last))
      return local_error(fmt::format("{} is missing or damaged, or belongs to another backup", (name / file).string()));
  last->keys = first.keys;
  if (auto loaded = load_encrypted_buckets(name, *last); !loaded) return std::unexpected(loaded.error());
  return last;
}

}  // namespace starling::backup
