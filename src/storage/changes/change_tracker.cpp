#include "storage/changes/change_tracker.hpp"

#include <algorithm>

#include "base/ensure.hpp"
#include "base/hash.hpp"
#include "causal/alias.hpp"
#include "causal/retry_record.hpp"
#include "causal/site_actor.hpp"

namespace starling::storage {
namespace {

causal::VersionVector bound_for(ChangeTracker::Reader reader, const ReapedDots& reaped) {
  using enum ChangeTracker::Reader;
  causal::VersionVector bound;
  if (reader == watch) bound = reaped.items;
  if (reader == replica || reader == link) bound = reaped.of_links();
  if (reader == feed) bound = reaped.of_feed();
  if (reader == replica || reader == register_feed) bound.join(reaped.registers);
  if (reader == replica) bound.join(reaped.internal);
  return bound;
}

bool is_dropped_delete(const causal::Sibling& old, const causal::Object& incoming) {
  return old.tombstone && !causal::is_retry_record(old) && incoming.context.covers(old.dot) &&
         incoming.find(old.dot) == nullptr;
}

/// Returns whether the merge puts values in the place of a tombstone that may not have replaced it. A reader can have
/// them from another replica, beside the deleted value, so their dots do not make it read the key.
bool may_hide_delete(const causal::Object& stored, const causal::Object& incoming) {
  const auto is_new = [&](const causal::Sibling& one) { return stored.find(one.dot) == nullptr; };
  const auto is_hidden = [&](const causal::Sibling& old) {
    const auto follows = [&](const causal::Sibling& one) {
      return one.dot.actor == old.dot.actor && one.dot > old.dot;
    };
    return is_dropped_delete(old, incoming) && std::ranges::none_of(incoming.siblings, follows);
  };
  return std::ranges::any_of(incoming.siblings, is_new) && std::ranges::any_of(stored.siblings, is_hidden);
}

/// Returns the bounds for the tombstones that a merge drops, in case the sender has reaped them rather than replaced
/// them. `alone`: the sender's own bounds do not come with the row.
ReapedDots deletes_at_risk(const ring::Key& key, const causal::Object& stored, const causal::Object& incoming,
                           const ReapedDots& known, std::span<const std::uint64_t> consumed_buckets, bool alone) {
  const ring::KeyKind kind = key.kind;
  const auto is_new = [&](const causal::Sibling& one) { return stored.find(one.dot) == nullptr; };
  const bool brings_write = std::ranges::any_of(incoming.siblings, is_new);
  ReapedDots at_risk;
  for (const causal::Sibling& old : stored.siblings) {
    if (!is_dropped_delete(old, incoming)) continue;
    // A site that lacks the tombstone also lacks a later write from here, whose row then tells it of the delete.
    const auto follows = [&](const causal::Sibling& one) {
      if (one.dot.actor == old.dot.actor) return one.dot > old.dot;
      return is_new(one) && one.hlc >= old.hlc && !known.is_imported(one.dot.actor);
    };
    if (ring::is_item(kind)) at_risk.items.advance(old.dot);
    if (!brings_write)
      at_risk.add_tombstone(key, old.dot, consumed_buckets);
    else if (alone && ring::holds_plain_values(kind) && std::ranges::none_of(incoming.siblings, follows))
      at_risk.for_sites.advance(old.dot);
  }
  return at_risk;
}

}  // namespace

void ChangeTracker::on_loaded(const Saved& saved, std::span<const Partition> partitions) {
  item_changes_.clear();
  changes_.clear();
  states_.clear();
  unsaved_.clear();
  saved_reaped_ms_ = reaped_ms_ = saved.reaped_ms;
  if ((saved.is_missing && !partitions.empty()) || saved.lacks_bounds) saved_reaped_ms_.reset();
  for (const auto& [id, bounds] : saved.bounds) states_[id].reaped = bounds.value_or(ReapedDots());
  for (const auto& [id, seen] : partitions) {
    const bool is_damaged = saved.bounds.contains(id) && !saved.bounds.at(id);
    if (saved.lacks_bounds || is_damaged) raise(id, ReapedDots::all_of(seen));
    // That release may have taken over the `seen` of a replica that had reaped.
    if (saved.is_missing) raise(id, {.for_sites = seen.maxima()});
  }
}

std::optional<PartitionId> ChangeTracker::take_unsaved_partition() {
  if (unsaved_.empty()) return std::nullopt;
  const auto entry = unsaved_.extract(unsaved_.begin());
  ensure(reaped(entry.key()).covers(entry.mapped()), "no bound falls");
  return entry.key();
}

void ChangeTracker::on_row_written(Partition partition, const ring::Key& key, const causal::Object& row,
                                   ClusterId origin, std::uint64_t now_ms) {
  if (!item_changes_.empty()) item_changes_.record(key, row, partition.seen, now_ms);
  if (!changes_.empty()) changes_.record(partition.id, key, row, origin, now_ms);
  if (ring::holds_plain_values(key.kind))
    note_written({partition.id, Written::Kind::plain, hash64(key.bucket())});
  else if (ring::is_register(key.kind))
    note_written({partition.id, Written::Kind::registers, hash64(key.bucket())});
  else
    note_written({partition.id, Written::Kind::internal});
}

void ChangeTracker::note_written(Written written) {
  if (reports_writes_ && (written_.empty() || written_.back() != written)) written_.push_back(written);
}

void ChangeTracker::on_bucket_confirmed(PartitionId partition, std::uint64_t bucket,
                                        const causal::VersionVector& confirmed) {
  ReapedDots& bounds = states_[partition].reaped;
  const auto lower = bounds.lower_by_bucket.find(bucket);
  if (lower == bounds.lower_by_bucket.end()) return;
  const auto is_needless = [&](const auto& entry) {
    return confirmed[entry.first] >= std::max(bounds.plain[entry.first], bounds.registers[entry.first]);
  };
  if (std::ranges::none_of(lower->second, is_needless)) return;
  unsaved_.try_emplace(partition, bounds);
  std::erase_if(lower->second, is_needless);
  if (lower->second.empty()) bounds.lower_by_bucket.erase(lower);
}

void ChangeTracker::on_tombstones_reaped(PartitionId partition, const ReapedDots& tombstones,
                                         std::uint64_t written_ms) {
  raise(partition, tombstones);
  reaped_ms_ = std::max(reaped_ms_, written_ms);
}

bool ChangeTracker::on_merging(PartitionId partition, const ring::Key& key, const causal::Object& stored,
                               const causal::Object& incoming, Source source) {
  raise(partition,
        deletes_at_risk(key, stored, incoming, reaped(partition), consumed_buckets_, source != Source::page));
  return source == Source::repair && ring::holds_plain_values(key.kind) && may_hide_delete(stored, incoming);
}

void ChangeTracker::on_value_lost(PartitionId partition, ring::KeyKind kind, causal::Dot dot) {
  ReapedDots bounds;
  bounds.add_tombstone(kind, dot);
  raise(partition, bounds);
  drop_caches(partition);
}

bool ChangeTracker::on_adopting_pull(Partition partition, const causal::Seen& pulled, bool is_linked,
                                     std::uint64_t unix_ms) {
  // This replica is the reader here, and has just taken over the sender's bounds.
  const auto& [id, own] = partition;
  if (may_lack_deletes({id, pulled}, Reader::watch, own)) ++states_[id].item_generation;
  if (!may_lack_deletes({id, pulled}, Reader::replica, own)) return false;
  drop_change_cache(id);
  reaped_ms_ = std::max(reaped_ms_, unix_ms);
  // The sender has deferred these dots.
  if (is_linked) states_[id].uncompared.join(pulled.intersection(causal::aliases_of(own.without(pulled))));
  return true;
}

void ChangeTracker::on_offer_received(Partition partition, const causal::Offer& offer) {
  raise(partition.id, {.for_sites = offer.reaped});
  if (causal::is_outdated(offer, partition.seen))
    states_[partition.id].uncompared.join(causal::uncompared_dots(offer, partition.seen));
}

void ChangeTracker::on_adopting_offer(Partition partition, const causal::Offer& offer, ClusterId site) {
  const causal::Seen gained = offer.seen.without(partition.seen);
  for (const auto& [actor, dots] : gained.actors())
    if (!causal::is_of_site(actor, site)) raise(partition.id, {.imported = causal::VersionVector({{actor, 1}})});
  if (!offer.compared) return;
  raise_resynced(partition, {.resynced = gained.maxima()});
  drop_change_cache(partition.id);
}

void ChangeTracker::raise(PartitionId partition, const ReapedDots& bounds) {
  ReapedDots& present = states_[partition].reaped;
  if (present.covers(bounds)) return;
  unsaved_.try_emplace(partition, present);
  present.join(bounds);
  std::erase_if(present.lower_by_bucket,
                [this](const auto& entry) { return !std::ranges::contains(consumed_buckets_, entry.first); });
}

void ChangeTracker::raise_resynced(Partition partition, const ReapedDots& bounds) {
  const auto& [id, seen] = partition;
  const causal::VersionVector& resynced = reaped(id).resynced;
  if (!resynced.covers(bounds.resynced)) states_[id].before_resync.join(seen.without(seen.up_to(resynced)));
  raise(id, bounds);
}

void ChangeTracker::drop_caches(PartitionId partition) {
  ++states_[partition].item_generation;
  drop_change_cache(partition);
}

void ChangeTracker::drop_change_cache(PartitionId partition) {
  changes_.forget(partition);
  note_written({partition, Written::Kind::unknown});
}

bool ChangeTracker::may_lack_deletes(Partition partition, Reader reader, const causal::Seen& since) const {
  return !since.covers(partition.seen, bound_for(reader, reaped(partition.id)));
}

bool ChangeTracker::may_lack_deletes(Partition partition, BytesView bucket, const causal::Seen& since) const {
  return !since.covers(partition.seen, reaped(partition.id).of_feed(hash64(bucket)));
}

ChangeTracker::Arrival ChangeTracker::arrival_of(Partition partition, const causal::Seen& values) const {
  if (values.empty()) return Arrival::complete;
  const causal::Seen held = causal::with_aliases(values).intersection(partition.seen);
  if (!state_of(partition.id).before_resync.covers(held, reaped(partition.id).resynced)) return Arrival::skipped;
  return held.covers(values) ? Arrival::complete : Arrival::pending;
}

const ChangeTracker::State& ChangeTracker::state_of(PartitionId partition) const {
  static const State nothing;
  const auto found = states_.find(partition);
  return found != states_.end() ? found->second : nothing;
}

}  // namespace starling::storage
