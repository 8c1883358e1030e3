#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <vector>

#include "atomic/acceptor.hpp"
#include "atomic/operations.hpp"
#include "atomic/round.hpp"
#include "base/random.hpp"

namespace starling::atomic {

inline constexpr const char* forgotten_retry_message =
    "the replicas do not remember writes as old as its first attempt";
inline constexpr const char* clocks_differ_message =
    "no time to live can be set while the members' clocks differ by over a minute: see 'kvcli status'";

/// The CASPaxos proposer (Rystsov 2018). It runs one round per key at a time, for all operations that have queued.
class Proposer {
 public:
  enum class Purpose : std::uint8_t {
    client,
    rewrite,  ///< a get that always takes a full round
    sweep,    ///< a rewrite on all replicas, after which the row of an absent key is deleted
  };

  Proposer(Ceiling& ceiling, Acceptor& acceptor, Sync& sync, Random random)
      : ceiling_(ceiling), acceptor_(acceptor), sync_(sync), random_(random) {}

  /// Queues the operation. `from` gets one AtomicOutcome, except for a sweep.
  void submit(NodeId from, wire::AtomicForward request, Purpose purpose, Step& step);
  void on_message(NodeId from, const wire::AtomicPromise& promise, Step& step);
  void on_message(NodeId from, const wire::AtomicAccepted& accepted, Step& step);
  void on_storage(wire::RequestId request, Result<storage::Answer>& answer, Step& step);
  void on_peer_lost(NodeId peer, Step& step);
  /// Handles timeouts and changes of the ring.
  void poll(Step& step);

  bool idle() const { return instances_.empty(); }
  std::size_t sweeps() const { return sweeps_; }
  std::uint64_t swept() const { return swept_; }

 private:
  struct Job {
    NodeId from;
    wire::RequestId request;
    Operation operation;
    Purpose purpose{};
    Instant arrived;
    Instant deadline;
    std::size_t bytes{};
    std::uint64_t fingerprint{};
    std::uint32_t proposals{};    ///< that apply it and may be stored somewhere
    wire::AtomicResult result{};  ///< if the last proposal is chosen
  };
  enum class Phase : std::uint8_t { backoff, prepare, accept, erase };
  struct Round {
    Ballot ballot{};  ///< round 0: a read
    bool sweep{};
    bool erases{};  ///< the row may go once the proposal is chosen
    Tally tally{};
    Promises promises{};
    wire::AtomicAccept accept{};  ///< is sent once this node has stored the proposal
    causal::Dot dot{};
    std::optional<Error> refusal{};
    bool outbid{};
  };
  /// The work on one key.
  struct Instance {
    ring::Key key;
    std::list<Job> batch{};  ///< of the present round
    std::list<Job> queue{};
    Phase phase{};
    wire::RequestId request{};  ///< of the present phase
    Instant since{};            ///< the start of the phase
    Instant timeout{};
    std::uint32_t attempts{};  ///< failed rounds since the last success
    Round round{};
  };

  // Each of these may end the instance.
  void begin(Instance& instance, Step& step);
  void advance(Instance& instance, Step& step);
  void propose(Instance& instance, Step& step);
  void on_chosen(Instance& instance, Step& step);
  void on_refusal(Instance& instance, NodeId from, std::optional<Error> error, std::uint64_t outbid, Step& step);
  void finish(Instance& instance, Step& step);
  void retry(Instance& instance, Step& step);
  void give_up(Instance& instance, const Error& error, Step& step);

  void enter(Instance& instance, Phase phase, Step& step);
  void send_prepares(Instance& instance, bool to_all, Step& step);
  void send_accepts(Instance& instance, Bytes object, Step& step);
  /// Answers and removes the selected jobs. One that was proposed is in doubt.
  void reject(std::list<Job>& jobs, const Error& error, Step& step, const auto& selected);
  /// Answers in doubt the retries that the promises cannot tell from new writes.
  void reject_forgotten(Instance& instance, const Register& state, Step& step);
  void answer(Job& job, std::optional<Error> error, Step& step);
  Instance* find(wire::RequestId request);

  Ceiling& ceiling_;
  Acceptor& acceptor_;
  Sync& sync_;
  Random random_;
  Budget budget_;
  std::map<ring::Key, Instance> instances_;
  std::map<wire::RequestId, Instance*> by_request_;
  NodeId slow_peer_;  ///< the last one whose promise was late
  std::size_t sweeps_{};
  std::uint64_t swept_{};
};

}  // namespace starling::atomic
