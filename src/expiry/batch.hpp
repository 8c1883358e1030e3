#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "expiry/replica.hpp"

namespace starling::expiry {

/// Removes many expired keys, of any partitions, with two requests to each replica and one commit there.
///
/// 1. Every reachable replica returns its digest of each key. Equal digests show that none knows of a touch or of
///    another value. For atomic keys this is also a prepare phase (atomic/sweeper.hpp).
/// 2. This node replaces exactly the siblings that were compared, so later writes stay.
/// 3. The others merge the results. Anti-entropy makes up for a lost message.
///
/// A key on which the replicas differ, or of which something stays alive, is *rejected*: its removal needs a full read.
class Batch {
 public:
  explicit Batch(atomic::Service& atomic) : atomic_(atomic), replica_(atomic) {}

  /// Starts a batch. The previous one must have ended, and this node must be allowed to issue dots.
  void begin(std::vector<storage::ExpiredRow> rows, port::Step& step);
  bool idle() const { return stage_ == Stage::idle; }
  std::vector<ring::Key> take_rejected() { return std::exchange(rejected_, {}); }
  /// Returns how many keys this node has rewritten so far.
  std::uint64_t done() const { return done_; }

  void on_message(NodeId from, wire::ExpiryCheck check, port::Step& step);
  void on_message(NodeId from, wire::ExpiryMerge merge, port::Step& step);
  void on_message(NodeId from, const wire::ExpiryReply& reply, port::Step& step);
  void on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, port::Step& step);
  void on_timer(port::Ticket ticket, port::Step& step);

 private:
  enum class Stage : std::uint8_t { idle, checking, writing, merging };
  struct Removal {
    ring::Key key;
    causal::VersionVector context;
    causal::Sibling successor;
    std::uint64_t digest{};
    std::size_t unconfirmed{};  ///< replicas that were asked, and have not returned that digest
    bool erases{};              ///< the successor is a tombstone
  };

  void plan(std::vector<storage::ExpiredRow>& rows, atomic::Sweeper& sweeper, const port::View& view);
  void add(storage::ExpiredRow& row, std::uint64_t digest, std::optional<causal::Sibling> successor);
  void enter(Stage stage, port::Step& step);
  void end_stage(port::Step& step);
  void write(port::Step& step);
  void replicate(const Result<storage::Answer>& answer, port::Step& step);
  void deliver_own_replies(port::Step& step);

  atomic::Service& atomic_;
  Replica replica_;
  Stage stage_{};
  Epoch epoch_;
  std::uint64_t round_{};
  wire::RequestId request_;  ///< of the stage
  port::Ticket awaited_;     ///< the stage's timeout, or the write
  std::vector<Removal> removals_;
  std::map<NodeId, std::vector<std::size_t>> asked_;  ///< nodes that owe a reply, with the removals that they check
  std::vector<ring::Key> rejected_;
  std::uint64_t done_{};
};

}  // namespace starling::expiry
