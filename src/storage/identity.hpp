#pragma once

#include <optional>

#include "base/byte_stream.hpp"
#include "base/ids.hpp"

namespace starling::storage {

/// The identity of a data directory. Two records hold a copy each.
struct Identity {
  NodeId node;
  Generation generation;
};
inline constexpr const char* identity_record = "storage.identity";
inline constexpr const char* identity_copy_record = "storage.identity_copy";

inline Bytes encode(const Identity& identity) {
  ByteWriter out(16);
  out.fixed64(identity.node.value);
  out.fixed64(identity.generation.value);
  return std::move(out).take();
}

inline std::optional<Identity> decode_identity(BytesView bytes) {
  ByteReader in(bytes);
  const Identity identity{NodeId{in.fixed64()}, Generation{in.fixed64()}};
  if (!in.finished() || !identity.node) return std::nullopt;
  return identity;
}

}  // namespace starling::storage
