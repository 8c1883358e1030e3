#include "format/large/content.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "format/envelope.hpp"
#include "format/large/checksum.hpp"

namespace starling::format::large {

namespace {

static_assert(UploadId::bytes == upload_id_bytes);

Manifest manifest_from(const ManifestView& view) {
  return {.upload = decode_upload_id(view.upload), .bytes = view.bytes, .chunk_bytes = view.chunk_bytes};
}

}  // namespace

std::uint64_t Content::size() const {
  const Manifest* large = manifest();
  return large != nullptr ? large->bytes : std::get<Bytes>(value).size();
}

Bytes wrap(Content content) {
  if (const Manifest* large = content.manifest())
    return encode_envelope({content.type, ManifestView{encode(large->upload), large->bytes, large->chunk_bytes}});
  Bytes& plain = std::get<Bytes>(content.value);
  if (content.type.empty() && !plain.starts_with(envelope_magic)) return std::move(plain);
  return encode_envelope({.type = content.type, .value = plain});
}

Content unwrap(Bytes stored) {
  auto opened = open_envelope(stored);
  if (!opened) return {.value = std::move(stored), .type = {}};
  if (opened->manifest) return {.value = manifest_from(*opened->manifest), .type = Bytes(opened->type)};
  return {.value = Bytes(opened->value), .type = Bytes(opened->type)};
}

std::optional<Manifest> manifest_in(BytesView stored) {
  const auto opened = open_envelope(stored);
  return opened ? opened->manifest.transform(manifest_from) : std::nullopt;
}

BytesView value_in(BytesView stored) {
  const auto opened = open_envelope(stored);
  return opened ? opened->value : stored;
}

BytesView type_in(BytesView stored) {
  const auto opened = open_envelope(stored);
  return opened ? opened->type : BytesView();
}

bool is_valid_type(BytesView type) {
  const auto is_control = [](unsigned char byte) { return (byte < ' ' && byte != '\t') || byte == 0x7f; };
  return type.size() <= 32 * 1024 && std::ranges::none_of(type, is_control);
}

Bytes encode(const Manifest& manifest) {
  Bytes out;
  append_manifest(out, {encode(manifest.upload), manifest.bytes, manifest.chunk_bytes});
  return with_checksum(std::move(out));
}

Result<Manifest> decode_manifest(BytesView handle) {
  const auto manifest = format::decode_manifest(without_checksum(handle).value_or(BytesView()));
  if (!manifest)
    return fail(ErrorCode::invalid, "this names no large value: a handle is used exactly as kv.get answered it");
  return manifest_from(*manifest);
}

}  // namespace starling::format::large
