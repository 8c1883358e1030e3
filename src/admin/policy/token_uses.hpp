#pragma once

#include <map>
#include <vector>

#include "port/outbox.hpp"
#include "port/tickets.hpp"
#include "ring/policy.hpp"
#include "storage/boot_record.hpp"

namespace starling::admin {

/// Remembers when each token was last used, on this node or on one that has told it. That changes too often for the
/// ring, so each node saves its own record. After a crash a time can be a minute too early.
class TokenUses {
 public:
  TokenUses(const storage::BootRecord& boot, port::Tickets& tickets);

  void note(const TokenHash& token, WallTime wall);
  void merge(const std::vector<wire::TokenUse>& uses);
  /// Forgets the tokens that the policy lacks, and saves the others, if a time has advanced enough. Call after each
  /// step.
  void poll(const ring::Policy& policy, port::Outbox& out);

  std::vector<wire::TokenUse> all() const;
  /// Returns the last use of each token of the policy that has one.
  std::map<TokenHash, WallTime> of(const ring::Policy& policy) const;

 private:
  struct Use {
    std::uint64_t unix_ms{};
    std::uint64_t saved_ms{};
  };

  port::Tickets& tickets_;
  std::map<std::uint64_t, Use> uses_;
  bool is_unsaved_{};
};

}  // namespace starling::admin
