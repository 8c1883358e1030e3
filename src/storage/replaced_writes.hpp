#pragma once

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "base/time.hpp"
#include "causal/attempts.hpp"
#include "format/key.hpp"
#include "storage/digest_cache.hpp"
#include "storage/spilled_retries.hpp"

namespace starling::storage {

/// A bounded cache of the request ids of replaced writes. It covers the time until a write is known to be retried and
/// gets a durable record (causal/retry_record.hpp), and retries that do not say that they are.
///
/// Only ids that name a single write are tracked (causal/retry.hpp). The cache knows how far back it is complete, so a
/// coordinator can refuse an older retry. Entries must be covered by the rows, so a dropped or recovered partition
/// starts a new generation, and a rolled-back batch clears the cache.
class ReplacedWrites {
 public:
  ReplacedWrites(std::size_t capacity, std::function<Instant()> clock)
      : replaced_(capacity), clock_(std::move(clock)), cleared_(now_ms()) {}

  /// Notes the siblings before `stored` is written to or joined with `incoming`.
  void look_at(std::uint64_t generation, const ring::Key& key, const causal::Object& stored,
               const causal::Object& incoming = {});
  /// Adds the noted values and touches that `result` lacks to the writes that its sibling `written` replaces.
  void name_replaced(causal::Object& result, causal::Dot written) const;
  /// Records as replaced the noted siblings that `result` lacks, and the writes that its new siblings name. Then
  /// retires the attempts of all replaced writes.
  causal::Retired settle(causal::Object& result);

  /// Takes over the older retry records of a row that has many.
  void spill(std::uint64_t generation, const ring::Key& key, causal::Object& row);
  SpilledRetries& spilled() { return spilled_; }
  void add(std::uint64_t generation, const ring::Key& key, std::uint64_t request);
  bool contains(std::uint64_t generation, const ring::Key& key, std::uint64_t request) const;
  /// Returns the time from which on a replacement of this write would still be in the cache.
  std::uint64_t complete_since_ms(std::uint64_t generation, const ring::Key& key, std::uint64_t request) const;
  void clear();

  /// Returns the monotonic time, at least 1.
  std::uint64_t now_ms() const { return static_cast<std::uint64_t>(clock_().since_start / 1ms) + 1; }

 private:
  struct Candidate {
    causal::Dot dot;
    causal::Replacement replacement;
    Token write;
    bool is_tombstone{};
    bool is_replaced{};  ///< according to a mark or the spilled records
  };

  bool has_gone(std::uint64_t request, const causal::Object& result) const;

  DigestCache replaced_;  ///< the time of the replacement, keyed by a hash of generation, key and request id
  SpilledRetries spilled_;
  std::function<Instant()> clock_;
  std::uint64_t cleared_;
  std::vector<Candidate> candidates_;
  std::vector<causal::Dot> stored_;  ///< those of the noted row's siblings that name other writes
  std::uint64_t generation_{};
  Token key_;
};

}  // namespace starling::storage
