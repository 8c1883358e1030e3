#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "causal/parts.hpp"
#include "handoff/config.hpp"
#include "port/step.hpp"

namespace starling::handoff {

/// One reaction of a delivery.
struct Step : port::Step {
  const Config& config;
};

/// Brings one node up to what it is owed, a batch at a time: offer, be granted so many, list them,
/// send each key's present state as a merge, and settle the hints of those that were acknowledged,
/// which is after they are durable there. One pass goes over all hints once; what could not be
/// delivered keeps its hint, and the next pass tries again. An object that is too large for one message goes alone, in
/// parts, each when the one before it is durable, and goes on from there when the connection has broken. Dynamo §4.6.
///
/// What the target is owed of partitions that the present ring does not give it is owed to their
/// present replicas instead, and so is everything where the target is no member any more. A node that leaves does not
/// wait for one that is down: what it owes that one goes to the other replicas, as soon as a majority is there.
///
/// Hints for a fenced target are discarded, since it pulls what it lacks. A payload is an acknowledged copy of a sloppy
/// write: it goes to the other replicas once the target is excluded, or its values have expired.
class Delivery {
 public:
  explicit Delivery(NodeId target) : target_(target) {}

  bool idle() const { return stage_ == Stage::idle; }
  /// Goes on with the pass, or begins one. Nothing while one is under way or the target is not reachable.
  void begin(std::uint64_t owed, Step& step);

  void on_grant(const wire::HandoffGrant& grant, Step& step);
  /// These two are false for an answer to another caller.
  bool on_storage(port::Ticket ticket, Result<storage::Answer>& answer, Step& step);
  bool on_reply(const wire::MergeReply& reply, Step& step);
  void on_timer(Step& step);
  void on_peer_lost();

 private:
  enum class Stage : std::uint8_t { idle, offered, granted, listing, delivering, settling };

  void begin_batch(Step& step);
  void offer(Step& step);
  std::uint32_t batch_bytes(const Step& step) const;
  void list(std::uint32_t hints_max, Step& step);
  void deliver(storage::ListHintsAnswer page, Step& step);
  void discard(std::vector<storage::HintedObject> hints, Step& step);
  void deliver_in_parts(storage::HintedObject hint, Step& step);
  void send_part(Step& step);
  void send(Bytes object, storage::SettleHints::Delivered hint, Duration patience, Step& step);
  void move_on(std::vector<storage::HintedObject> strays, Step& step);
  void settle(Step& step);
  void next_batch(Step& step);

  NodeId target_;
  Stage stage_{Stage::idle};
  std::uint64_t owed_{};
  ring::Key after_;        ///< the pass has come so far
  ring::Key complete_to_;  ///< with this batch it will have come so far; empty bytes: to the end
  wire::RequestId offer_;
  std::uint32_t credits_{};
  port::Ticket waiting_;
  Instant asked_at_;
  Instant deadline_;
  Instant began_;
  Instant next_discard_;
  bool trouble_{};                                                 ///< in this batch: the next one can wait
  std::map<std::uint64_t, storage::SettleHints::Delivered> sent_;  ///< by request
  std::vector<storage::SettleHints::Delivered> delivered_;
  struct Large {
    causal::Parts parts;
    storage::SettleHints::Delivered hint;
  };
  std::optional<Large> large_;  ///< while it is being delivered
  /// How many siblings of the last such object the target has.
  struct Taken {
    ring::Key key;
    std::uint64_t fingerprint{};
    std::size_t siblings{};
  };
  Taken taken_;
};

}  // namespace starling::handoff
