#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include "causal/seen.hpp"

namespace starling::storage {

/// Dates the writes of a partition that a replica knows only by their dots. A client can read a write at the one
/// replica that has it, and replace it at the others, which then cannot recognise its retry.
///
/// Times are those of ReplacedWrites.
class UnreceivedWrites {
 public:
  /// Notes the stripped context of a row, whose entries all lie beyond a gap in `seen`.
  void on_stored(const causal::VersionVector& context, std::uint64_t now_ms) {
    for (const causal::Dot dot : context.entries())
      if (Mention& highest = highest_[dot.actor]; dot.n > highest.n) highest = {dot.n, now_ms};
  }

  /// Notes that `seen` is about to be joined with another replica's, which hides the gaps that it closes.
  void on_adopted(const causal::Seen& seen, const causal::Seen& other) {
    for (const auto& [actor, highest] : highest_)
      if (const std::uint64_t missing = seen.base()[actor] + 1; missing <= highest.n && missing <= other.max(actor))
        hidden_ms_ = std::max(hidden_ms_, highest.at_ms);
  }

  /// Returns a time by which all unreceived writes that the context covers had been written.
  std::uint64_t written_by_ms(const causal::VersionVector& context, const causal::Seen& seen) const {
    std::uint64_t latest = hidden_ms_;
    for (const auto& [actor, highest] : highest_)
      if (context[actor] > seen.base()[actor]) latest = std::max(latest, highest.at_ms);
    return latest;
  }

 private:
  struct Mention {
    std::uint64_t n{};
    std::uint64_t at_ms{};
  };

  std::map<ActorId, Mention> highest_;
  std::uint64_t hidden_ms_{};
};

}  // namespace starling::storage
