#pragma once

#include <array>
#include <bit>
#include <cstdint>

#include "base/byte_stream.hpp"
#include "base/hash.hpp"
#include "base/request_name.hpp"
#include "causal/compressed.hpp"
#include "causal/object.hpp"

/// Tells the retry of a write from a new write. The request id alone cannot: clients reuse ids, or count from 1.
namespace starling::causal {

/// The bits of Sibling::flags in which bind_request() keeps a hash of the client's own request id.
inline constexpr std::uint32_t client_id_bits = 0x0fff'fff0;

/// Returns a non-zero hash of the request id as the client sent it.
inline std::uint32_t client_id_hash(const Sibling& sibling) {
  if (const std::uint32_t stored = sibling.flags & client_id_bits; stored != 0) return stored;
  const auto bytes = std::bit_cast<std::array<char, 8>>(little_endian(sibling.request));
  const auto hash = static_cast<std::uint32_t>(hash64({bytes.data(), bytes.size()})) & client_id_bits;
  return hash != 0 ? hash : client_id_bits;
}

/// Replaces the request id by a fingerprint of id, context and value. The fingerprint names a single write, so replicas
/// may drop its late attempts (storage/replaced_writes.hpp).
///
/// A write without a context keeps its id: the same id and value may be sent again on purpose, after a delete.
inline void bind_request(Sibling& sibling, BytesView context) {
  if (sibling.request == 0 || names_single_write(sibling.request) || context.empty()) return;
  const std::uint64_t content = sibling.tombstone ? 0 : value_hash(sibling);
  const std::array parts{little_endian(sibling.request), little_endian(hash64(context)), little_endian(content)};
  const auto bytes = std::bit_cast<std::array<char, sizeof parts>>(parts);
  sibling.flags |= client_id_hash(sibling);
  sibling.request = single_write | hash64({bytes.data(), bytes.size()}) >> 12;
}

/// Returns whether `write` repeats the request that created `stored`, and so needs no dot of its own.
inline bool is_retry_of(const Sibling& write, const Sibling& stored) {
  return write.request != 0 && write.request == stored.request && write.tombstone == stored.tombstone &&
         have_same_value(write, stored);
}

/// Returns whether a reader is shown the two values as one. Their contexts may differ: a retry may have read again.
inline bool are_duplicates(const Sibling& a, const Sibling& b) {
  return a.request != 0 && b.request != 0 && client_id_hash(a) == client_id_hash(b) && have_same_value(a, b);
}

}  // namespace starling::causal
