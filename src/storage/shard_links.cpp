// The commands with which a link writes to a shard (docs/internals/repair.md#dots-of-other-sites).
#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "base/planted.hpp"
#include "causal/alias.hpp"
#include "causal/codec.hpp"
#include "causal/lost_row.hpp"
#include "causal/retry_record.hpp"
#include "causal/site_actor.hpp"
#include "causal/visibility.hpp"
#include "format/large/content.hpp"
#include "ring/ring.hpp"
#include "storage/change_search.hpp"
#include "storage/shard.hpp"

namespace starling::storage {
namespace {

/// Bounds of one DeleteAbsent, because requests wait for it.
constexpr std::size_t absent_rows_max = 512;
constexpr std::size_t absent_bytes_max = 1024 * 1024;

Result<causal::Object> decode_linked_row(const UnseenRow& row, const causal::VersionVector& base,
                                         const causal::Baselines& baselines) {
  if (!ring::holds_plain_values(row.key.kind))
    return fail(ErrorCode::malformed, "a link has brought a row that is neither a plain key nor an item");
  auto object = causal::decode_stored_object(row.object, &baselines);
  if (object) object->context.join(base);
  return object;
}

/// Returns whether the join takes a value from the row, and brings no write that could have replaced it.
bool removes_without_write(const causal::Object& stored, const causal::Object& incoming, const causal::Seen& seen) {
  const auto goes = [&](const causal::Sibling& old) {
    return causal::is_value(old) && incoming.context.covers(old.dot) && incoming.find(old.dot) == nullptr;
  };
  return !causal::brings_write(incoming, stored, seen) && std::ranges::any_of(stored.siblings, goes);
}

/// Returns the bytes of the values that the join takes from the row, with those of their chunks.
std::uint64_t bytes_replaced(const causal::Object& stored, const causal::Object& incoming) {
  std::uint64_t bytes = 0;
  for (const causal::Sibling& old : stored.siblings) {
    if (!causal::is_value(old) || !incoming.context.covers(old.dot) || incoming.find(old.dot) != nullptr) continue;
    const auto manifest = format::large::manifest_in(old.value);
    bytes += manifest ? manifest->bytes : old.value.size();
  }
  return bytes;
}

}  // namespace

void Shard::learn_site(BytesView ring) {
  const auto decoded = ring::decode_ring(ring);
  cluster_ = decoded ? decoded->cluster() : ClusterId();
  site_ = decoded && decoded->policy().sites.has_other_site() ? cluster_ : ClusterId();
  other_sites_.clear();
  std::vector<std::uint64_t> consumed;
  for (const ring::Consumer& consumer : decoded ? decoded->policy().sites.consumers : std::vector<ring::Consumer>())
    for (const Bytes& bucket : consumer.buckets) consumed.push_back(hash64(bucket));
  changes_.set_consumed_buckets(std::move(consumed));
  if (!site_) return;
  for (const ring::Link& link : decoded->policy().sites.links) other_sites_.push_back(link.cluster);
  for (const ring::Consumer& consumer : decoded->policy().sites.consumers)
    if (consumer.is_site()) other_sites_.push_back(consumer.cluster);
}

Shard::Outcome<Answer> Shard::execute(const MergeLinked& linked) {
  std::vector<Token> tokens;
  for (const MergeLinked::Partition& page : linked.partitions)
    for (const UnseenRow& row : page.rows) tokens.push_back(row.key.token);
  if (auto fetched = prefetch(tokens); !fetched) return std::unexpected(std::move(fetched.error()));

  MergeLinkedAnswer answer;
  for (const MergeLinked::Partition& page : linked.partitions) {
    if (auto may = may_be_used(page.partition); !may) {
      answer.partitions.push_back({.error = std::move(may.error())});
      continue;
    }
    origin_ = linked.source;
    Bytes failed_key;
    auto merged = merge_linked_rows(page, answer.items, failed_key);
    origin_ = {};
    if (!merged) return std::unexpected(std::move(merged.error()));
    answer.partitions.push_back(*merged ? take_offer(page)
                                        : MergeLinkedAnswer::Partition{.error = merged->error(),
                                                                       .is_behind = true,
                                                                       .error_key = std::move(failed_key)});
  }
  return answer;
}

Shard::Outcome<void> Shard::merge_linked_rows(const MergeLinked::Partition& page, std::vector<Bytes>& changed_items,
                                              Bytes& failed_key) {
  Result<> all;
  for (const UnseenRow& row : page.rows) {
    auto object = decode_linked_row(row, page.base, baselines_);
    if (!object) return Result<>(std::unexpected(std::move(object.error())));
    if (is_on_reserve_ && object->live()) {
      // A key that was deleted and written again comes as one row, which must free the space as the delete would.
      const auto found = load(page.partition, row.key);
      if (!found) return std::unexpected(found.error());
      if (!*found || bytes_replaced((*found)->object, *object) < 2 * row.object.size()) {
        all = fail(ErrorCode::disk_full, "a disk is full, and takes only deletes");
        continue;
      }
    }
    auto merged = merge(page.partition, row.key, *std::move(object), Incoming::of_many);
    if (!merged) return std::unexpected(std::move(merged.error()));
    if (!*merged) {
      all = std::unexpected(std::move(merged->error()));
      if (all.error().code == ErrorCode::too_many_siblings) failed_key = row.key.bytes;
    } else if ((*merged)->changed && ring::is_item(row.key.kind)) {
      changed_items.push_back(row.key.bytes);
    }
  }
  return Outcome<void>(std::in_place, std::move(all));
}

MergeLinkedAnswer::Partition Shard::take_offer(const MergeLinked::Partition& page) {
  Slot& slot = this->slot(page.partition);
  const std::optional<causal::Offer>& offer = page.offer;
  if (offer) changes_.on_offer_received(tracked(page.partition), *offer);
  if (offer && causal::is_outdated(*offer, slot.state.seen())) {
    return {Error{ErrorCode::not_ready, "a replica has received writes that the comparison with the other site missed"},
            true};
  }
  if (offer) slot.offers.add(*offer);
  if (!page.unclaimed.empty()) {
    note_lost_writes(page.partition, page.unclaimed);
    slot.offers.waive(page.unclaimed);
  }
  adopt_met_offers(page.partition);
  return {.is_behind = !slot.offers.empty(),
          .lacking = offer ? offer->relayed.without(slot.state.seen()) : causal::Seen()};
}

/// Registers do not come back with their dots, so a reader would keep values that the site has lost. The loss therefore
/// counts as a reaped delete, under a made-up dot that is the same at each replica.
void Shard::note_lost_writes(PartitionId partition, const causal::Seen& unclaimed) {
  const causal::Seen lost = causal::dots_of_site(unclaimed, site_);
  if (slot(partition).state.seen().covers(lost)) return;
  const causal::Dot loss{causal::actor_of_site(site_, hash64(causal::encode(lost.maxima()))), 1};
  adopt_loss(partition, ring::KeyKind::atomic_item, loss);  // that kind concerns all readers of registers
}

/// The partition stays verified: it has applied every delete among these dots, or a comparison's tombstone for it.
void Shard::adopt_met_offers(PartitionId partition) {
  Slot& slot = this->slot(partition);
  while (const auto offer = slot.offers.take_met(slot.state.seen())) {
    ensure(!slot.going, "a partition that is being dropped adopts nothing");
    changes_.on_adopting_offer(tracked(partition), *offer, site_);
    if (planted(Bug::offer_unverifies)) verification_.invalidate(partition);
    adopt(partition, offer->seen);
  }
}

Shard::Removals Shard::prepare_linked_join(PartitionId partition, causal::Object& stored,
                                           const causal::Object& incoming) {
  const causal::Seen& seen = slot(partition).state.seen();
  Removals removals{.need_tombstone = causal::cover_aliased_in_row(stored, seen, incoming)};
  if (const causal::Seen& uncompared = changes_.uncompared(partition); !uncompared.empty())
    for (const causal::Dot dot : causal::live_dots(stored))
      if (causal::has_dot_or_alias(uncompared, dot)) removals.need_tombstone.push_back(dot);
  // An outdated tombstone of another site can cover a later value whose own tombstone is reaped there. Their join is
  // empty, so the replicas that hold the value would take it for a lost row.
  if (!stored.siblings.empty() && !stored.live() && causal::join_is_empty(causal::fill(stored, seen), incoming))
    for (const causal::Dot dot : causal::live_dots(incoming))
      if (!seen.contains(dot)) removals.need_tombstone.push_back(dot);
  removals.is_unexplained = removes_without_write(stored, incoming, seen);
  return removals;
}

bool Shard::report_removals(PartitionId partition, ring::KeyKind kind, const Removals& removals, bool dropped,
                            causal::Object& filled) {
  dropped |= std::ranges::any_of(removals.need_tombstone, [&](causal::Dot dot) { return !filled.find(dot); });
  if (dropped || (removals.is_unexplained && !filled.siblings.empty()))
    mark_drop(partition, filled);
  else if (removals.is_unexplained)
    note_unexplained_removal(partition, kind);
  return dropped;
}

/// Merges also run before the peers have confirmed the partition's actor, so these dots have an actor of their own.
causal::Dot Shard::issue_for_drop(PartitionId partition, const causal::VersionVector& context) {
  Slot& slot = this->slot(partition);
  causal::PartitionState issuer(slot.last_drop.actor, slot.last_drop.n, slot.state.seen());
  return slot.last_drop = issuer.issue(context, random_, cluster_);
}

void Shard::mark_drop(PartitionId partition, causal::Object& filled) {
  causal::Sibling tombstone{
      .dot = issue_for_drop(partition, filled.context), .tombstone = true, .flags = causal::dropped_attempt_flag};
  for (const causal::Sibling& sibling : filled.siblings) tombstone.hlc = std::max(tombstone.hlc, sibling.hlc);
  filled = causal::put(std::move(filled), {}, std::move(tombstone));
  slot(partition).state.observe(filled);
}

/// The row is now empty, so the sender may instead have lost it. A tombstone would then delete it at the replicas
/// that still defend it.
void Shard::note_unexplained_removal(PartitionId partition, ring::KeyKind kind) {
  if (unread_.contains(partition)) return;  // an excluded member drops many values that have had a tombstone
  adopt_loss(partition, kind, issue_for_drop(partition, {}));
}

void Shard::adopt_loss(PartitionId partition, ring::KeyKind kind, causal::Dot dot) {
  changes_.on_value_lost(partition, kind, dot);
  causal::Seen dots;
  dots.add(dot);
  adopt(partition, dots);
}

/// Without a tombstone, the other replicas would take the value for a lost row, and restore it.
Shard::Outcome<Answer> Shard::execute(const DeleteAbsent& remove) {
  const PartitionId partition = remove.keys.partition;
  if (auto may = may_be_read(partition); !may) return Result<Answer>(std::unexpected(std::move(may.error())));
  const causal::Seen& seen = slot(partition).state.seen();
  std::vector<Put> puts;
  std::size_t bytes = 0;
  const auto is_absent = [&](causal::Dot dot) { return causal::has_dot_or_alias(remove.absent, dot); };
  RowPage page = plain_rows_of(remove.keys, absent_rows_max);
  page.needs = [&](Token, const RowSummary& row) { return !row.single || is_absent(*row.only_dot()); };
  auto complete_to =
      page.read(*engine_, &baselines_, [&](const ring::Key& key, causal::Object& object, std::size_t row_bytes) {
        const auto goes = [&](const causal::Sibling& one) { return !one.tombstone && is_absent(one.dot); };
        if (std::ranges::binary_search(remove.skipped, key.token) || std::erase_if(object.siblings, goes) == 0)
          return RowPage::Verdict::passed_over;
        bytes += row_bytes;
        if (bytes > absent_bytes_max && !puts.empty()) return RowPage::Verdict::no_room;
        puts.push_back({.partition = partition,
                        .key = key,
                        .sibling = {.tombstone = true, .hlc = remove.hlc},
                        .base = causal::encode_compact(causal::fill(std::move(object), seen))});
        return RowPage::Verdict::taken;
      });
  stop_deferring();
  if (!complete_to) return std::unexpected(std::move(complete_to.error()));
  slot(partition).damaged |= !*complete_to;
  if (!*complete_to) return Result<Answer>(std::unexpected(std::move(complete_to->error())));

  DeleteAbsentAnswer answer{.complete_to = **std::move(complete_to)};
  if (remove.keys.after.bytes.empty()) answer.required = seen;
  for (Put& put : puts) {
    auto outcome = execute(put);
    if (!outcome || !*outcome) return outcome;
    auto& written = std::get<PutAnswer>(**outcome);
    answer.required.add(written.dot);
    if (!written.item.empty()) answer.items.push_back(std::move(written.item));
    answer.rows.push_back({std::move(put.key), std::move(written.object).take()});
  }
  return answer;
}

}  // namespace starling::storage
