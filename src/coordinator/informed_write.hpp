#pragma once

#include <optional>
#include <variant>
#include <vector>

#include "base/ensure.hpp"
#include "coordinator/coordinator.hpp"
#include "coordinator/read.hpp"
#include "coordinator/write.hpp"

namespace starling::coordinator {

/// Replaces the live values with a tombstone.
struct Deletion {};
/// Writes a value of a backup again. It replaces the live values or becomes their sibling, unless it is already live.
struct SavedValue {
  std::vector<causal::Dot> dots;  ///< of all live siblings of the saved state
  causal::Dot dot;
  bool as_sibling{};
};
/// Joins a state of a backup, without the siblings that have been replaced since. A replica that is still empty, such
/// as a new owner, would take those for live ones.
struct SavedState {
  causal::Object state;
};
/// Replaces all that was read, so that no clock orders it against an earlier write.
struct Overwrite {};
/// Adds a touch record for the values that have not expired.
struct Touch {};
/// Replaces the expired values with a tombstone, and leaves their siblings.
struct Expiry {
  std::uint64_t deadline_max{};  ///< a linked site may still extend later ones
  Coordinator::ExpiryBound bound{};
};
/// Replaces the values that have lost to an overwrite with a tombstone.
struct Erasure {};
/// Waits for the cluster's time. Only a retry reads, to find its earlier attempts.
struct PlainPut {};
/// Only looks for the earlier attempts of a retry.
struct RepeatOnly {};
using Intent = std::variant<Deletion, SavedValue, SavedState, Overwrite, Touch, Expiry, Erasure, PlainPut, RepeatOnly>;

/// The first stage of a write that needs the key's state or the cluster's time. Nothing is written if nothing would
/// change.
///
/// An attempt of a write that has taken effect only replicates the key's state again. A retry that finds no earlier
/// attempt is written if the replicas would remember one, or the key has not changed. Otherwise it ends in doubt. So
/// does a late attempt whose retry may have been done at replicas that it cannot read.
class InformedWrite {
 public:
  enum class Stage : std::uint8_t {
    awaiting_time,
    reading,
    write,  ///< take_write() returns the write
    join,   ///< take_write() returns a state: a saved one, or the key's own as a repeat for older replicas
  };

  /// A `ttl_ms` other than 0 sets the write's deadline.
  InformedWrite(Requester requester, Intent intent, port::QuorumLevel r, Write write, std::uint64_t ttl_ms = 0);

  Progress begin(Step& step);
  Progress on_storage(Result<storage::Answer>&& got, Step& step) {
    return reading() ? on_read(read_.on_storage(std::move(got), step), step) : Progress::waiting;
  }
  Progress on_message(NodeId from, wire::ReadReply&& reply, Step& step) {
    return reading() ? on_read(read_.on_reply(from, std::move(reply), step), step) : Progress::waiting;
  }
  Progress on_late(Step& step) { return reading() ? on_read(read_.on_late(step), step) : Progress::next_stage; }
  Progress on_peer_lost(NodeId peer, Step& step) {
    return reading() ? on_read(read_.on_peer_lost(peer, step), step) : Progress::waiting;
  }
  Progress on_ring(Step& step) {
    read_.on_ring(step);
    return on_read(std::nullopt, step);
  }
  void on_deadline(Step& step);

  /// Has the write's age count from an earlier time than begin().
  void date_from(Instant began) { began_ = began; }

  Stage stage() const { return stage_; }
  Requester requester() const { return requester_; }
  Write take_write() {
    ensure(is_decided(), "a write leaves only once it is decided");
    return std::move(write_);
  }

 private:
  bool reading() const { return stage_ == Stage::reading; }
  bool is_decided() const { return stage_ == Stage::write || stage_ == Stage::join; }
  Progress on_read(Read::Outcome outcome, Step& step);
  Progress repeat(causal::Object& current, Step& step);
  /// Returns nothing if an attempt that found no other may be written.
  std::optional<Progress> check_attempt(const causal::Object& current, Step& step);
  Progress decide(Deletion, const causal::Object& current, Step& step);
  Progress decide(const SavedValue& saved, const causal::Object& current, Step& step);
  Progress decide(const SavedState& saved, const causal::Object& current, Step& step);
  Progress decide(Overwrite, const causal::Object& current, Step& step);
  Progress decide(Touch, const causal::Object& current, Step& step);
  Progress decide(Expiry expiry, causal::Object& current, Step& step);
  Progress decide(Erasure, causal::Object& current, Step& step);
  Progress decide(PlainPut, const causal::Object&, Step& step) { return write_if(true, step); }
  Progress decide(RepeatOnly, const causal::Object& current, Step& step);
  /// Has the write replace what was read, and further dots.
  void cover(const causal::Object& read, causal::VersionVector further, const Step& step);
  /// Has the write remove the values that were taken out of `remaining`, if there are any.
  Progress keep_only(causal::Object& remaining, bool changes, Step& step);
  /// Continues with the write, or answers that there is nothing to write.
  Progress write_if(bool changes, Step& step);
  Progress join(const causal::Object& state, Step& step);
  Progress doubt(Step& step);
  Progress give_up(Error error, Step& step);

  Requester requester_;
  Intent intent_;
  std::uint64_t write_id_;  ///< whose earlier attempts the read looks for, or 0
  Read read_;
  Write write_;
  std::uint64_t ttl_ms_;
  Stage stage_{};
  std::optional<Instant> began_;
  std::uint32_t witnesses_needed_{};  ///< how many replicas must remember; 0 until the first read has ended
};

}  // namespace starling::coordinator
