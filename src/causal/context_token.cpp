#include "causal/context_token.hpp"

#include <algorithm>
#include <array>

#include "base/byte_stream.hpp"
#include "causal/codec.hpp"

namespace starling::causal {

namespace {

/// Keeps these tags apart from whatever else the secret may sign.
constexpr BytesView purpose = "starling context";

BytesView view(const Mac& mac) { return {reinterpret_cast<const char*>(mac.data()), mac.size()}; }

Mac mac_of_context(const Secret& secret, Token key, BytesView vector) {
  const std::size_t size = purpose.size() + sizeof key.value + vector.size();
  std::array<char, 256> usual;  // for 17 actors
  Bytes longer(size > usual.size() ? size : 0, '\0');
  char* text = longer.empty() ? usual.data() : longer.data();
  purpose.copy(text, purpose.size());
  store_fixed64(text + purpose.size(), key.value);
  vector.copy(text + size - vector.size(), vector.size());
  return mac_of(secret, {text, size});
}

/// Takes as long wherever the difference is, so that a tag cannot be guessed byte by byte.
bool equal(BytesView a, BytesView b) {
  unsigned difference = a.size() == b.size() ? 0 : 1;
  for (std::size_t i = 0; i < std::min(a.size(), b.size()); ++i)
    difference |= static_cast<unsigned>(static_cast<std::uint8_t>(a[i] ^ b[i]));
  return difference == 0;
}

}  // namespace

Bytes seal_context(const Secret& secret, Token key, const VersionVector& seen) {
  Bytes token = encode(seen, sizeof(Mac));
  const Mac mac = mac_of_context(secret, key, BytesView(token).substr(sizeof(Mac)));
  view(mac).copy(token.data(), sizeof(Mac));
  return token;
}

Bytes seal_contexts(const Secret& secret, std::span<const Token> keys, const VersionVector& seen) {
  const Bytes vector = encode(seen);
  ByteWriter out(keys.size() * (sizeof(Mac) + vector.size()));
  for (const Token key : keys) {
    out.bytes(view(mac_of_context(secret, key, vector)));
    out.bytes(vector);
  }
  return std::move(out).take();
}

Result<VersionVector> open_context(const Secret& secret, Token key, BytesView token) {
  if (token.empty()) return VersionVector{};
  if (token.size() > context_bytes_max)
    return fail(ErrorCode::bad_context, "the context is longer than 65,536 bytes; read the key again");
  ByteReader in(token);
  const BytesView mac = in.bytes(sizeof(Mac));
  const BytesView vector = token.substr(mac.size());
  if (in.failed() || !equal(mac, view(mac_of_context(secret, key, vector))))
    return fail(ErrorCode::bad_context,
                "this context was not given out by this cluster for this key; read the key again");
  auto seen = decode_version_vector(vector);
  if (!seen)
    return fail(ErrorCode::bad_context, "this context is of a format that this node does not know; read the key again");
  return seen;
}

}  // namespace starling::causal
