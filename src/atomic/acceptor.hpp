#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "atomic/ceiling.hpp"
#include "atomic/retired_receipts.hpp"
#include "atomic/step.hpp"
#include "atomic/sync.hpp"
#include "base/id_table.hpp"
#include "port/subscriptions.hpp"

namespace starling::atomic {

inline Error disk_hangs() { return {ErrorCode::not_ready, "the disk of a replica of the key does not answer"}; }

/// The Paxos acceptor of all keys on this node. Accepted proposals are siblings in ordinary rows. Promises are in
/// memory, below the ceiling. Proposals that repair or transfer bring are never votes.
///
/// Paxos Made Simple, P1a: it accepts a proposal unless it has promised a higher round. Once a proposal of that round
/// is stored, memory keeps only an upper bound of the promise, which other keys share. A reused ballot is usually below
/// that bound, so its proposal is merged like a copy, and is a vote if the row then has no other.
class Acceptor {
 public:
  Acceptor(Ceiling& ceiling, RetiredReceipts& retired, Sync& sync)
      : ceiling_(ceiling), retired_(retired), sync_(sync) {}

  using Request = std::variant<wire::AtomicPrepare, wire::AtomicAccept>;
  void on_request(NodeId from, Request&& request, Step& step);
  /// Takes a prepare of this node's proposer, and replies with an OwnPromise.
  void prepare_own(const ring::Key& key, wire::AtomicPrepare&& prepare, Step& step);
  /// Accepts this node's own proposal, to which the put gives a dot. Returns false if its promise no longer stands.
  bool accept_own(const wire::AtomicAccept& accept, storage::Put&& put, Step& step);
  /// Leaves the answer to accept_own() intact, for the proposer.
  void on_storage(wire::RequestId request, Result<storage::Answer>& answer, Step& step);
  /// Continues the requests that wait for a higher ceiling, or refuses them if it was not saved.
  void on_ceiling(const Result<storage::Answer>& answer, Step& step);
  void poll(Instant now) { subscriptions_.expire(now); }

  /// These serve Sweeper, whose caller reads and writes the rows.
  bool promise_if_unused(Token key, std::uint64_t round);
  void begin_write(Token key) { ++open(key).writes; }
  void end_write(Token token, std::uint64_t stored, Step& step);

  /// Returns whether a proposal of the round may be accepted.
  bool may_accept(Token key, std::uint64_t round, bool reused) const;
  /// Returns whether a write of the key is on its way to the disk, or the disk hangs.
  bool delays_read(Token key, Instant now) const;
  bool idle() const { return budget_.requests() == 0; }

 private:
  struct Work {
    NodeId from;  ///< none for this node's own proposal
    ring::Key key;
    Request request;
    std::size_t bytes{};
    std::uint64_t promised_before{};
    Instant submitted{};
    std::optional<Error> refusal{};  ///< of a prepare, which is answered with the row all the same
  };
  /// The state of a key that has an open promise, or work in storage.
  struct Open {
    Token token;
    std::uint64_t inherited{};  ///< the key's entry of `closed_` when it was opened
    std::uint64_t promised{};
    std::uint64_t stored{};  ///< the highest round known to have reached the row
    std::uint32_t reads{};
    std::uint32_t writes{};
    std::vector<Work> waiting{};  ///< prepares; in storage, their reads could overtake the writes
  };

  void admit(Work&& work, Step& step);
  void begin(Work&& work, Step& step);
  void abstain(Work&& work, Error reason, Step& step);
  /// Records the work under `request`, for which the caller issues the storage command.
  void submit(wire::RequestId request, Work&& work, Step& step);
  void read_row(Work&& work, Step& step);
  void promise(const Work& work, Open& key, storage::GetAnswer& row, Step& step);
  /// Answers with nothing but the verdict.
  void reply(const Work& work, std::optional<Error> error, std::uint64_t outbid, Step& step);

  bool hangs(Instant now) const;
  std::uint64_t floor() const { return std::max(abandoned_, sync_.floor()); }
  /// Returns an upper bound of the rounds promised for the key.
  std::uint64_t promised(Token key) const;
  Open& open(Token key);
  /// Continues the prepares that have waited for the key's writes.
  void resume(Open& key, Step& step);
  void notify(Token key, Step& step);
  void close_if_done(const Open& key);

  Ceiling& ceiling_;
  RetiredReceipts& retired_;
  Sync& sync_;
  Budget budget_;
  IdTable<Token, Open> open_;
  /// By hash of the key, the highest promise that its row has reached. A collision only costs a retry.
  std::vector<std::uint64_t> closed_;
  std::uint64_t abandoned_{};  ///< the highest open promise that was dropped to bound `open_`
  IdTable<wire::RequestId, Work> stored_;
  port::Subscriptions subscriptions_;
  std::vector<Work> above_ceiling_;
};

}  // namespace starling::atomic
