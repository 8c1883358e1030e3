#include "backup/core/shared_contexts.hpp"

#include <algorithm>
#include <ranges>

#include "causal/codec.hpp"
#include "format/key.hpp"
#include "format/reserved_bucket.hpp"

namespace starling::backup {
namespace {

/// A young cluster has fewer actors in a partition.
constexpr std::size_t long_context_entries = 6;

Bytes baseline_key() { return ring::join_names(ring::reserved_bucket, "baseline"); }

bool has_context(const Record& record) { return is_client_key(record) && !record.states.empty(); }

/// Returns the context of the block's first key, or an empty one if no other key can share it.
causal::VersionVector context_to_share(std::span<const Record> block) {
  auto keys = block | std::views::filter(has_context);
  if (std::ranges::distance(keys | std::views::take(2)) < 2) return {};
  return causal::decode_object(keys.front().states.front()).value_or(causal::Object()).context;
}

}  // namespace

bool has_long_contexts(std::span<const Record> block) { return context_to_share(block).size() >= long_context_entries; }

std::vector<Record> share_contexts(std::span<const Record> block) {
  const Bytes update =
      causal::encode(causal::BaselineUpdate{{}, {{.series = {}, .generation = 1, .raised = context_to_share(block)}}});
  causal::Baselines baselines;
  baselines.add(update).value();
  const causal::BaselinePtr baseline = baselines.find(baselines.latest({}, {}).name);

  std::vector<Record> stored{{baseline_key(), {update}}};
  stored.append_range(block);
  for (Record& record : stored | std::views::filter(has_context))
    for (Bytes& state : record.states)
      if (auto object = causal::decode_object(state)) {
        object->context.rebase(baseline);
        state = causal::encode_compact(*object);
      }
  return stored;
}

bool SharedContexts::take(const Record& record) {
  if (record.key != baseline_key()) return false;
  for (const Bytes& update : record.states) (void)baselines_.add(update);  // if it is malformed, expand() fails
  return true;
}

bool SharedContexts::expand(Record& record) const {
  if (!is_client_key(record)) return true;
  for (Bytes& state : record.states) {
    if (!causal::names_baseline(state)) continue;
    const auto object = causal::decode_object(state, &baselines_);
    if (!object) return false;
    state = causal::encode(*object);
  }
  return true;
}

}  // namespace starling::backup
