#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <vector>

#include "atomic/acceptor.hpp"
#include "atomic/batch.hpp"
#include "atomic/clock_guard.hpp"
#include "atomic/offload.hpp"
#include "base/id_table.hpp"
#include "base/random.hpp"
#include "flow/control.hpp"

namespace starling::atomic {

/// Returns after how long a replica is late, if a read is expected to take so long.
Duration hedge_delay(Duration expected);
/// Returns the refusal for an overload. If the cause is a disk that hangs, it makes routers try another replica.
Error overload_or_hang(const Error& overload, const port::View& view);
/// Sends the result to the job's router.
void send_result(const Job& job, wire::AtomicResult&& result, Step& step);

/// The CASPaxos proposer (Rystsov 2018, §2.2). It runs one round per key at a time, for all operations that have
/// queued. It first reads its own row, and then takes the shortest of three ways:
///
/// - If nothing would change, it reads a majority, and answers if their highest proposal is known to be chosen.
/// - If the row's highest proposal is its own, it reuses that ballot, and only sends accepts. As with a leader's log in
///   Multi-Paxos, no other ballot lies between the two proposals, so the first one's prepare holds for the second.
/// - Otherwise, or if one of these fails, it runs both phases under a new ballot.
///
/// A pipeline can have the first phase run ahead of a write. The proposer then keeps the promises for a moment.
///
/// A get with `queue_ms` holds the key: other operations wait so long for its conditional remove. Safety does not
/// depend on that, but RENAME would starve on a busy key.
class Proposer {
 public:
  Proposer(Ceiling& ceiling, Acceptor& acceptor, Sync& sync, const RetiredReceipts& retired, const ClockGuard& clock,
           redis::ScriptBudget& scripts, Random random)
      : ceiling_(ceiling),
        acceptor_(acceptor),
        sync_(sync),
        retired_(retired),
        clock_(clock),
        scripts_(scripts),
        random_(random) {}

  RunLater run_later;

  /// Queues the job. Its sender gets one AtomicOutcome, except for a sweep.
  void submit(const ring::Key& key, Job&& job, Step& step);
  /// `row` is the promise's decoded object.
  void on_promise(NodeId from, const wire::AtomicPromise& promise, Result<causal::Object>&& row, Step& step);
  void on_message(NodeId from, const wire::AtomicAccepted& accepted, Step& step);
  void on_storage(wire::RequestId request, Result<storage::Answer>& answer, Step& step);
  void on_peer_lost(NodeId peer, Step& step);
  /// Gives up all ballots, because a lost row may have held the last proposal of one.
  void on_rows_lost();
  /// Handles timeouts and changes of the ring.
  void poll(Step& step);

  bool works_on(const ring::Key& key) const { return find(key) != nullptr; }
  NodeId slow_peer() const { return slow_peer_; }
  void ask_last(NodeId peer) { slow_peer_ = peer; }
  const CompressionTotals& written() const { return written_; }
  bool idle() const { return instances_.empty(); }
  std::size_t sweeps() const { return sweeps_; }
  std::uint64_t swept() const { return swept_; }

 private:
  static constexpr Duration phase_timeout = 1s;  ///< grows with each attempt
  /// How long a phase still waits after it was outbid, for more than a majority, or for a sweep that delays clients.
  static constexpr Duration short_timeout = 50ms;

  using Selection = std::function<bool(const Job&)>;
  enum class Phase : std::uint8_t {
    backoff,   ///< pauses after failed rounds
    waiting,   ///< at a gate
    prepare,   ///< phase 1, or a read
    prepared,  ///< keeps its promises for a write that is about to arrive
    accept,    ///< phase 2
    erase,     ///< stores the tombstone that ends a sweep
    held,      ///< waits for the remove that follows a get with `queue_ms`
  };
  struct Round {
    Ballot ballot{};  ///< round 0: a read
    bool sweep{};
    bool reused{};       ///< the ballot is that of the previous proposal
    bool erases{};       ///< the row may go once the proposal is chosen
    bool has_expired{};  ///< of the proposal
    Tally tally{};
    Promises promises{};
    wire::AtomicAccept accept{};  ///< is sent once this node has stored the proposal
    causal::Dot dot{};
    std::optional<Error> refusal{};
    Duration own_read{};  ///< how long this node's promise took
    bool outbid{};
    bool awaits_all{};  ///< a promise has come from a replica that may lack votes

    bool is_read() const { return ballot.round == 0; }
  };
  /// The work on one key.
  struct Instance {
    ring::Key key;
    Batch batch{};  ///< of the present round
    Batch queue{};
    Phase phase{};
    wire::RequestId request{};  ///< of the present phase
    Instant since{};            ///< the start of the phase
    Instant timeout{};
    std::uint32_t attempts{};                         ///< failed rounds since the last success
    bool needs_ballot{};                              ///< the shorter ways have failed
    bool admitted{};                                  ///< the batch has passed the gates
    std::array<flow::Reservation, 2> reservations{};  ///< of links and disk, from then until its proposal is sent
    Instant admitted_at{};
    Duration last_write{};  ///< how long the last admitted batch took
    Round round{};

    bool is_new() const { return request == wire::RequestId(); }
  };

  // Each of these may end the instance.
  void begin(Instance& instance, Step& step);
  void advance(Instance& instance, Step& step);
  void on_own_row(Instance& instance, Step& step);
  void on_promised(Instance& instance, Step& step);
  void keep_promises(Instance& instance, Ballot top, Step& step);
  void use_promises(Instance& instance, Step& step);
  void propose(Instance& instance, Register& state, BatchContext& context, Step& step);
  void on_chosen(Instance& instance, Step& step);
  void on_erased(Instance& instance, const Slice& tombstone, Step& step);
  void on_refusal(Instance& instance, NodeId from, std::optional<Error> error, std::uint64_t outbid, Step& step);
  void finish(Instance& instance, Step& step);
  void retry(Instance& instance, Step& step);
  void give_up(Instance& instance, const Error& error, Step& step);

  static bool holds_key(const Job& job) {
    return job.operation.kind == Operation::Kind::get && job.operation.queue_ms != 0;
  }
  BatchContext context_of(const Instance& instance, const Step& step) {
    return {instance.key, instance.round.promises, step.view, scripts_, clock_.set_back_ms()};
  }
  static Duration longest_round_trip(const Instance& instance, const Step& step);
  /// Returns whether a round that `awaits_all` may go on with a majority.
  static bool has_waited_for_all(const Instance& instance, const Step& step);
  /// Refuses the jobs of a busy key that have waited so long that they would end in doubt.
  void shed_late(Instance& instance, Step& step);
  /// Admits a batch that writes, or returns true and has it wait (flow/control.hpp).
  bool waits_at_gate(Instance& instance, std::uint64_t value_bytes, Step& step);
  flow::Waiter::Then wait_for_turn(Instance& instance, std::uint64_t value_bytes, Step& step);
  /// Returns whether all missing votes are those of congested replicas, where another round would queue behind this.
  static bool waits_for_backlog(const Round& round, const Step& step);
  bool may_reuse(const Instance& instance, const Register& state, const Step& step) const;
  void enter(Instance& instance, Phase phase, Step& step);
  void send_prepares(Instance& instance, bool to_all, Step& step);
  /// Returns the receipts that the proposal's accepts carry, and drops those from it that the acceptors have.
  std::vector<wire::AtomicReceipt> hand_over(const Instance& instance, Register& state, const Step& step);
  void send_accepts(Instance& instance, Slice object, Step& step);
  /// Fails and removes the selected jobs, with their own error if they have one. One that was proposed is in doubt.
  void reject(Batch& jobs, const Error& error, Step& step, const Selection& selected);
  void answer(Job& job, Step& step);
  Instance* find(wire::RequestId request) const;
  Instance* find(const ring::Key& key) const;

  Ceiling& ceiling_;
  Acceptor& acceptor_;
  Sync& sync_;
  const RetiredReceipts& retired_;
  const ClockGuard& clock_;
  redis::ScriptBudget& scripts_;
  Random random_;
  Budget budget_;
  CompressionTotals written_;
  Offloads offloads_;
  IdTable<Token, Instance> instances_;
  IdTable<wire::RequestId, Instance*> by_request_;
  NodeId slow_peer_;                                     ///< the last one whose answer to a read or prepare was late
  std::uint64_t reusable_from_{ceiling_.durable() + 1};  ///< ballots of lower rounds are not used again
  std::size_t sweeps_{};
  std::uint64_t swept_{};
};

}  // namespace starling::atomic
