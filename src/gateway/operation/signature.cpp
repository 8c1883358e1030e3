#include "gateway/operation/signature.hpp"

#include <algorithm>
#include <utility>

#include "format/large/checksum.hpp"
#include "format/msgpack_packer.hpp"
#include "format/msgpack_reader.hpp"

namespace starling::gateway::large {

// Each purpose has its own key, mac_of(secret, purpose), because the secret also signs contexts.

Signature Signer::sign(const format::large::Manifest& value) const {
  if (!secret || (key_start.empty() && key_end.empty())) return {};
  Bytes key = Bytes(key_start).append(key_end);
  const Mac mac = mac_of(mac_of(*secret, "handle"), encode(value) + key);
  return {std::move(key), mac};
}

Bytes Signer::handle(const format::large::Manifest& value) const {
  const Signature signature = sign(value);
  if (signature.key.empty()) return encode(value);
  Bytes out;
  wire::BytesSink sink(out);
  wire::Packer packer(sink);
  packer.pack_array(3);
  wire::pack_bin(packer, encode(value));
  wire::pack_bin(packer, signature.key);
  wire::pack_bin(packer, Bytes(signature.mac.begin(), signature.mac.end()));
  return format::large::with_checksum(std::move(out));
}

Result<Handle> decode_handle(BytesView bytes) {
  wire::Reader reader(format::large::without_checksum(bytes).value_or(BytesView()));
  const std::size_t fields = reader.array();
  const BytesView inner = reader.bytes();
  Signature signature{.key = Bytes(reader.bytes())};
  const BytesView mac = reader.bytes();
  const bool is_signed = reader.ok() && reader.at_end() && fields == 3 && mac.size() == signature.mac.size();
  const auto value = format::large::decode_manifest(is_signed ? inner : bytes);
  if (!value) return std::unexpected(value.error());
  if (!is_signed) return Handle{*value};
  std::ranges::copy(mac, signature.mac.begin());
  return Handle{*value, std::move(signature)};
}

UploadToken signed_with(const std::optional<Secret>& secret, UploadToken token) {
  token.mac.reset();
  if (secret) token.mac = mac_of(mac_of(*secret, "upload"), encode(UploadToken{token.upload, token.key, token.bytes}));
  return token;
}

bool is_genuine(const std::optional<Secret>& secret, const format::large::Manifest& value, const Signature& signature) {
  return secret && !signature.key.empty() && same_secret(Signer{secret, signature.key}.sign(value).mac, signature.mac);
}

bool is_genuine(const std::optional<Secret>& secret, const UploadToken& token) {
  return secret && token.mac && same_secret(*signed_with(secret, token).mac, *token.mac);
}

}  // namespace starling::gateway::large
