#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/error.hpp"
#include "causal/object.hpp"
#include "coordinator/asking.hpp"
#include "coordinator/read_repair.hpp"
#include "coordinator/retries.hpp"
#include "coordinator/step.hpp"
#include "format/key.hpp"
#include "storage/commands.hpp"
#include "wire/messages.hpp"

namespace starling::coordinator {

/// Reads one key at R replicas. The first is asked in full (the local one, if we are a replica),
/// the others for a digest of what lives. If all agree, the full answer stands for them; if not,
/// **all** of them are asked in full and their states joined, also one whose digest agreed with
/// the first: it may know of a delete that the first has not heard of. A replica that is asked
/// because another failed or is late is asked in full at once, except that a hedge does not fetch a
/// large object a second time. Those that turn out to be behind are repaired on the way. Dynamo §4.5, §5.
class Read {
 public:
  /// Nothing while under way. An error says that too few replicas could answer.
  using Outcome = std::optional<Result<causal::Object>>;

  /// For a retry all replicas are asked in full, because a digest shows no tombstone. Only the first sends large
  /// values.
  Read(ring::Key key, port::QuorumLevel r, std::uint64_t write_id = 0, bool is_retry = false)
      : key_(std::move(key)), r_(r), write_id_(write_id), is_retry_(is_retry), asks_outlines_(is_retry) {}

  /// Lets the outcome lack its values, unless found_attempt(). This node then reads only the outline of a large row.
  void omit_values() { omits_values_ = !is_retry_; }
  /// Asks whom the ring names now; may be called again, under a new number.
  Outcome begin(Step& step);
  Outcome on_storage(Result<storage::Answer>&& answer, Step& step);
  Outcome on_reply(NodeId from, wire::ReadReply&& reply, Step& step);
  Outcome on_late(Step& step);
  Outcome on_peer_lost(NodeId peer, Step& step);
  void on_ring(const Step& step);
  /// The replicas are others by now, or some went by another ring: it has to begin again.
  bool outdated() const { return outdated_; }
  /// Returns whether some replica holds the write with the request id `write_id`, or remembers replacing it.
  bool found_attempt() const { return attempt_ && attempt_->found_write; }
  /// Returns whether a replica remembers, beside the row, that this attempt was a touch that found no value.
  bool attempt_found_nothing() const { return attempt_->found_nothing; }
  /// Returns whether all answers to the finished read had the same values.
  bool unanimous() const { return attempt_->agree; }
  /// Returns how many replicas the finished read needed.
  std::uint32_t needed() const { return attempt_->heard.needed(); }
  /// Returns what the replicas that have answered a retry's read remember.
  const std::vector<Witness>& witnesses() const { return attempt_->witnesses; }
  /// Returns the highest storage::WriteMemory::reaped_ms of the answers.
  std::uint64_t reaped_ms() const { return attempt_->reaped_ms; }

  const ring::Key& key() const { return key_; }

 private:
  std::optional<std::uint32_t> awaited(NodeId from) const;
  void ask(std::uint32_t place, bool full, Step& step);
  Outcome failed(std::uint32_t place, ErrorCode why, Step& step);
  Outcome give_up(Step& step);
  Outcome take_digest(std::uint32_t place, std::uint64_t digest, Step& step);
  Outcome take_object(std::uint32_t place, causal::Object&& object, bool verified, Step& step);
  void take_memory(const storage::WriteMemory& memory, const causal::Object* object);
  void compare(std::uint64_t digest);
  Outcome conclude(Step& step);
  bool complete_outlines();
  Outcome everything_heard(Step& step);
  Outcome compare_in_full(Step& step);
  bool hedges_in_full(const Step& step) const;
  Duration hedge_delay(const Step& step) const;
  void wake_when_late(Step& step) const;

  /// One attempt, under one version of the partition.
  struct Attempt {
    Attempt(const ReplicaSet& replicas, std::uint32_t needed);
    bool is_remote(std::uint32_t place) const { return (remote & Quorum::bit(place)) != 0; }

    PartitionId partition;
    Epoch version;
    Asking full;   ///< its votes are the states that we hold
    Quorum heard;  ///< the replicas that have told us a state or its digest
    std::uint32_t first{};  ///< the place that was asked first
    std::uint32_t asked_in_full{};
    std::uint32_t outlines{};  ///< the places of the peers that have left out their values
    std::uint32_t remote{};  ///< the places of the replicas in other zones, a bit for each
    bool asked_remote{};
    bool joining{};  ///< they differ: only full answers count now
    bool agree{true};
    bool somebody_late{};
    bool found_write{};
    bool found_nothing{};
    bool has_outline{};  ///< among the answers, which must then not be joined or sent
    std::vector<Witness> witnesses;
    std::uint64_t reaped_ms{};
    bool stalled{};  ///< too few can answer until all go by the same ring
    std::optional<std::uint64_t> digest;
    Instant began;
    std::vector<FullAnswer> answers;
  };

  ring::Key key_;
  port::QuorumLevel r_;
  std::uint64_t write_id_;
  bool is_retry_;
  bool asks_outlines_;
  bool omits_values_{};
  std::optional<Attempt> attempt_;
  bool outdated_{};
};

}  // namespace starling::coordinator
