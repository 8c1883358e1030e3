#pragma once

#include <optional>
#include <string>
#include <vector>

#include "erasure/row_search.hpp"
#include "repair/repair.hpp"

namespace starling::erasure {

/// What a member waits for: a word for programs, and a predicate for its name.
struct Delay {
  std::string word;
  std::string text;
};

/// What a pass needs to know of the rest of the node and the cluster.
struct Conditions {
  std::optional<Delay> disturbance;  ///< a member is down, the ring changes, or this node recovers
  std::uint64_t delivered_ms{};      ///< no member has hints from before this time
  std::uint64_t own_delivered_ms{};
  bool has_former_partitions{};
};

/// Establishes that this node's rows and records hold nothing that was deleted before a time, at whichever node. Its
/// stages wait for the other modules, in the order in which a delete travels.
///
/// A pass that stalls searches the rows all the same, so that the values go even if it cannot vouch for that.
class RowPass {
 public:
  RowPass(std::uint64_t until_ms, repair::Repair& repair, Instant now)
      : until_ms_(until_ms), repair_(repair), progressed_(now), undisturbed_(now) {}

  /// To be called about once a second.
  void poll(const Conditions& conditions, const Step& step);
  void on_timer(port::Ticket ticket, const Step& step);
  void on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, const Step& step);
  void on_swept(port::ChunksSwept swept, const Step& step);

  std::uint64_t until_ms() const { return until_ms_; }
  bool is_done() const { return stage_ == Stage::done; }
  bool needs_reports() const { return stage_ == Stage::hints; }
  /// Returns whether it has done what it can, and waits for an operator or for hours.
  bool is_stalled(const Step& step) const;
  Delay delay(const Conditions& conditions) const;

 private:
  enum class Stage : std::uint8_t {
    chunks,      ///< the sweep deletes the large values that no key refers to
    hints,       ///< all members deliver the writes that they keep for others
    repair,      ///< anti-entropy ends the comparisons that may have begun earlier
    compare,     ///< and then brings what this node lacks
    rows,        ///< see RowSearch
    link_pause,  ///< another site removes its rows of deleted atomic keys, which makes links copy the names once more
    rows_again,
    other_data,  ///< the hints, offloaded receipts and former partitions that this node has by then go
    done,
  };

  bool is_stage_over(const Conditions& conditions, const Step& step);
  void enter(Stage stage, const Step& step);
  bool has_compared(const Step& step) const;
  bool is_searching() const { return stage_ == Stage::rows || stage_ == Stage::rows_again; }
  bool is_blocked(const Step& step) const;

  std::uint64_t until_ms_;
  repair::Repair& repair_;
  Stage stage_{};
  Instant stage_began_;
  std::uint64_t stage_began_ms_{};
  Instant progressed_;
  Instant undisturbed_;
  std::optional<port::Ticket> sweeping_;
  Instant next_sweep_;
  std::optional<std::vector<std::uint64_t>> uploads_;  ///< of the first complete sweep, that are still left
  std::optional<RowSearch> search_;
};

}  // namespace starling::erasure
