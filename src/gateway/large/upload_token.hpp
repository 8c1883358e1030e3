#pragma once

#include <cstdint>
#include <optional>

#include "base/hash.hpp"
#include "gateway/large/upload_id.hpp"
#include "ring/key.hpp"

namespace starling::gateway::large {

/// An offset in an upload. The client carries it from call to call, so that any node can take the next one.
struct UploadToken {
  UploadId upload;
  ring::Key key;  ///< of the value that it becomes
  std::uint64_t bytes{};
  std::optional<Mac> mac{};  ///< see signature.hpp
};

/// Encodes the token with a checksum.
Bytes encode(const UploadToken& token);
/// Fails with `invalid` for bytes that encode() did not make.
Result<UploadToken> decode_upload_token(BytesView bytes);

}  // namespace starling::gateway::large
