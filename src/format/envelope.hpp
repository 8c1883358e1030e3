#pragma once

#include <cstdint>
#include <optional>

#include "base/bytes.hpp"

/// The stored form of a value that is large or has a content type: the magic, the MessagePack array
/// [type, manifest or nil], and then the bytes of a plain value. These views copy nothing, so storage can
/// afford them for every row. format/large/content.hpp has the owning types.
namespace starling::format {

/// Random once, and the same for ever.
inline constexpr BytesView envelope_magic{"\xff\x08\x9d\x65\x2a\xfa\x1d\x50\x12\x37\xe1\x68\x66\x05\x8d\x5d", 16};
inline constexpr std::size_t upload_id_bytes = 16;

struct ManifestView {
  BytesView upload;
  std::uint64_t bytes{};        ///< of the whole value
  std::uint64_t chunk_bytes{};  ///< of each chunk but the last
};

struct Envelope {
  BytesView type;
  std::optional<ManifestView> manifest{};
  BytesView value{};  ///< empty if there is a manifest
};

Bytes encode_envelope(const Envelope& envelope);
/// Decodes the bytes behind the magic. Returns nothing if they are malformed.
std::optional<Envelope> decode_envelope_body(BytesView body);
/// Returns views into `stored`, or nothing if it is a plain value.
inline std::optional<Envelope> open_envelope(BytesView stored) {
  if (!stored.starts_with(envelope_magic)) return std::nullopt;
  return decode_envelope_body(stored.substr(envelope_magic.size()));
}

/// Appends the array [upload, bytes, chunk_bytes].
void append_manifest(Bytes& out, const ManifestView& manifest);
/// Returns nothing unless `bytes` are exactly one valid manifest.
std::optional<ManifestView> decode_manifest(BytesView bytes);

}  // namespace starling::format
