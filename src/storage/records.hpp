#pragma once

#include <string>
#include <string_view>

#include "base/byte_stream.hpp"
#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/hash.hpp"
#include "storage/engine.hpp"
#include "storage/seal.hpp"

namespace starling::storage {

/// Names that begin so are storage's own.
inline constexpr std::string_view reserved_prefix = "storage.";
/// Present after a clean stop; holds the Merkle trees.
inline constexpr const char* clean_stop_record = "storage.clean_stop";
/// Holds WriteMemory::reaped_ms, and since release 0.6.0 one more byte, which says that the bounds are complete.
inline constexpr const char* reaped_record = "storage.reaped";
inline Bytes encode_reaped_record(std::uint64_t reaped_ms) { return encode_varint(reaped_ms) + '\1'; }

/// A named record, sealed with its name.
inline Result<> save_sealed_record(Engine& engine, const std::string& name, Bytes bytes) {
  if (!bytes.empty()) seal(bytes, hash64(name));
  return engine.save_record(name, bytes);
}

/// Returns the content of a stored record, or nothing if it is damaged.
inline std::optional<BytesView> unseal_record(BytesView name, BytesView sealed) { return unseal(sealed, hash64(name)); }

/// Returns the content of one record; empty if it is missing or damaged.
inline Result<Bytes> load_sealed_record(Engine& engine, BytesView wanted) {
  const auto stored = engine.load_records();
  if (!stored) return std::unexpected(stored.error());
  for (const auto& [name, sealed] : *stored)
    if (name == wanted) return Bytes(unseal_record(name, sealed).value_or(BytesView()));
  return Bytes();
}

}  // namespace starling::storage
