#pragma once

#include <cstdint>
#include <optional>
#include <variant>

#include "format/large/upload_id.hpp"

/// Converts between the value that a client sees and its stored form, whose bytes format/envelope.hpp defines.
namespace starling::format::large {

/// Where the bytes of a large value are.
struct Manifest {
  UploadId upload;
  std::uint64_t bytes{};        ///< of the whole value
  std::uint64_t chunk_bytes{};  ///< of each chunk but the last

  friend bool operator==(const Manifest&, const Manifest&) = default;
};

/// What a client stored at a key.
struct Content {
  std::variant<Bytes, Manifest> value;
  Bytes type;  ///< as HTTP names it; empty: none was given

  const Manifest* manifest() const { return std::get_if<Manifest>(&value); }
  std::uint64_t size() const;
  friend bool operator==(const Content&, const Content&) = default;
};

/// Returns the bytes to store. A plain value without a type is stored as it is, unless it looks like an envelope.
Bytes wrap(Content content);
/// Decodes stored bytes. Anything but an envelope is a plain value.
Content unwrap(Bytes stored);
/// Returns the manifest of a large value, and nothing for any other.
std::optional<Manifest> manifest_in(BytesView stored);
/// Returns the bytes that the client stored; empty for a manifest.
BytesView value_in(BytesView stored);
/// Returns the content type of a stored value; empty if it has none.
BytesView type_in(BytesView stored);
/// Returns whether a content type can be sent as an HTTP header.
bool is_valid_type(BytesView type);

/// Returns the unsigned handle of the value.
Bytes encode(const Manifest& manifest);
/// Fails with `invalid` for bytes that encode() did not make.
Result<Manifest> decode_manifest(BytesView handle);

}  // namespace starling::format::large
