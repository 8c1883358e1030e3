#pragma once

#include <optional>

#include "base/hash.hpp"
#include "format/large/content.hpp"
#include "gateway/operation/upload_token.hpp"

/// Chunks are addressed by upload id alone. A MAC ties the id to a key, whose bucket decides who may use it.
namespace starling::gateway::large {

/// Proves that a large value was read at a key.
struct Signature {
  Bytes key{};  ///< as ring::Key::bytes; empty: unsigned
  Mac mac{};
};

struct Handle {
  format::large::Manifest value;
  Signature signature{};
};

/// Signs the large values of one key. Without a secret or a key they stay unsigned.
struct Signer {
  std::optional<Secret> secret{};
  BytesView key_start{};  ///< the two views together are ring::Key::bytes
  BytesView key_end{};

  Signature sign(const format::large::Manifest& value) const;
  /// Returns the handle by which clients read the value.
  Bytes handle(const format::large::Manifest& value) const;
};

/// Decodes a signed or unsigned handle. Fails with `invalid` for other bytes.
Result<Handle> decode_handle(BytesView bytes);
/// Returns the token with its MAC, or without any if there is no secret.
UploadToken signed_with(const std::optional<Secret>& secret, UploadToken token);

bool is_genuine(const std::optional<Secret>& secret, const format::large::Manifest& value, const Signature& signature);
bool is_genuine(const std::optional<Secret>& secret, const UploadToken& token);

}  // namespace starling::gateway::large
