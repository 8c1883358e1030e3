// The command that moves the partitions' clocks to new baselines (causal/baseline.hpp).
#include "storage/shard.hpp"

namespace starling::storage {

/// A state means the same afterwards, so it is saved only with its next change.
Shard::Outcome<Answer> Shard::execute(const Rebase& rebase) {
  RebaseAnswer answer;
  for (const auto& [partition, name] : rebase.partitions) {
    causal::PartitionState& state = slot(partition).state;
    if (state.seen().base().differences().size() < rebase.differences_min) continue;
    state.rebase(baselines_.find(name));
    if (state.seen().base().differences().size() >= rebase.differences_min)
      answer.clocks.emplace_back(partition, state.seen().base());
  }
  return answer;
}

}  // namespace starling::storage
