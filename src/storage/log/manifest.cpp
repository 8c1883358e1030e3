#include "storage/log/manifest.hpp"

#include <utility>

#include "base/byte_stream.hpp"

namespace starling::storage::log {

std::optional<Manifest> read_manifest(Files& files) {
  const auto bytes = read_checksummed(files, manifest_file);
  if (!bytes) return std::nullopt;
  ByteReader in(*bytes);
  Manifest manifest;
  manifest.end = {static_cast<std::uint32_t>(in.varint()), static_cast<std::uint32_t>(in.varint())};
  manifest.records.resize(in.count(2));
  for (auto& [name, record] : manifest.records) {
    name = in.sized_bytes();
    record = in.sized_bytes();
  }
  return in.finished() ? std::optional(std::move(manifest)) : std::nullopt;
}

bool is_manifest_damaged(Files& files) {
  return has_file(files, manifest_file).value_or(false) && !read_manifest(files);
}

Result<> write_manifest(Files& files, const Manifest& manifest) {
  std::size_t size = 3 * varint_bytes_max;
  for (const auto& [name, record] : manifest.records) size += 2 * varint_bytes_max + name.size() + record.size();
  ByteWriter out(size);
  out.varint(manifest.end.segment);
  out.varint(manifest.end.offset);
  out.varint(manifest.records.size());
  for (const auto& [name, record] : manifest.records) {
    out.sized_bytes(name);
    out.sized_bytes(record);
  }
  return replace_checksummed(files, manifest_file, std::move(out).take());
}

}  // namespace starling::storage::log
