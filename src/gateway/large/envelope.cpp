#include "gateway/large/envelope.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "gateway/large/checksum.hpp"
#include "ring/reserved_bucket.hpp"
#include "wire/msgpack_packer.hpp"
#include "wire/msgpack_reader.hpp"

namespace starling::gateway::large {

namespace {

/// Random once, and the same for ever. What follows it: [type, manifest or nil], and then the bytes of a plain value.
constexpr BytesView magic = ring::envelope_magic;

/// storage/outline.cpp reads the value's size from this encoding.
void pack(wire::Packer& packer, const Manifest& manifest) {
  packer.pack_array(3);
  wire::pack_bin(packer, encode(manifest.upload));
  packer.pack(manifest.bytes);
  packer.pack(manifest.chunk_bytes);
}

std::optional<Manifest> read_manifest(wire::Reader& reader) {
  const std::size_t fields = reader.array();
  const BytesView upload = reader.bytes();
  const std::uint64_t bytes = reader.natural();
  const std::uint64_t chunk = reader.natural();
  if (!reader.ok() || fields != 3 || upload.size() != UploadId::bytes || bytes == 0 || chunk == 0) return std::nullopt;
  return Manifest{.upload = decode_upload_id(upload), .bytes = bytes, .chunk_bytes = chunk};
}

/// The plain value's bytes are `rest`, a view into what was read.
struct Envelope {
  BytesView type;
  std::optional<Manifest> manifest;
  BytesView rest;
};

std::optional<Envelope> open(BytesView stored) {
  if (!stored.starts_with(magic)) return std::nullopt;
  wire::Reader reader(stored.substr(magic.size()));
  const std::size_t fields = reader.array();
  Envelope opened{.type = reader.bytes(), .manifest = {}, .rest = {}};
  const bool plain = reader.nil();
  if (!plain) opened.manifest = read_manifest(reader);
  if (!reader.ok() || fields != 2 || plain == opened.manifest.has_value() || (!plain && !reader.at_end()))
    return std::nullopt;
  opened.rest = reader.rest();
  return opened;
}

}  // namespace

std::uint64_t Content::size() const {
  const Manifest* large = manifest();
  return large != nullptr ? large->bytes : std::get<Bytes>(value).size();
}

Bytes wrap(Content content) {
  auto* plain = std::get_if<Bytes>(&content.value);
  if (plain != nullptr && content.type.empty() && !plain->starts_with(magic)) return std::move(*plain);
  Bytes out(magic);
  wire::BytesSink sink(out);
  wire::Packer packer(sink);
  packer.pack_array(2);
  wire::pack_bin(packer, content.type);
  if (plain == nullptr) {
    pack(packer, *content.manifest());
    return out;
  }
  packer.pack_nil();
  return out += *plain;
}

Content unwrap(Bytes stored) {
  auto opened = open(stored);
  if (!opened) return {.value = std::move(stored), .type = {}};
  if (opened->manifest) return {.value = *opened->manifest, .type = Bytes(opened->type)};
  return {.value = Bytes(opened->rest), .type = Bytes(opened->type)};
}

std::optional<Manifest> manifest_in(BytesView stored) {
  const auto opened = open(stored);
  return opened ? opened->manifest : std::nullopt;
}

BytesView value_in(BytesView stored) {
  const auto opened = open(stored);
  return opened ? opened->rest : stored;
}

BytesView type_in(BytesView stored) {
  const auto opened = open(stored);
  return opened ? opened->type : BytesView();
}

bool is_valid_type(BytesView type) {
  const auto is_control = [](unsigned char byte) { return (byte < ' ' && byte != '\t') || byte == 0x7f; };
  return type.size() <= 32 * 1024 && std::ranges::none_of(type, is_control);
}

bool is_wrapped(BytesView stored) { return open(stored).has_value(); }

Bytes encode(const Manifest& manifest) {
  Bytes out;
  wire::BytesSink sink(out);
  wire::Packer packer(sink);
  pack(packer, manifest);
  return with_checksum(std::move(out));
}

Result<Manifest> decode_manifest(BytesView handle) {
  const auto body = without_checksum(handle);
  wire::Reader reader(body.value_or(BytesView()));
  auto manifest = read_manifest(reader);
  if (!manifest || !reader.at_end())
    return fail(ErrorCode::invalid, "this names no large value: a handle is used exactly as kv.get answered it");
  return *manifest;
}

}  // namespace starling::gateway::large
