#pragma once

#include <cstdint>
#include <optional>

#include "atomic/acceptor.hpp"
#include "atomic/clock_guard.hpp"
#include "atomic/register.hpp"

namespace starling::atomic {

/// The Paxos rules for a batch of expired keys (expiry/batch.hpp). Lives for one reaction.
///
/// The keys share one round. All replicas promise it and then show equal rows, which is a prepare phase. Each key then
/// gets one write: an absent value in place of an expired one, or a tombstone in place of an absent one. No client
/// waits for these, so the other replicas store them as copies and cast no votes.
class Sweeper {
 public:
  Sweeper(Ceiling& ceiling, Acceptor& acceptor, Sync& sync, const ClockGuard& clock, Step& step)
      : ceiling_(ceiling), acceptor_(acceptor), sync_(sync), clock_(clock), step_(step) {}

  /// Returns whether the time is trusted, and all replicas that a sweep needs can vote.
  bool can_sweep(PartitionId partition) const;
  /// Returns whether an ordinary round has to remove the key's expired value, because a sweep cannot. Watches and the
  /// feed learn of an expiry only from a write, which must not wait for all replicas or for a steady clock.
  bool expires_by_majority(const ring::Key& key) const;
  /// Returns the round that a sweep of this state must exceed. Versions then grow without a row.
  static std::uint64_t round_to_exceed(const Register& state);
  std::uint64_t next_round(std::uint64_t to_exceed);
  /// Returns the sibling that replaces `state`, whose value is not needed. Returns nothing if the key needs a round of
  /// its own.
  std::optional<causal::Sibling> successor(const ring::Key& key, Register state, std::uint64_t round) const;

  /// Promises the round, unless the key is in use or has a higher promise. Its row must be read afterwards.
  bool promise(const ring::Key& key, std::uint64_t round);
  /// Returns whether promises of the round survive a restart. They must not be reported before.
  bool is_durable(std::uint64_t round) const;
  /// Returns whether this node's promise still stands, so that it may store a successor of its own.
  bool may_write(const ring::Key& key, std::uint64_t round) const;
  /// Notes a proposer's vote, which exposes a rollback of its disk.
  void witness(NodeId proposer, const storage::Merge& copy);
  /// Enclose each write. `stored` is its round, or 0 if it failed.
  void begin_write(Token key) { acceptor_.begin_write(key); }
  void end_write(Token key, std::uint64_t stored) { acceptor_.end_write(key, stored, step_); }

 private:
  Ceiling& ceiling_;
  Acceptor& acceptor_;
  Sync& sync_;
  const ClockGuard& clock_;
  Step& step_;
};

}  // namespace starling::atomic
