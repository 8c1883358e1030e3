#pragma once

#include <cstdint>
#include <vector>

#include "causal/object.hpp"
#include "ring/key.hpp"
#include "storage/digest_cache.hpp"

namespace starling::storage {

/// A bounded cache of the request ids of replaced writes, used to drop their late attempts.
///
/// A write that is retried at another node may get two dots. A killed or frozen node can deliver the first after a
/// later write has replaced the second, which would resurrect the value. Only ids that name a single write are tracked
/// (causal/retry.hpp). Eviction is safe: the late attempt then stays as a sibling. Entries must be covered by the rows,
/// so a dropped or recovered partition starts a new generation, and a rolled-back batch clears the cache.
///
/// An attempt of an overwrite or a touch is never dropped, because it may have replaced more than the other attempts.
/// These ask contains() before they write.
class ReplacedWrites {
 public:
  explicit ReplacedWrites(std::size_t capacity) : replaced_(capacity) {}

  /// Notes the siblings before `stored` is written to or joined with `incoming`.
  void look_at(std::uint64_t generation, const ring::Key& key, const causal::Object& stored,
               const causal::Object& incoming = {});
  /// Records the noted siblings that `result` lacks as replaced, and removes other attempts of replaced writes; their
  /// dots stay covered. Returns whether it removed any.
  bool settle(causal::Object& result);
  bool contains(std::uint64_t generation, const ring::Key& key, std::uint64_t request) const;
  void clear() { replaced_.clear(); }

 private:
  struct Candidate {
    causal::Dot dot;
    Token write;
    bool droppable{};
  };

  DigestCache replaced_;  ///< keyed by a hash of generation, key and request id
  std::vector<Candidate> candidates_;
};

}  // namespace starling::storage
