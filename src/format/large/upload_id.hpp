#pragma once

#include <compare>
#include <cstdint>

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/time.hpp"

namespace starling::format::large {

/// Identifies an upload and the value that it becomes: its start time and a random number.
struct UploadId {
  static constexpr std::size_t bytes = 16;

  WallTime begun;
  std::uint64_t chance{};

  friend auto operator<=>(const UploadId&, const UploadId&) = default;
};

/// Returns sixteen bytes that sort by time.
Bytes encode(const UploadId& id);
/// Takes exactly sixteen bytes.
UploadId decode_upload_id(BytesView bytes);
/// Appends eight bytes, big-endian.
void append_number(Bytes& out, std::uint64_t number);
std::uint64_t number_in(BytesView eight_bytes);

}  // namespace starling::format::large
