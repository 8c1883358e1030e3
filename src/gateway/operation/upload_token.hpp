#pragma once

#include <cstdint>
#include <optional>

#include "base/hash.hpp"
#include "format/key.hpp"
#include "format/large/upload_id.hpp"

namespace starling::gateway::large {

/// An offset in an upload. The client carries it from call to call, so that any node can take the next one.
struct UploadToken {
  format::large::UploadId upload;
  ring::Key key;  ///< of the value that it becomes
  std::uint64_t bytes{};
  std::optional<Mac> mac{};  ///< see signature.hpp
  // The MAC omits the following, because earlier releases do not know them. A wrong one spoils only this upload.
  /// Set if pieces were written in parallel: only the bytes before this offset are known to be stored.
  std::optional<std::uint64_t> complete_to{};
  std::optional<std::uint32_t> checksum{};  ///< the client's CRC-32 of the first `bytes`

  std::uint64_t known_stored() const { return complete_to.value_or(bytes); }
};

/// Encodes the token with a checksum.
Bytes encode(const UploadToken& token);
/// Fails with `invalid` for bytes that encode() did not make.
Result<UploadToken> decode_upload_token(BytesView bytes);

}  // namespace starling::gateway::large
