#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <variant>

#include "atomic/decoded_registers.hpp"
#include "atomic/proposer.hpp"
#include "base/id_table.hpp"

namespace starling::atomic {

/// Reads a key that nobody is writing, without a round: the learner of "Paxos Made Simple", §2.3. It reads this node's
/// row, and has one peer read and compare its copy. The row then holds the key's state, because:
///
/// - It is chosen. One of the two copies records the votes of a majority, or neither has a proposal.
/// - No later state was chosen before the read arrived. The two nodes are a majority in the same version of the
///   partition, so one of them would have voted for that state, and neither may have forgotten a vote.
///
/// This is the usual case of Promises::prove_chosen(). A read that fails any check goes to the proposer.
class Learner {
 public:
  Learner(Proposer& proposer, const Acceptor& acceptor, const Sync& sync, redis::ScriptBudget& scripts, Random random)
      : proposer_(proposer), acceptor_(acceptor), sync_(sync), scripts_(scripts), random_(random) {}

  /// Takes the job, or returns false if it needs the proposer.
  bool take(const ring::Key& key, Job& job, port::EarlierRead earlier, Step& step);
  void on_message(NodeId from, wire::AtomicConfirm&& question, Step& step);
  void on_message(NodeId from, const wire::AtomicConfirmed& reply, Step& step);
  /// Returns false for the answer to another role's command.
  bool on_storage(wire::RequestId request, Result<storage::Answer>& answer, Step& step);
  void on_peer_lost(NodeId peer, Step& step);
  /// Gives the reads that are late to the proposer.
  void poll(Step& step);

  bool has_reads() const { return !reads_.empty(); }
  bool idle() const { return reads_.empty() && questions_.empty(); }

 private:
  struct Read {
    wire::RequestId id;
    ring::Key key;
    Job job;
    port::EarlierRead earlier;
    Epoch version;
    NodeId peer;                     ///< this node itself if it is a majority
    std::optional<Instant> asked{};  ///< unset until the own row has come
    causal::Object row{};            ///< not read if there is an earlier read
    std::uint64_t digest{};
  };
  /// A peer's AtomicConfirm that waits for storage.
  struct Question {
    NodeId from;
    wire::RequestId request;
    std::uint64_t digest{};
    bool needs_proof{};
    std::size_t bytes{};
  };

  /// Returns a healthy replica that makes a majority with this node, or none.
  NodeId choose_peer(PartitionId partition, const Step& step) const;
  Result<> may_confirm(PartitionId partition, const Step& step) const;
  void confirm(const Question& question, Result<storage::Answer>& answer, Step& step);
  void record_latency(Duration latency) { latency_ += (latency - latency_) / 8; }
  /// Returns the result of the job on the confirmed row, or nothing if that needs the proposer.
  std::optional<wire::AtomicResult> evaluate(Read& read, const Step& step);

  // Each of these may end the read.
  void on_own_row(Read& read, storage::Answer& answer, Step& step);
  void on_confirmed(Read& read, Step& step);
  void answer(Read& read, wire::AtomicResult&& result, Step& step);
  void give_to_proposer(Read& read, Step& step);
  void end(Read& read);

  Proposer& proposer_;
  const Acceptor& acceptor_;
  const Sync& sync_;
  redis::ScriptBudget& scripts_;
  Random random_;
  const Promises no_promises_;
  DecodedRegisters decoded_;
  Budget read_budget_;
  Budget question_budget_;
  IdTable<wire::RequestId, Read> reads_;
  IdTable<Token, std::monostate> keys_;  ///< of the reads
  std::map<NodeId, std::size_t> reads_by_peer_;
  IdTable<wire::RequestId, Question> questions_;
  Duration latency_{};  ///< of confirmations, smoothed
};

}  // namespace starling::atomic
