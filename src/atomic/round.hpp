#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "atomic/register.hpp"
#include "base/ensure.hpp"
#include "ring/ring.hpp"

namespace starling::atomic {

class Tally;

/// The flags of a stored proposal record durable votes for it: the proposer's, and that of the acceptor that stored
/// this copy first. Repair and transfer may copy them, since they name the voters. Returns the flags for these two.
std::uint32_t vote_flags(const ring::Ring& ring, PartitionId partition, NodeId proposer, NodeId acceptor);
/// Returns whether the flags of all known copies of a proposal prove it chosen, in this version of the partition.
bool are_majority(std::uint32_t flags, const causal::Sibling& proposal, const Tally& tally, Epoch version);
/// Returns whether the row has no proposal, or records the votes of a majority for its highest.
bool shows_chosen(const causal::Object& row);

/// Counts the votes in one phase of a round. The proposer's own vote is always needed.
class Tally {
 public:
  enum class Quorum : std::uint8_t {
    majority,  ///< of each write list; also for prepares, since what only one list holds may never be chosen
    all,
    read_list,  ///< a majority of it; only for planted bugs
  };

  Tally() = default;
  /// Knows only the lists, which is enough for voters(), bit() and choose().
  Tally(const ring::Ring& ring, PartitionId partition);
  Tally(const ring::Ring& ring, PartitionId partition, NodeId self, Quorum quorum);

  /// Returns the partition's owners, in the order of Ring::owners().
  std::span<const NodeId> voters() const { return {voters_.data(), size_}; }
  void ask(NodeId node) { asked_ |= bit(node); }
  void vote(NodeId node, bool yes) {
    (yes ? yes_ : no_) |= bit(node);
    ensure((yes_ & no_) == 0, "a vote is never changed");
  }

  bool unasked(NodeId node) const { return (bit(node) & ~(asked_ | no_)) != 0; }
  bool awaits(NodeId node) const { return (bit(node) & asked_ & ~(yes_ | no_)) != 0; }
  bool agreed(NodeId node) const { return (bit(node) & yes_) != 0; }
  bool enough_asked() const { return suffice(asked_ & ~no_); }
  bool won() const { return suffice(yes_); }
  bool lost() const { return !suffice(~no_); }
  bool can_miss(NodeId node) const { return suffice(~no_ & ~bit(node)); }
  /// Returns whether these votes would win the phase.
  bool suffice(std::uint32_t votes) const;
  bool all_answered() const { return (yes_ | no_) + 1 == 1U << size_; }

  std::uint32_t bit(NodeId node) const {
    for (std::uint32_t place = 0; place < size_; ++place)
      if (voters_[place] == node) return 1U << place;
    return 0;
  }
  /// Returns whether the votes are a majority of each list.
  bool choose(std::uint32_t votes) const;

 private:
  std::array<NodeId, ring::replicas_max + 1> voters_{};  ///< the two lists differ in one place
  std::uint32_t size_{};
  std::array<std::uint32_t, 2> lists_{};  ///< all sets have one bit per voter
  std::uint32_t required_{};
  std::uint32_t asked_{};
  std::uint32_t yes_{};
  std::uint32_t no_{};
};

/// Combines the promises of one round. The proposer's own comes first.
class Promises {
 public:
  /// `sender`: its Tally::bit().
  void add(const wire::AtomicPromise& promise, causal::Object&& row, std::uint32_t sender);
  /// Notes the row that came with a refusal. It is no promise, and may be stale.
  void add_refused(const causal::Object& row);
  /// Returns whether such a row has a proposal that none of the promises knows, although one of their senders may
  /// have lost its vote for it in a crash.
  bool miss_proposal() const;

  /// Returns the proposal with the highest ballot.
  Result<Register> top() const;
  /// Returns whether all hold the same row and have promised nothing above it. Of a majority, top() is then chosen.
  bool settled() const { return settled_; }
  /// Returns whether that, or the recorded votes, prove top() chosen. `tally` is won, in this version of the partition.
  bool prove_chosen(const Tally& tally, Epoch version) const;
  /// Returns whether this is the only recorded voter of top(), and so its proposer.
  bool is_proposed_by(std::uint32_t voter) const;
  /// Returns the context that covers every proposal seen.
  const causal::VersionVector& context() const { return joined_.context; }
  std::uint64_t own_digest() const { return own_digest_.value_or(0); }
  /// Return what RetiredReceipts says at all that have answered.
  const Receipts& retired() const { return retired_; }
  std::uint64_t remembered_ms() const { return remembered_ms_; }
  std::uint64_t cached_ms() const { return cached_ms_; }
  /// Takes a session_fingerprint(). Returns 0 if none knows the session.
  std::uint64_t retired_sequence(std::uint64_t fingerprint) const;

 private:
  std::uint32_t flags_of(causal::Dot proposal) const;

  causal::Object joined_;
  std::vector<std::pair<causal::Dot, std::uint32_t>> flags_;  ///< of each copy
  std::vector<std::pair<causal::Dot, Ballot>> refused_;       ///< the top proposal of each refusal
  std::optional<std::uint64_t> own_digest_;
  bool settled_{true};
  bool after_crash_{};
  bool verified_{};  ///< `joined_` has a verified replica's values
  bool row_lost_{};  ///< a replica has lost its vote, so the key is to be rewritten
  Receipts retired_;
  std::uint64_t remembered_ms_{UINT64_MAX};
  std::uint64_t cached_ms_{UINT64_MAX};
};

}  // namespace starling::atomic
