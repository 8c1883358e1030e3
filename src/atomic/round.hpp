#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "atomic/register.hpp"
#include "ring/ring.hpp"

namespace starling::atomic {

/// Counts the votes in one phase of a round. The proposer's own vote is always needed.
class Tally {
 public:
  enum class Quorum : std::uint8_t {
    majority,  ///< of each write list; also for prepares, since what only one list holds may never be chosen
    all,
    read_list,  ///< a majority of it; only for planted bugs
  };

  Tally() = default;
  Tally(const ring::Ring& ring, PartitionId partition, NodeId self, Quorum quorum);

  const std::vector<NodeId>& voters() const { return voters_; }
  void ask(NodeId node) { asked_ |= bit(node); }
  void vote(NodeId node, bool yes) { (yes ? yes_ : no_) |= bit(node); }

  bool unasked(NodeId node) const { return (bit(node) & ~(asked_ | no_)) != 0; }
  bool awaits(NodeId node) const { return (bit(node) & asked_ & ~(yes_ | no_)) != 0; }
  bool agreed(NodeId node) const { return (bit(node) & yes_) != 0; }
  bool enough_asked() const { return suffice(asked_ & ~no_); }
  bool won() const { return suffice(yes_); }
  bool lost() const { return !suffice(~no_); }

 private:
  std::uint32_t bit(NodeId node) const;
  bool suffice(std::uint32_t votes) const;

  std::vector<NodeId> voters_;
  std::array<std::uint32_t, 2> lists_{};  ///< all sets have one bit per voter
  std::uint32_t required_{};
  std::uint32_t asked_{};
  std::uint32_t yes_{};
  std::uint32_t no_{};
};

/// Combines the promises of one round. The proposer's own comes first.
class Promises {
 public:
  Result<> add(const wire::AtomicPromise& promise);

  /// Returns the proposal with the highest ballot.
  Result<Register> top() const;
  /// Returns whether top() is known to be chosen, given that a majority has answered.
  bool settled() const { return settled_; }
  /// Returns the context that covers every proposal seen.
  const causal::VersionVector& context() const { return joined_.context; }
  std::uint64_t own_digest() const { return own_digest_.value_or(0); }
  const std::vector<Receipt>& receipts() const { return receipts_; }
  /// Returns the age below which a receipt is in top() or receipts(), given that a majority has answered.
  std::uint64_t remembered_ms() const { return remembered_ms_; }

 private:
  causal::Object joined_;
  std::optional<std::uint64_t> own_digest_;
  bool settled_{true};
  bool verified_{};  ///< `joined_` has a verified replica's values
  std::vector<Receipt> receipts_;
  std::uint64_t remembered_ms_{UINT64_MAX};
};

}  // namespace starling::atomic
