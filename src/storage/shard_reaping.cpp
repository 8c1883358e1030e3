#include <algorithm>
#include <charconv>
#include <utility>

#include "base/byte_stream.hpp"
#include "base/hash.hpp"
#include "base/planted.hpp"
#include "causal/abbreviation.hpp"
#include "causal/retry_record.hpp"
#include "storage/records.hpp"
#include "storage/row_page.hpp"
#include "storage/shard.hpp"
#include "storage/transient_records.hpp"

/// How tombstones go: by proof, never by age. A tombstone is needed as long as some replica may still hold what
/// it has deleted without having seen the delete; once all have seen it no replica can bring it back.
namespace starling::storage {

namespace {

/// A call ends after so many spent rows, of so many bytes: others wait for it.
constexpr std::size_t spent_rows_max = 128;
constexpr std::size_t spent_bytes_max = 1U << 20;

bool seen_by_all(causal::Dot dot, const std::vector<causal::Seen>& witnesses) {
  const auto has_seen = [dot](const causal::Seen& seen) { return seen.contains(dot); };
  if (planted(Bug::reaped_without_proof)) return witnesses.empty() || std::ranges::any_of(witnesses, has_seen);
  return std::ranges::all_of(witnesses, has_seen);
}

/// Returns the dots of `own` before the first of each actor that the consumer lacks. Reaping a later tombstone would
/// raise the ReapedDots beyond that gap, and the consumer would have to start again.
causal::Seen confirmed_prefix(const causal::Seen& own, const causal::Seen& confirmed) {
  const causal::Seen lacking = own.without(causal::resolve(confirmed, own));
  causal::VersionVector limits;
  for (const auto [actor, last] : own.maxima().entries()) {
    if (lacking.max(actor) == 0)
      limits.advance({actor, last});
    else if (lacking.base()[actor] == 0)
      limits.advance({actor, lacking.find_with_gaps(actor)->above().minimum() - 1});
  }
  return own.up_to(limits);
}

}  // namespace

Result<> Shard::load_reaped() {
  const auto newest = load_sealed_record(*engine_, reaped_record);
  if (!newest) return std::unexpected(newest.error());
  const auto records = engine_->load_records();
  if (!records) return std::unexpected(records.error());
  ByteReader in(*newest);
  ChangeTracker::Saved saved{.reaped_ms = in.varint(), .is_missing = newest->empty()};
  saved.lacks_bounds = saved.reaped_ms != 0 && in.finished();
  for (const auto& [name, sealed] : *records) {
    if (!name.starts_with(reaped_dots_prefix)) continue;
    PartitionId partition;
    std::from_chars(name.data() + reaped_dots_prefix.size(), name.data() + name.size(), partition.value);
    saved.bounds.emplace(partition, decode_reaped_dots(unseal_record(name, sealed).value_or(BytesView()), &baselines_));
  }
  std::vector<ChangeTracker::Partition> partitions;
  for (PartitionId partition; partition.value < slots_.size(); ++partition.value)
    partitions.push_back(tracked(partition));
  changes_.on_loaded(saved, partitions);
  return {};
}

Result<> Shard::save_reaped() {
  while (const auto partition = changes_.take_unsaved_partition()) {
    const std::string name = std::string(reaped_dots_prefix) + std::to_string(partition->value);
    if (auto saved = save_sealed_record(*engine_, name, encode(changes_.reaped(*partition))); !saved) return saved;
  }
  if (!changes_.take_unsaved_time()) return {};
  return save_sealed_record(*engine_, reaped_record, encode_reaped_record(changes_.reaped_ms()));
}

/// Reads the next spent rows after `position`, and advances it. Changes nothing, so it may run again.
Result<std::vector<Shard::Found>> Shard::find_spent(const PartitionIndex& index,
                                                    const std::vector<causal::Seen>& witnesses,
                                                    const AwaitedTombstones& awaited, ring::Key& position) {
  std::vector<Found> rows;
  std::size_t bytes = 0;
  std::size_t visited = 0;  // a leaf of a collection may hold thousands of rows for one that is spent
  const auto take = [&](const ring::Key& key, causal::Object& object, std::size_t row_bytes) {
    ++visited;
    if (share_of(key.token, object).spent == 0) return RowPage::Verdict::passed_over;
    bytes += row_bytes;
    if (bytes > spent_bytes_max && !rows.empty()) return RowPage::Verdict::no_room;
    rows.push_back({key, std::move(object)});
    return RowPage::Verdict::taken;
  };
  const auto may_go = [&](Token, const RowSummary& summary) {
    return summary.spent &&
           (!summary.single || (seen_by_all(*summary.only_dot(), witnesses) && !awaited.is_held(*summary.only_dot())));
  };
  while (auto leaves = index.tree().next_spent(position.token)) {
    if (engine_->has_summaries()) leaves->last = index.tree().partition().last;  // one scan reads its rows together
    const ring::Key start{.bytes = {}, .token = leaves->first};
    const RowPage page{.first = leaves->first,
                       .last = leaves->last,
                       .after = std::max(position, start),
                       .rows_max = spent_rows_max - rows.size(),
                       .damage = RowPage::Damage::passed_over,
                       .needs = may_go};
    auto complete_to = page.read(*engine_, &baselines_, take);
    if (!complete_to) return std::unexpected(std::move(complete_to.error()));
    const bool to_the_end = (*complete_to)->bytes.empty();
    if (to_the_end && leaves->last == index.tree().partition().last) break;
    position = to_the_end ? ring::Key{.bytes = {}, .token = Token{leaves->last.value + 1}} : **std::move(complete_to);
    if (!to_the_end || rows.size() == spent_rows_max || visited >= RowPage::visits_max) return rows;
  }
  position = index.start();
  return rows;
}

Shard::Outcome<Answer> Shard::execute(const Reap& reap) {
  Slot& slot = this->slot(reap.partition);
  ReapAnswer answer;
  if (!slot.index || !slot.index->built()) return answer;
  ring::Key position = slot.index->reaped_to();
  std::vector<causal::Seen> witnesses = reap.witnesses;
  std::map<Bytes, causal::Seen> by_bucket;
  for (const auto& [dots, bucket] : reap.consumers) {
    causal::Seen prefix = confirmed_prefix(slot.state.seen(), dots);
    if (!bucket)
      witnesses.push_back(std::move(prefix));
    else
      by_bucket[*bucket] = by_bucket.contains(*bucket) ? by_bucket[*bucket].intersection(prefix) : std::move(prefix);
  }
  slot.awaited.set_confirmed(by_bucket);
  auto rows = find_spent(*slot.index, witnesses, slot.awaited, position);
  if (!rows) return std::unexpected(std::move(rows.error()));
  if (auto fetched = prefetch({}); !fetched) return std::unexpected(std::move(fetched.error()));
  slot.index->reaped_up_to(std::move(position));
  ReapedDots reaped;
  std::uint64_t newest_ms = 0;
  for (auto& [key, object] : *rows) {
    // A link can bring an old value at any time, also to a new replica, which gets no row that has only a context.
    const bool needs_seen = reap.excludes || (site_ && ring::holds_plain_values(key.kind));
    if (needs_seen && !slot.state.seen().base().covers(object.context)) continue;
    Place place = place_of(reap.partition, key, object, true);
    place.asked_for = object.live();  // otherwise no digest is cached
    const auto goes = [&](const causal::Sibling& sibling) {
      return sibling.tombstone && slot.state.seen().contains(sibling.dot) && seen_by_all(sibling.dot, witnesses) &&
             (!causal::is_retry_record(sibling) || reap.aged.contains(sibling.dot)) &&
             !slot.awaited.hold(key, sibling.dot);
    };
    for (const causal::Sibling& sibling : object.siblings) {
      if (!goes(sibling)) continue;
      answer.dots.push_back(sibling.dot);
      reaped.add_tombstone(key, sibling.dot, changes_.consumed_buckets());
      newest_ms = std::max(newest_ms, sibling.hlc >> 16);
      // The cache vouches for this write too, so it takes over from the record.
      if (causal::is_retry_record(sibling) && (sibling.flags & causal::write_replaced_flag) != 0)
        replaced_.add(slot.life, key, causal::recorded_request(sibling));
    }
    const std::size_t gone = std::erase_if(object.siblings, goes);
    const causal::Object stripped = causal::strip(std::move(object), slot.state.seen());
    const bool says_nothing = stripped.siblings.empty() && stripped.context.empty();
    if (gone == 0 && !says_nothing) continue;
    if (auto kept = keep(place, stripped); !kept) return std::unexpected(std::move(kept.error()));
    if (stripped.live()) verification_.invalidate(reap.partition);
    answer.reaped += gone;
    answer.rows_gone += says_nothing ? 1 : 0;
  }
  changes_.on_tombstones_reaped(reap.partition, reaped, newest_ms);
  for (const auto& [bucket, confirmed] : by_bucket)
    changes_.on_bucket_confirmed(reap.partition, hash64(bucket), confirmed.base());
  answer.more = slot.index->reaped_to() != slot.index->start();
  return answer;
}

}  // namespace starling::storage
