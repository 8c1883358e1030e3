#pragma once

#include <cstdint>
#include <optional>

#include "causal/object.hpp"
#include "format/key.hpp"

namespace starling::erasure {

/// Deleted data that is still part of a row, where rewriting the files would only copy it.
///
/// A busy key has some at any moment. So a remnant remembers what the row had when it was found, and ends when that is
/// gone.
struct Remnant {
  enum class Kind : std::uint8_t {
    receipt,  ///< the reply to an atomic write, or a value that no longer waits for its key
    hidden,   ///< a value that has lost to an overwrite, or a proposal that has lost to another
    expired,  ///< a value that the expiry sweep has yet to remove
    name,     ///< the key itself, which has no value
  };

  Token token;
  std::uint64_t found_ms{};
  std::uint64_t hidden_hlc_max = UINT64_MAX;
  /// When the key was found absent. A much later write is a client's, and not part of the removal.
  std::uint64_t absent_ms{};
  Kind kind{};
  bool needs_write{};  ///< only a write for this purpose removes it, and that can be done now
};

/// Returns what is left of the remnant in the row, as of `now_ms`. Values count as expired up to `until_ms`.
std::optional<Remnant> examine(Remnant remnant, const ring::Key& key, const causal::Object& outline,
                               std::uint64_t until_ms, std::uint64_t now_ms);

}  // namespace starling::erasure
