#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "storage/engine.hpp"

/// Damage to the last frame of the log looks like a torn write, but a vote of Paxos must not be lost unnoticed. So the
/// sync of a frame with a vote also writes a note about it into the block after the log's end, with a second copy of
/// the frame unless that is large. Later frames overwrite both. (Alagappan et al. 2018, "Protocol-Aware Recovery".)
///
/// The note is a frame under the inverted mark, and the copy is not aligned. No search for frames finds either.
namespace starling::storage::log {

struct VoteNote {
  std::uint32_t offset{};          ///< of the frame in its segment
  std::vector<TokenRange> keys{};  ///< the atomic keys in the frame; none if its votes are records
  BytesView copy{};                ///< unverified, and followed by other bytes
};

/// Appends the note and the copy of a sealed frame.
void append_vote_note(Bytes& out, std::uint64_t mark, std::uint32_t offset, std::span<const Token> keys,
                      BytesView frame);
/// Returns the note at the start of `bytes`, if there is an intact one.
std::optional<VoteNote> open_vote_note(BytesView bytes, std::uint64_t mark);

}  // namespace starling::storage::log
