#include "storage/seen_snapshot.hpp"

#include <algorithm>
#include <cstdlib>
#include <string>
#include <utility>

#include "causal/abbreviation.hpp"
#include "causal/codec.hpp"
#include "storage/kept_state.hpp"
#include "storage/records.hpp"
#include "storage/transient_records.hpp"

namespace starling::storage {

namespace {

/// Fewer bytes are not worth a snapshot.
constexpr std::size_t snapshot_spent_min = std::size_t{16} * 1024;

std::string snapshot_record(PartitionId partition) {
  return std::string(seen_record_prefix) + std::to_string(partition.value);
}

/// Returns the size of an encoded state beyond what it would take with a hundred gaps.
std::size_t excess_bytes(const Bytes& encoded, const causal::Seen& seen) {
  const std::size_t listed = seen.base().differences().size() + seen.with_gaps().size();
  return encoded.size() - std::min(encoded.size(), 256 + 16 * listed);
}

causal::PartitionState with_seen(const causal::PartitionState& state, causal::Seen seen) {
  return {state.actor().value_or(ActorId{}), state.counter(), std::move(seen)};
}

}  // namespace

Result<> SeenSnapshots::load(Engine& engine) {
  const auto records = engine.load_records();
  if (!records) return std::unexpected(records.error());
  snapshots_.clear();
  for (const auto& [name, sealed] : *records) {
    if (!name.starts_with(seen_record_prefix)) continue;
    const BytesView bytes = unseal_record(name, sealed).value_or(BytesView());
    const auto partition =
        static_cast<std::uint16_t>(std::strtoul(name.c_str() + seen_record_prefix.size(), nullptr, 10));
    // Without a damaged snapshot the state claims fewer dots, and anti-entropy brings their rows again.
    if (auto seen = causal::decode_seen(bytes))
      snapshots_[{partition}] = {*std::move(seen), causal::reference_to(hash64(bytes)), bytes.size()};
  }
  return {};
}

/// A salvage or an older release may leave a state beside a snapshot that it does not refer to.
causal::PartitionState SeenSnapshots::resolve(PartitionId partition, causal::PartitionState saved) const {
  const auto found = snapshots_.find(partition);
  if (found == snapshots_.end() || !saved.seen().contains(found->second.reference)) return saved;
  causal::Seen seen = found->second.seen;
  seen.join(causal::Seen(saved.seen().base()));
  for (const auto& [actor, dots] : saved.seen().with_gaps())
    if (actor != found->second.reference.actor) seen.join(actor, dots);
  return with_seen(saved, std::move(seen));
}

Bytes SeenSnapshots::encode_since(const Snapshot& snapshot, PartitionId partition,
                                  const causal::PartitionState& state) {
  if (snapshot.bytes == 0) return encode_kept(partition, state);
  causal::Seen added(state.seen().base());
  added.add(snapshot.reference);
  for (const auto& [actor, dots] : state.seen().with_gaps()) {
    const causal::DotSet* old = snapshot.seen.find_with_gaps(actor);
    added.join(actor, {dots.base(), old != nullptr ? dots.above() - old->above() : dots.above()});
  }
  return encode_kept(partition, with_seen(state, std::move(added)));
}

Result<Bytes> SeenSnapshots::encode(Engine& engine, PartitionId partition, const causal::PartitionState& state) {
  const causal::Seen& seen = state.seen();
  auto found = snapshots_.find(partition);
  // A state can only add to its snapshot. If `seen` has shrunk, the snapshot would claim writes that are gone.
  if (found != snapshots_.end() && (seen.with_gaps().empty() || !seen.covers(found->second.seen))) {
    snapshots_.erase(std::exchange(found, snapshots_.end()));
    if (auto erased = engine.save_record(snapshot_record(partition), {}); !erased)
      return std::unexpected(erased.error());
  }
  Bytes encoded =
      found != snapshots_.end() ? encode_since(found->second, partition, state) : encode_kept(partition, state);
  const std::size_t excess = excess_bytes(encoded, seen);
  if (excess == 0) return encoded;
  Snapshot& snapshot = snapshots_[partition];
  snapshot.spent += excess;
  if (snapshot.spent < std::max(snapshot.bytes, snapshot_spent_min)) return encoded;
  // The snapshot and the state that refers to it are saved in one transaction.
  Bytes whole = causal::encode(seen);
  snapshot = {seen, causal::reference_to(hash64(whole)), whole.size()};
  if (auto saved = save_sealed_record(engine, snapshot_record(partition), std::move(whole)); !saved)
    return std::unexpected(saved.error());
  return encode_since(snapshot, partition, state);
}

}  // namespace starling::storage
