#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "causal/seen.hpp"
#include "storage/write_memory.hpp"

namespace starling::storage {

/// Dates the writes of a partition that a replica knows only by their dots. A client can read a write at the one
/// replica that has it, and replace it at the others, which then cannot recognise its retry.
///
/// Times are those of ReplacedWrites.
class UnreceivedWrites {
 public:
  /// Notes the stripped context of a row, whose entries all lie beyond a gap in `seen`.
  void on_stored(const causal::VersionVector& context, const causal::Seen& seen, std::uint64_t now_ms);

  /// Notes that `seen` is about to be joined with another replica's, which hides the gaps that it closes.
  void on_adopted(const causal::Seen& seen, const causal::Seen& other);

  /// Returns the actors of the unreceived writes that the context may cover.
  std::vector<UnreceivedActor> covered_by(const causal::VersionVector& context, const causal::Seen& seen,
                                          std::uint64_t now_ms) const;

 private:
  /// A range of counters that a context first covered at `at_ms`, when some of them were not in `seen`.
  struct Gap {
    std::uint64_t first{};
    std::uint64_t last{};
    std::uint64_t at_ms{};
  };
  struct Actor {
    std::uint64_t covered{};    ///< the highest counter in any stored context
    std::vector<Gap> gaps;      ///< in ascending order
    std::uint64_t hidden_ms{};  ///< the time of the latest gap that another replica's `seen` has closed
  };

  /// Returns the time of the last gap that still lacks a counter up to `limit`, or 0.
  static std::uint64_t latest_gap_ms(ActorId id, const Actor& actor, std::uint64_t limit, const causal::Seen& seen);

  std::map<ActorId, Actor> actors_;
  std::uint64_t baseline_{};  ///< the name of the last one that was noted
};

}  // namespace starling::storage
