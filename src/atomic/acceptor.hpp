#pragma once

#include <cstdint>
#include <map>
#include <variant>
#include <vector>

#include "atomic/ceiling.hpp"
#include "atomic/receipt_log.hpp"
#include "atomic/step.hpp"
#include "atomic/sync.hpp"

namespace starling::atomic {

/// The Paxos acceptor of all keys on this node. Accepted proposals are siblings in ordinary rows. Promises are in
/// memory, below the ceiling. Proposals that repair or transfer bring are never votes.
class Acceptor {
 public:
  Acceptor(Ceiling& ceiling, ReceiptCache& receipts, ReceiptLog& log, Sync& sync)
      : ceiling_(ceiling), receipts_(receipts), log_(log), sync_(sync) {}

  using Request = std::variant<wire::AtomicPrepare, wire::AtomicAccept>;
  void on_request(NodeId from, Request request, Step& step);
  /// Accepts this node's own proposal, to which the put gives a dot. Returns false if its promise no longer stands.
  bool accept_own(wire::RequestId request, const Register& proposal, storage::Put put, Step& step);
  /// Leaves the answer to accept_own() intact, for the proposer.
  void on_storage(wire::RequestId request, Result<storage::Answer>& answer, Step& step);
  /// Continues the requests that wait for a higher ceiling, or refuses them if it was not saved.
  void on_ceiling(const Result<storage::Answer>& answer, Step& step);

  /// Returns whether the receipts are on this node's disk, apart from their row.
  bool has_stored(std::span<const Receipt> receipts) const;
  bool idle() const { return budget_.requests() == 0 && held_.empty(); }

 private:
  struct Work {
    NodeId from;  ///< none for this node's own proposal
    ring::Key key;
    Request request;
    std::size_t bytes{};
    std::uint64_t promised_before{};
  };
  /// A promise that waits until its row's retiring receipts are stored, because the next proposal will drop them.
  struct HeldPromise {
    NodeId to;
    wire::AtomicPromise message;
    std::vector<Receipt> retiring;
  };
  /// The state of a key that has an open promise, or work in storage.
  struct Open {
    std::uint64_t inherited{};  ///< the key's entry of `closed_` when it was opened
    std::uint64_t promised{};
    std::uint64_t stored{};  ///< the highest round known to have reached the row
    std::uint32_t reads{};
    std::uint32_t writes{};
    std::vector<Work> waiting{};  ///< prepares; in storage, their reads could overtake the writes
  };

  void begin(Work work, Step& step);
  void submit(wire::RequestId request, Work work, storage::Command command, Step& step);
  void promise(const Work& work, Open& key, storage::GetAnswer& row, Step& step);
  /// Answers with nothing but the verdict.
  void reply(const Work& work, std::optional<Error> error, std::uint64_t outbid, Step& step);

  std::uint64_t floor() const { return std::max(abandoned_, sync_.floor()); }
  /// Returns an upper bound of the rounds promised for the key.
  std::uint64_t promised(Token key) const;
  Open& open(Token key);
  void close_if_done(Token key);

  Ceiling& ceiling_;
  ReceiptCache& receipts_;
  ReceiptLog& log_;
  Sync& sync_;
  Budget budget_;
  std::map<Token, Open> open_;
  /// By hash of the key, the highest promise that its row has reached. A collision only costs a retry.
  std::vector<std::uint64_t> closed_;
  std::uint64_t abandoned_{};  ///< the highest open promise that was dropped to bound `open_`
  std::map<wire::RequestId, Work> stored_;
  std::map<wire::RequestId, HeldPromise> held_;
  std::vector<Work> above_ceiling_;
};

}  // namespace starling::atomic
