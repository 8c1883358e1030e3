#include "format/envelope.hpp"

#include "base/byte_order.hpp"
#include "base/byte_stream.hpp"

namespace starling::format {

namespace {

// The MessagePack tags that an envelope uses. The tags of wider numbers follow that of the 8-bit form.
constexpr char envelope_array = '\x92';
constexpr char manifest_array = '\x93';
constexpr char no_manifest = '\xc0';
constexpr unsigned bin8_tag = 0xc4;
constexpr unsigned uint8_tag = 0xcc;

/// Returns whether the number is an integer so small that it needs no tag.
bool is_fixint(unsigned tag8, std::uint64_t number) { return tag8 == uint8_tag && number < 0x80; }

/// Appends an integer or a length in its shortest form.
void append_tagged(Bytes& out, unsigned tag8, std::uint64_t number) {
  unsigned doublings = 0;
  while (doublings < 3 && number >> (8U << doublings) != 0) ++doublings;
  if (!is_fixint(tag8, number)) out += static_cast<char>(tag8 + doublings);
  append_big_endian(out, number, 1U << doublings);
}

std::uint64_t read_tagged(ByteReader& in, unsigned tag8) {
  const unsigned tag = in.byte();
  if (is_fixint(tag8, tag)) return tag;
  const unsigned doublings = tag - tag8;
  in.require(doublings <= (tag8 == uint8_tag ? 3 : 2));
  return in.failed() ? 0 : from_big_endian(in.bytes(1U << doublings));
}

}  // namespace

Bytes encode_envelope(const Envelope& envelope) {
  Bytes out(envelope_magic);
  out += envelope_array;
  append_tagged(out, bin8_tag, envelope.type.size());
  out += envelope.type;
  if (envelope.manifest)
    append_manifest(out, *envelope.manifest);
  else
    out.append(1, no_manifest).append(envelope.value);
  return out;
}

std::optional<Envelope> decode_envelope_body(BytesView body) {
  if (!body.starts_with(envelope_array)) return std::nullopt;
  ByteReader in(body.substr(1));
  const BytesView type = in.bytes(read_tagged(in, bin8_tag));
  if (in.rest().starts_with(no_manifest)) return Envelope{.type = type, .value = in.rest().substr(1)};
  if (const auto manifest = decode_manifest(in.rest())) return Envelope{.type = type, .manifest = manifest};
  return std::nullopt;
}

void append_manifest(Bytes& out, const ManifestView& manifest) {
  out += manifest_array;
  append_tagged(out, bin8_tag, manifest.upload.size());
  out += manifest.upload;
  append_tagged(out, uint8_tag, manifest.bytes);
  append_tagged(out, uint8_tag, manifest.chunk_bytes);
}

std::optional<ManifestView> decode_manifest(BytesView bytes) {
  if (!bytes.starts_with(manifest_array)) return std::nullopt;
  ByteReader in(bytes.substr(1));
  const ManifestView manifest{in.bytes(read_tagged(in, bin8_tag)), read_tagged(in, uint8_tag),
                              read_tagged(in, uint8_tag)};
  in.require(manifest.upload.size() == upload_id_bytes && manifest.bytes != 0 && manifest.chunk_bytes != 0);
  return in.finished() ? std::optional(manifest) : std::nullopt;
}

}  // namespace starling::format
