#pragma once

#include <cstddef>

#include "wire/frame.hpp"
#include "wire/messages.hpp"

namespace starling::wire {

/// The limit on the objects in one message, leaving space in the frame for its other fields.
inline constexpr std::size_t object_bytes_max = frame_max - 2 * 1024 * 1024;
/// The limit on the payload of a FeedRequest or FeedReply, which has such objects beside their keys and dots.
inline constexpr std::size_t feed_payload_max = frame_max - 1024;

/// Returns the total size of the message's objects.
inline std::size_t object_bytes(const Message& message) {
  return std::visit(
      [](const auto& one) {
        std::size_t bytes = 0;
        if constexpr (requires { one.object; }) bytes = one.object.size();
        if constexpr (requires { one.rows.front().object; })
          for (const Row& row : one.rows) bytes += row.object.size();
        return bytes;
      },
      message);
}

}  // namespace starling::wire
