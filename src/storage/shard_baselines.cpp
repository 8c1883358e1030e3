// The command that moves the partitions' vectors to new baselines (causal/baseline.hpp).
#include <algorithm>

#include "storage/shard.hpp"

namespace starling::storage {

/// A vector means the same afterwards, so it is saved only with its next change.
Shard::Outcome<Answer> Shard::execute(const Rebase& rebase) {
  RebaseAnswer answer;
  const auto is_large = [&](const causal::VersionVector& vector) {
    return vector.differences().size() >= rebase.differences_min;
  };
  for (const auto& [partition, names] : rebase.partitions) {
    causal::PartitionState& state = slot(partition).state;
    if (is_large(state.seen().base())) state.rebase(baselines_.find(names[0]));
    if (is_large(state.seen().base())) answer.vectors.push_back({{partition}, state.seen().base()});
    for (std::size_t index = 0; index < reaped_bounds.size(); ++index) {
      const causal::Series series{partition, static_cast<std::uint8_t>(1 + index)};
      const causal::VersionVector& bound = changes_.reaped(partition).*reaped_bounds[index];
      if (is_large(bound)) changes_.rebase(partition, index, baselines_.find(names[series.vector]));
      if (is_large(bound)) answer.vectors.emplace_back(series, bound);
    }
  }
  for (const Slot& slot : slots_) {
    // The rows of a restored history that is still open know actors that `seen` does not.
    causal::VersionVector context = slot.state.seen().base();
    context.join(slot.unstripped.contexts());
    answer.differences = std::max<std::uint64_t>(answer.differences, context.differences().size());
    context.join(slot.state.seen().maxima());
    answer.actors = std::max<std::uint64_t>(answer.actors, context.size());
  }
  return answer;
}

}  // namespace starling::storage
