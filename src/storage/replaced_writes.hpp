#pragma once

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "base/time.hpp"
#include "causal/object.hpp"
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
///
/// The cache alone never drops an attempt of an overwrite or a touch, because that attempt may have replaced the write
/// that replaced the other. These ask contains() before they write.
class ReplacedWrites {
 public:
  ReplacedWrites(std::size_t capacity, std::function<Instant()> clock)
      : replaced_(capacity), clock_(std::move(clock)), cleared_(now_ms()) {}

  /// Notes the siblings before `stored` is written to or joined with `incoming`.
  void look_at(std::uint64_t generation, const ring::Key& key, const causal::Object& stored,
               const causal::Object& incoming = {});
  /// Records the noted siblings that `result` lacks as replaced, marks their retry records, and removes other attempts
  /// of replaced writes; their dots stay covered. Returns whether it changed `result`.
  bool settle(causal::Object& result);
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
    std::uint64_t request{};
    Token write;
    bool droppable{};
    bool spilled{};
  };

  DigestCache replaced_;  ///< the time of the replacement, keyed by a hash of generation, key and request id
  SpilledRetries spilled_;
  std::function<Instant()> clock_;
  std::uint64_t cleared_;
  std::vector<Candidate> candidates_;
};

}  // namespace starling::storage
