#pragma once

#include <list>

#include "atomic/operations.hpp"
#include "atomic/round.hpp"
#include "port/peers.hpp"

/// Applies the operations of one round to a register, each at most once. Nothing here sends or stores.
namespace starling::atomic {

inline constexpr const char* forgotten_retry_message =
    "the replicas do not remember writes as old as its first attempt";
inline constexpr const char* clocks_differ_message =
    "no time to live can be set while the members' clocks differ by over a minute: see 'kvcli status'";

enum class Purpose : std::uint8_t {
  client,
  rewrite,  ///< a get that always takes a full round
  sweep,    ///< a rewrite on all replicas, after which the row of an absent key is deleted
};

/// An operation at its proposer.
struct Job {
  NodeId from;
  wire::RequestId request;
  Operation operation;
  Purpose purpose{};
  Instant arrived;
  Instant deadline;
  std::size_t bytes{};
  bool subscribes{};
  std::uint64_t fingerprint{};
  std::uint32_t proposals{};  ///< that contain it and may be stored somewhere

  // Set by run_batch().
  Result<wire::AtomicResult> result{};  ///< an error is final; a result holds if the state is chosen
  bool is_in_state{};

  /// Returns whether an earlier attempt may be in some proposal.
  bool is_retry() const { return is_write(operation) && (operation.retry_age_ms || proposals > 0); }
  /// Returns whether it has added to the state, which a full disk refuses.
  bool needs_space() const { return is_in_state && operation.kind != Operation::Kind::remove; }
};
using Batch = std::list<Job>;

/// Returns whether run_batch() may change the state. If not, the batch can be answered without a write.
bool may_change(const Register& state, const Batch& batch, const Promises& promises, const ClusterTime& time);

/// Turns the top of `promises` into the proposal of this ballot, and gives each job its result.
/// `is_steady`: see ClockGuard.
void run_batch(Register& state, Ballot ballot, Batch& batch, const Promises& promises, const port::View& view,
               bool is_steady);

/// Returns whether the key is absent, and no retry needs its receipts.
bool may_be_swept(const Register& state, const ClusterTime& time);

}  // namespace starling::atomic
