#pragma once

#include <array>
#include <list>

#include "atomic/operations.hpp"
#include "atomic/round.hpp"
#include "format/key.hpp"
#include "port/peers.hpp"
#include "redis/program.hpp"

/// Applies the operations of one round to a register, each at most once. Nothing here sends or stores.
namespace starling::atomic {

inline constexpr const char* forgotten_retry_message =
    "the replicas do not remember writes as old as its first attempt";
inline constexpr const char* clocks_differ_message = "the members' clocks differ by over a minute: see 'kvcli status'";

enum class Purpose : std::uint8_t {
  client,
  peek,     ///< a client's read that takes no ballot, because another replica is the key's usual proposer
  expiry,   ///< a get that nobody waits for, which writes down that the value has expired
  rewrite,  ///< a get that always takes a full round
  erasure,  ///< a rewrite that nobody waits for, which drops all receipts and waiters whose time has passed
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
  bool subscribes{};
  std::size_t bytes{};
  std::uint64_t fingerprint{};
  std::array<std::uint64_t, 2> adjacent_fingerprints{};  ///< see Operation::adjacent_ids_ms
  std::uint32_t proposals{};                             ///< that contain it and may be stored somewhere

  // Set by run_batch().
  Result<wire::AtomicResult> result{};  ///< an error is final; a result holds if the state is chosen
  bool is_in_state{};
  bool needs_space{};  ///< it has added to the state, which a full disk refuses

  // Of a program.
  std::optional<bool> changed{};  ///< whether its last run changed the key
  std::vector<Bytes> replies{};   ///< of its runs that may be in a proposal
  std::uint64_t steps{};          ///< of its last run
  bool deferred{};                ///< to the next round, because those before it took long

  /// Returns whether an earlier attempt may be in some proposal.
  bool is_retry() const { return is_write(operation) && (operation.retry_age_ms || proposals > 0); }
  /// Returns the time since its first attempt.
  std::uint64_t age_ms(Instant now) const { return operation.retry_age_ms.value_or(0) + (now - arrived) / 1ms; }
};
using Batch = std::list<Job>;

/// What the jobs of a round run with. It serves one state, in one reaction.
struct BatchContext {
  const ring::Key& key;
  const Promises& promises;
  const port::View& view;
  redis::ScriptBudget& scripts;
  std::uint64_t set_back_ms{};                ///< see ClockGuard
  std::optional<redis::Elements>* decoded{};  ///< as in redis::ProgramInput

  /// The trial run of the batch's first job. That job finds the same state and time again, so it need not run twice.
  const Job* tried{};
  std::optional<redis::ProgramOutput> trial{};
};

/// Returns whether the time alone changes the state, so that even a read must write.
bool is_outdated(const Register& state, const ClusterTime& time);
/// Returns whether run_batch() may change the state. For a program that is a guess from its last run, or a trial run.
bool may_change(const Register& state, Batch& batch, BatchContext& context);

/// Turns the top of the promises into the proposal of this ballot, and gives each job its result.
/// `is_steady`: see ClockGuard.
void run_batch(Register& state, Ballot ballot, Batch& batch, BatchContext& context, bool is_steady);

/// Gives each job its result from a chosen state. Returns false if a program changes it after all.
bool read_batch(Register state, Batch& batch, BatchContext& context);
/// Returns the result of a get or query on a chosen state that is not outdated.
Result<wire::AtomicResult> read_one(Register& state, Job& job, BatchContext& context);

/// Returns whether a receipt's reply may show a value, as that of LPOP or of an add does.
bool holds_data(BytesView reply);

/// Returns whether the key is absent, and no retry needs its receipts.
bool may_be_swept(const Register& state, const ClusterTime& time);

}  // namespace starling::atomic
