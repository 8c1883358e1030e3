#pragma once

#include <cstdint>
#include <vector>

#include "base/bytes.hpp"
#include "ring/policy.hpp"

namespace starling::topology {

/// Remembers the last tokens that this node's rings have revoked. When one of two conflicting rings is given up, its
/// members name them, so that the ring that stays does not let a removed user back in.
class RevokedTokens {
 public:
  static constexpr const char* record_name = "revoked_tokens";

  /// `record` is empty if there is none.
  explicit RevokedTokens(BytesView record);

  /// Returns whether record() has changed.
  bool on_policy(const ring::Policy& before, const ring::Policy& policy);
  Bytes record() const;
  const std::vector<std::uint64_t>& ids() const { return ids_; }

 private:
  std::vector<std::uint64_t> ids_;  ///< oldest first
};

/// Returns the start of the hash, which identifies a token among those of a cluster.
std::uint64_t token_id(const TokenHash& token);

/// Removes the users whose token is among `revoked`, and the previous tokens that are.
void revoke(ring::Policy& policy, const std::vector<std::uint64_t>& revoked);

}  // namespace starling::topology
