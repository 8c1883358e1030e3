#include "causal/context_token.hpp"

#include <algorithm>
#include <array>

#include "base/byte_stream.hpp"
#include "causal/codec.hpp"

namespace starling::causal {

namespace {

/// Keeps these tags apart from whatever else the secret may sign.
constexpr BytesView purpose = "starling context";

/// After the tag, this byte and a length precede the ids. The version vector begins with another byte.
constexpr char ids_follow = 2;
constexpr std::size_t ids_offset = sizeof(Mac) + 2;

/// Returns the offset of the version vector in a token.
std::size_t vector_offset(BytesView token) {
  const bool has_ids = token.size() >= ids_offset && token[sizeof(Mac)] == ids_follow;
  return std::min(token.size(), has_ids ? ids_offset + static_cast<std::uint8_t>(token[ids_offset - 1]) : sizeof(Mac));
}

/// Returns a token without its tag.
Bytes unsigned_context(const VersionVector& seen, BytesView ids) {
  Bytes token = encode_compact(seen, ids.empty() ? sizeof(Mac) : ids_offset + ids.size());
  if (ids.empty()) return token;
  token[sizeof(Mac)] = ids_follow;
  token[ids_offset - 1] = static_cast<char>(ids.size());
  ids.copy(token.data() + ids_offset, ids.size());
  return token;
}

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

void sign(const Secret& secret, Token key, Bytes& token) {
  view(mac_of_context(secret, key, BytesView(token).substr(sizeof(Mac)))).copy(token.data(), sizeof(Mac));
}

/// Takes as long wherever the difference is, so that a tag cannot be guessed byte by byte.
bool equal(BytesView a, BytesView b) {
  unsigned difference = a.size() == b.size() ? 0 : 1;
  for (std::size_t i = 0; i < std::min(a.size(), b.size()); ++i)
    difference |= static_cast<unsigned>(static_cast<std::uint8_t>(a[i] ^ b[i]));
  return difference == 0;
}

}  // namespace

Bytes seal_context(const Secret& secret, Token key, const VersionVector& seen, const WriteIds& ids) {
  Bytes token = unsigned_context(seen, ids.bytes());
  sign(secret, key, token);
  return token;
}

Bytes seal_contexts(const Secret& secret, std::span<const Token> keys, const VersionVector& seen,
                    std::span<const std::uint64_t> requests) {
  const bool has_ids = std::ranges::any_of(requests, names_single_write);
  Bytes token = unsigned_context(seen, Bytes(has_ids ? WriteIds::id_bytes : 0, '\0'));
  ByteWriter out(keys.size() * token.size());
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (has_ids) {
      WriteIds ids;
      ids.add(names_single_write(requests[i]) ? requests[i] : single_write);  // that one fills the place
      ids.bytes().copy(token.data() + ids_offset, WriteIds::id_bytes);
    }
    sign(secret, keys[i], token);
    out.bytes(token);
  }
  return std::move(out).take();
}

Result<VersionVector> open_context(const Secret& secret, Token key, BytesView token, const Baselines* baselines) {
  if (token.empty()) return VersionVector{};
  if (token.size() > context_bytes_max)
    return fail(ErrorCode::bad_context, "the context is longer than 65,536 bytes; read the key again");
  ByteReader in(token);
  const BytesView mac = in.bytes(sizeof(Mac));
  const BytesView vector = token.substr(mac.size());
  if (in.failed() || !equal(mac, view(mac_of_context(secret, key, vector))))
    return fail(ErrorCode::bad_context,
                "this context was not given out by this cluster for this key; read the key again");
  auto seen = decode_version_vector(token.substr(vector_offset(token)), baselines);
  if (!seen && seen.error().code != ErrorCode::not_ready)
    return fail(ErrorCode::bad_context, "this context is of a format that this node does not know; read the key again");
  return seen;
}

WriteIds ids_in_context(BytesView token) {
  const std::size_t end = vector_offset(token);
  return end <= ids_offset ? WriteIds() : WriteIds(token.substr(ids_offset, end - ids_offset));
}

}  // namespace starling::causal
