#pragma once

#include <cstdint>

#include "health/observe/roster.hpp"
#include "topology/intent.hpp"

namespace starling::admin {

/// An estimate from this node's own partitions.
struct PartitionSize {
  std::uint64_t bytes{};
  std::uint64_t keys{};
};

/// Decides whether an ordered change is safe. It is made when the order arrives, and asked when the change is about to
/// begin, because other changes can come between.
class ChangeCheck {
 public:
  /// `advice` ends the message of each refusal that an operator may override.
  ChangeCheck(const health::Roster& roster, topology::Intent intent, PartitionSize size, std::string_view advice);

  /// Fails if the change is unsafe, and with `not_ready` if that cannot be told yet.
  Result<> operator()(const ring::Ring& begun, Instant now) const;
  /// Does the checks that need no plan.
  Result<> check_intent(Instant now) const;

 private:
  std::unexpected<Error> unsafe_change(const std::string& why) const { return fail(ErrorCode::invalid, why + advice_); }
  Result<> check_sources() const;
  Result<> check_recoveries(Instant now) const;
  Result<> check_other_changes() const;
  Result<> check_voters(const ring::Ring& last, Instant now) const;
  Result<> check_replicas(Instant now) const;
  PartitionSize size_of(const std::vector<PartitionId>& partitions, Instant now) const;
  Result<> check_receiver(NodeId node, PartitionSize gained, Instant now) const;

  const health::Roster* roster_;
  topology::Intent intent_;
  PartitionSize size_;
  std::string advice_;
  std::size_t members_expected_;  ///< afterwards, if no other member goes
};

/// Counts the members that stay after the intent, and after the leaves that are under way.
std::size_t members_staying(const ring::Ring& ring, const topology::Intent& intent);

}  // namespace starling::admin
