#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "flow/timeout.hpp"
#include "repair/marks.hpp"
#include "repair/step.hpp"
#include "transfer/views.hpp"

namespace starling::repair {

using transfer::TheirView;

/// What a look has shown.
struct Comparison {
  struct Difference {
    storage::PartitionSurvey ours;
    TheirView theirs;
  };
  std::vector<storage::PartitionSurvey> equal;
  std::vector<Difference> differing;
};

/// Compares what we and one other replica hold of all partitions that both own: marks of ours go
/// there, its views of those that differ come back, and it is sent ours of the same, so that both know
/// both. Changes nothing.
class Look {
 public:
  explicit Look(NodeId peer) : peer_(peer) {}

  bool idle() const { return stage_ == Stage::idle; }
  Instant deadline() const { return timeout_.due(); }
  bool has_timed_out(Step& step) { return !idle() && timeout_.has_elapsed(peer_, step.view, step.out); }
  void begin(Step& step);
  void give_up() { stage_ = Stage::idle; }

  /// False for an answer to another caller.
  bool on_storage(port::Ticket ticket, Result<storage::Answer>& answer, Step& step);
  /// Nothing where the look has failed, or these are not the views that it waits for.
  std::optional<Comparison> on_views(const wire::RepairViews& views, Step& step);

 private:
  enum class Stage : std::uint8_t { idle, surveying, asked };

  Comparison compare(std::vector<TheirView> theirs, std::size_t compared);

  NodeId peer_;
  Stage stage_{Stage::idle};
  port::Ticket waiting_;
  wire::RequestId request_;
  flow::Timeout timeout_;
  std::vector<storage::PartitionSurvey> ours_;
};

}  // namespace starling::repair
