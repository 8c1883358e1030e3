#include "gateway/operation/upload_token.hpp"

#include <algorithm>
#include <utility>

#include "format/large/checksum.hpp"
#include "format/msgpack_packer.hpp"
#include "format/msgpack_reader.hpp"

namespace starling::gateway::large {

namespace {
constexpr std::string_view no_token = "this names no upload: an upload's token is used exactly as it was answered";
}  // namespace

Bytes encode(const UploadToken& token) {
  Bytes out;
  wire::BytesSink sink(out);
  wire::Packer packer(sink);
  const bool extended = token.complete_to || token.checksum;
  packer.pack_array(extended ? 6 : token.mac ? 4 : 3);
  wire::pack_bin(packer, encode(token.upload));
  wire::pack_bin(packer, token.key.bytes);
  packer.pack(token.bytes);
  if (token.mac || extended) wire::pack_bin(packer, token.mac ? Bytes(token.mac->begin(), token.mac->end()) : Bytes());
  if (extended) {
    token.complete_to ? packer.pack_uint64(*token.complete_to) : packer.pack_nil();
    token.checksum ? packer.pack_uint32(*token.checksum) : packer.pack_nil();
  }
  return format::large::with_checksum(std::move(out));
}

Result<UploadToken> decode_upload_token(BytesView bytes) {
  const auto body = format::large::without_checksum(bytes);
  wire::Reader reader(body.value_or(BytesView()));
  const std::size_t fields = reader.array();
  const BytesView upload = reader.bytes();
  auto key = ring::Key::from_bytes(Bytes(reader.bytes()));
  const std::uint64_t written = reader.natural();
  if (!reader.ok() || fields < 3 || upload.size() != format::large::UploadId::bytes || !key ||
      key->kind == ring::KeyKind::atomic || ring::is_item(key->kind))
    return fail(ErrorCode::invalid, std::string(no_token));
  UploadToken token{.upload = format::large::decode_upload_id(upload), .key = *std::move(key), .bytes = written};
  if (const BytesView mac = reader.bytes(); mac.size() == sizeof(Mac))
    std::ranges::copy(mac, token.mac.emplace().begin());
  if (fields < 6) return token;
  if (!reader.nil()) token.complete_to = reader.natural(written);
  if (!reader.nil()) token.checksum = static_cast<std::uint32_t>(reader.natural(UINT32_MAX));
  if (!reader.ok()) return fail(ErrorCode::invalid, std::string(no_token));
  return token;
}

}  // namespace starling::gateway::large
