#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/planted.hpp"
#include "base/ensure.hpp"
#include "base/request_name.hpp"
#include "causal/alias.hpp"
#include "causal/attempts.hpp"
#include "causal/codec.hpp"
#include "causal/lost_row.hpp"
#include "causal/retry.hpp"
#include "causal/retry_record.hpp"
#include "causal/visibility.hpp"
#include "storage/boot_record.hpp"
#include "storage/records.hpp"
#include "storage/row.hpp"
#include "storage/shard.hpp"
#include "storage/sibling_limits.hpp"
#include "storage/transient_records.hpp"

/// The commands of a shard that change something. Each decides whether it can be done before it
/// touches anything: what is begun here can only be undone with the whole batch.
namespace starling::storage {

namespace {

/// Rows that a scan passes in the time that one look for a row takes, about.
constexpr std::size_t passed_for_a_look = 8;

/// Counts the value just written and the others that have not expired and are no hidden attempts.
std::uint32_t live_siblings(const causal::Object& object, causal::Dot written, std::uint64_t now) {
  const std::vector<causal::Dot> hidden = causal::hidden_attempts(object);
  return static_cast<std::uint32_t>(std::ranges::count_if(object.siblings, [&](const auto& sibling) {
    if (!causal::is_value(sibling) || sibling.dot == written) return causal::is_value(sibling);
    return !causal::has_expired(object, sibling, now) && !std::ranges::binary_search(hidden, sibling.dot);
  }));
}

/// The idempotency record of a delete may use the part of the index that is kept for replication.
bool admits_new_key(const Engine& engine, const ring::Key& key) {
  const bool is_delete_record = key.kind == ring::KeyKind::internal && ring::precedes_delete(key);
  return is_delete_record ? engine.index_usage().admits_replication() : engine.index_usage().admits_put();
}

bool has_stray(const causal::Object& joined, const causal::VersionVector& seen_by_sender) {
  return joined.siblings.size() > 1 && std::ranges::any_of(joined.siblings, [&](const auto& sibling) {
           return names_single_write(sibling.request) && !seen_by_sender.covers(sibling.dot);
         });
}

bool has_unseen_touch(const causal::Object& stored, const causal::VersionVector& seen_by_sender) {
  return std::ranges::any_of(stored.siblings, [&](const auto& sibling) {
    return causal::is_touch(sibling) && !seen_by_sender.covers(sibling.dot);
  });
}

bool needs_record(const Put& put, const causal::Object& object) {
  return put.recorded && names_single_write(put.sibling.request) &&
         !causal::has_retry_record(object, put.sibling.request) && !planted(Bug::retry_not_recorded);
}

/// Returns whether an overwrite also replaces the values that have arrived since its read. That keeps the row of a hot
/// key small. It does so only if they would all lose to it anyway, or if the row is full.
bool replaces_unread(const Put& put, const causal::Object& stored) {
  if ((put.sibling.flags & causal::overwrite_flag) == 0 || planted(Bug::overwrite_keeps_unread)) return false;
  const auto would_stay = [&](const causal::Sibling& sibling) {
    const bool loses = (sibling.flags & causal::overwrite_flag) != 0 && sibling.hlc < put.sibling.hlc;
    return causal::is_value(sibling) && !put.context.covers(sibling.dot) && !loses;
  };
  return std::ranges::none_of(stored.siblings, would_stay) || !check_put(stored, put) ||
         planted(Bug::late_overwrite_takes_unread);
}

/// Returns whether no stored value outlives the put, or has to be compared with its own.
bool replaces_all(const Put& put, const causal::Object& stored) {
  return put.base.empty() && std::ranges::all_of(stored.siblings, [&](const causal::Sibling& old) {
           return old.tombstone ||
                  (put.context.covers(old.dot) && (old.request == 0 || old.request != put.sibling.request));
         });
}

/// Returns whether no stored value outlives the join. With a new sibling, guard_row() has no use for them either.
bool replaces_all(const causal::Object& incoming, const causal::Object& stored, const causal::Seen& seen) {
  const auto goes = [&](const causal::Sibling& old) {
    return old.tombstone || (incoming.context.covers(old.dot) && incoming.find(old.dot) == nullptr);
  };
  return causal::brings_write(incoming, stored, seen) && std::ranges::all_of(stored.siblings, goes);
}

}  // namespace

bool Shard::is_late_attempt(const Put& put, const causal::Object& stored) {
  const std::uint64_t request = put.sibling.request;
  if (put.repeat) return true;
  if (!names_single_write(request) || planted(Bug::late_overwrite_applied)) return false;
  // apply_put() finds the earlier dot of any other write that is still stored.
  if (std::ranges::count(stored.siblings, request, &causal::Sibling::request) > 0)
    return causal::reads_first(put.sibling.flags);
  return causal::has_retry_record(stored, request) || causal::is_named_as_replaced(stored, request) ||
         replaced_.contains(slot(put.partition).life, put.key, request);
}

causal::PutOutcome Shard::apply(Put& put, causal::Object&& stored, causal::Object&& base) {
  Slot& slot = this->slot(put.partition);
  causal::PartitionState& state = slot.state;
  const std::uint64_t request = put.sibling.request;
  const std::uint64_t hlc = put.sibling.hlc;
  const bool found_nothing = put.repeat && put.sibling.tombstone && (put.sibling.flags & causal::touch_flag) != 0;
  replaced_.look_at(slot.life, put.key, stored, base);
  if (request != 0 && !names_single_write(request)) {
    // Such an id may be reused on purpose: to set an expired value again, or to overwrite the value's siblings.
    const auto earlier =
        std::ranges::find_if(stored.siblings, [&](const auto& old) { return causal::is_retry_of(put.sibling, old); });
    if (earlier != stored.siblings.end() &&
        (causal::reads_first(put.sibling.flags) || causal::has_expired(stored, *earlier, put.now)))
      stored.siblings.erase(earlier);
  }
  if (!put.base.empty()) {
    if (site_ && ring::holds_plain_values(put.key.kind)) causal::cover_aliased_in_row(stored, state.seen(), base);
    stored = causal::apply_merge(state, std::move(stored), std::move(base)).filled;
  }
  causal::PutOutcome outcome;
  if (is_late_attempt(put, stored)) {
    outcome = {.filled = causal::fill(std::move(stored), state.seen()), .dot = {}, .repeated = true};
  } else {
    // On a full disk these are put once more.
    const bool repeats = put.may_use_reserve || ring::precedes_delete(put.key);
    causal::Sibling sibling = repeats ? put.sibling : std::move(put.sibling);
    outcome = causal::apply_put(state, std::move(stored), put.context, std::move(sibling), random_, cluster_);
  }
  if (needs_record(put, outcome.filled)) {
    outcome.record = state.issue(outcome.filled.context, random_, cluster_);
    causal::add_retry_record(outcome.filled, outcome.record, request, hlc, found_nothing);
  }
  const bool is_written = !outcome.repeated;  // other replicas may have the sibling of an earlier attempt
  outcome.repeated &= put.base.empty() && !outcome.record.actor;  // the join and the record must be stored
  if (outcome.repeated) return outcome;
  if (outcome.filled.siblings.size() > 1) causal::remove_obsolete_touches(outcome.filled, outcome.dot);
  if (put.names_replaced && is_written) replaced_.name_replaced(outcome.filled, outcome.dot);
  replaced_.settle(outcome.filled);
  replaced_.spill(slot.life, put.key, outcome.filled);
  return outcome;
}

Shard::Outcome<Answer> Shard::execute(Put& put) {
  if (auto may = may_be_used(put.partition); !may) return Result<Answer>(std::unexpected(std::move(may.error())));
  for (const NodeId target : put.hinted)  // keep_hint() reads it, when the put can no longer be parked
    if (auto got = engine_->get_payload({target, put.key, put.partition}, row_); !got)
      return std::unexpected(std::move(got.error()));
  auto stored = load(put.partition, put.key, [&](const causal::Object& outline) {
    return replaces_all(put, outline) && !is_late_attempt(put, outline);
  });
  stop_deferring();
  if (!stored) return std::unexpected(std::move(stored.error()));
  if (!*stored) return Result<Answer>(std::unexpected(std::move(stored->error())));
  auto& [object, exists, is_outline] = **stored;
  if (!exists && !put.sibling.tombstone && !admits_new_key(*engine_, put.key))
    return Result<Answer>(fail(ErrorCode::disk_full, index_full_message));
  auto base = put.base.empty() ? Result<causal::Object>() : causal::decode_filled_object(put.base, &baselines_);
  if (!base) return Result<Answer>(std::unexpected(std::move(base.error())));
  if (needs_record(put, object) && causal::count_retry_records(object) >= causal::retry_records_max)
    return Result<Answer>(fail(ErrorCode::in_doubt, "the key has too many recent retries to remember another"));
  if (replaces_unread(put, object)) put.context.join(object.context);
  if (auto room = check_put(object, put); !room) return Result<Answer>(std::unexpected(std::move(room.error())));

  const Place place = place_of(put.partition, put.key, object, exists);
  auto outcome = apply(put, std::move(object), *std::move(base));
  ensure(!is_outline || outcome.dot.n != 0, "a put over an outline is written");
  PutAnswer answer{.dot = outcome.dot,
                   .siblings = live_siblings(outcome.filled, outcome.dot, put.now),
                   .context = outcome.filled.context,
                   .object = Slice::share(causal::encode_compact(outcome.filled)),
                   .dropped = outcome.filled.find(outcome.dot) == nullptr,
                   .record = outcome.record,
                   .complete = !unread_.contains(put.partition),
                   .item = ring::is_item(put.key.kind) ? put.key.bytes : Bytes()};
  answer.expired = live_siblings(outcome.filled, outcome.dot, 0) - answer.siblings;
  for (const NodeId target : put.hinted) {
    const auto kept = keep_hint({target, put.key, put.partition});
    if (!kept) return std::unexpected(kept.error());
    answer.hints.push_back(*kept);
  }
  if (outcome.repeated) return answer;
  touch(put.partition);
  if (auto kept = strip_and_keep(place, outcome.filled); !kept) return std::unexpected(std::move(kept.error()));
  return answer;
}

Shard::Outcome<Answer> Shard::execute(Merge& merge) {
  if (auto may = may_be_used(merge.partition); !may) return Result<Answer>(std::unexpected(std::move(may.error())));
  auto incoming = causal::decode_filled_object(merge.object, &baselines_, &merge.object);
  if (!incoming) return Result<Answer>(std::unexpected(std::move(incoming.error())));
  if (incoming->siblings.size() == 1) incoming->siblings.front().flags |= merge.flags;
  const Incoming plain = merge.looks_for_strays ? Incoming::hinted : Incoming::one;
  auto merged = this->merge(merge.partition, merge.key, *std::move(incoming),
                            merge.authoritative ? Incoming::authoritative : plain);
  if (!merged) return std::unexpected(std::move(merged.error()));
  if (!*merged) return Result<Answer>(std::unexpected(std::move(merged->error())));
  if (ring::is_item(merge.key.kind)) (*merged)->item = merge.key.bytes;
  return **std::move(merged);
}

Shard::Outcome<Answer> Shard::execute(MergePage& page) {
  if (auto may = may_be_used(page.partition); !may) return Result<Answer>(std::unexpected(std::move(may.error())));
  if (auto fetched = prefetch_each(page.rows, &ScannedRow::key, find_suspects(page.inventories)); !fetched)
    return std::unexpected(fetched.error());
  const auto there = may_be_there(page.rows);
  if (!there) return std::unexpected(there.error());
  if (page.reaped) changes_.on_page_pulled(tracked(page.partition), *page.reaped);
  std::optional<Error> passed_over;
  Done done;
  for (std::size_t i = 0; i < page.rows.size(); ++i) {
    ScannedRow& row = page.rows[i];
    const Incoming incoming = (*there)[i] ? Incoming::of_many : Incoming::of_many_new;
    const auto merged = merge(page.partition, row.key, std::move(row.object), incoming);
    if (!merged) return std::unexpected(merged.error());
    if (!*merged && !passed_over) passed_over = merged->error();
    if (*merged && (*merged)->changed && ring::is_item(row.key.kind)) done.items.push_back(row.key.bytes);
  }
  if (passed_over) return Result<Answer>(std::unexpected(*std::move(passed_over)));
  for (const Inventory& inventory : page.inventories)
    if (auto dropped = drop_replaced(page.partition, inventory); !dropped) return std::unexpected(dropped.error());
  if (page.seen) adopt_pulled(page);
  return done;
}

void Shard::adopt_pulled(const MergePage& page) {
  Slot& slot = this->slot(page.partition);
  const causal::Seen& own = slot.state.seen();
  const bool misses_deletes =
      changes_.on_adopting_pull({page.partition, own}, *page.seen, static_cast<bool>(site_), page.now_ms);
  if (!own.covers(*page.seen)) {
    if (page.transferred) slot.gained_ms = replaced_.now_ms();
    if (misses_deletes || !page.follows_link) verification_.invalidate(page.partition);
  }
  adopt(page.partition, *page.seen);
}

/// Which of these may be there already. Where they are in order, one pass over what lies between the first and the last
/// of them finds that out for much less than a look for each.
Result<std::vector<bool>> Shard::may_be_there(const std::vector<ScannedRow>& rows) {
  const auto not_before = [](const ScannedRow& a, const ScannedRow& b) { return a.key >= b.key; };
  if (std::ranges::adjacent_find(rows, not_before) != rows.end()) return std::vector<bool>(rows.size(), true);
  std::vector<bool> there(rows.size());
  for (std::size_t i = 0; i < rows.size(); ++i)
    engine_->scan_summaries(rows[i].key.token, rows[i].key.token, [&](Token, BytesView, const RowSummary&) {
      there[i] = true;
      return Engine::Visit::stop;
    });
  if (rows.empty() || engine_->has_summaries()) return there;
  std::size_t next = 0;
  std::size_t passed = 0;
  const ring::Key start{.bytes = {}, .token = rows.front().key.token};
  auto scanned = engine_->scan(start, rows.back().key.token, [&](Token token, BytesView bytes, BytesView) {
    const auto is_before = [&](const ring::Key& key) {
      return key.token != token ? key.token < token : BytesView(key.bytes) < bytes;
    };
    while (next < rows.size() && is_before(rows[next].key)) ++next;
    if (next == rows.size() || ++passed > rows.size() * passed_for_a_look) return Engine::Visit::stop;
    there[next] = rows[next].key.token == token && rows[next].key.bytes == bytes;
    return Engine::Visit::go_on;
  });
  if (!scanned) return std::unexpected(std::move(scanned.error()));
  if (passed > rows.size() * passed_for_a_look)
    std::fill(there.begin() + static_cast<std::ptrdiff_t>(next), there.end(), true);
  return there;
}

Shard::Outcome<MergeAnswer> Shard::merge(PartitionId partition, const ring::Key& key, causal::Object&& object,
                                         Incoming incoming) {
  Slot& slot = this->slot(partition);
  const auto suffices = [&](const auto& row) { return replaces_all(object, row, slot.state.seen()); };
  auto found =
      incoming == Incoming::of_many_new ? Outcome<Stored>(Stored{}) : load(partition, key, std::cref(suffices));
  stop_deferring();
  if (!found) return std::unexpected(std::move(found.error()));
  if (!*found) return Result<MergeAnswer>(std::unexpected(std::move(found->error())));
  auto& [stored, exists, is_outline] = **found;
  if (!exists && object.live() && !engine_->index_usage().admits_replication())
    return Result<MergeAnswer>(fail(ErrorCode::disk_full, index_full_message));
  if (auto can = check_join(stored, slot.state.seen(), object); !can)
    return Result<MergeAnswer>(std::unexpected(std::move(can.error())));

  Place place = place_of(partition, key, stored, exists);
  place.asked_for &= incoming == Incoming::one || incoming == Incoming::hinted || exists;
  place.can_wait = incoming == Incoming::of_many_new;
  if (planted(Bug::leaf_not_updated)) place.share.reset();
  const bool crosses = site_ && ring::holds_plain_values(key.kind);
  const bool removes_by_alias = crosses && causal::cover_aliased(object, stored);
  auto guarded = guard_row(place, stored, object, incoming);
  if (!guarded) return std::unexpected(std::move(guarded.error()));
  if (*guarded) return **std::move(guarded);
  causal::PartitionState& state = slot.state;
  replaced_.look_at(slot.life, key, stored, object);
  const auto seen_by_sender = incoming == Incoming::hinted ? object.context : causal::VersionVector();
  const causal::Dot only = object.siblings.size() == 1 ? object.siblings.front().dot : causal::Dot();
  const bool confirms_deadlines = !unread_.contains(partition) && !has_unseen_touch(stored, object.context);
  using enum ChangeTracker::Source;
  const auto source = incoming == Incoming::of_many ? page : incoming == Incoming::hinted ? repair : write;
  const bool hides_delete = std::ranges::any_of(stored.siblings, &causal::Sibling::tombstone) &&
                            changes_.on_merging(partition, key, stored, object, source);
  Removals removals = crosses ? prepare_linked_join(partition, stored, object) : Removals();
  removals.is_unexplained |= removes_by_alias;
  auto outcome = causal::apply_merge(state, std::move(stored), std::move(object));
  // An empty join says nothing about replaced writes: we may have lost the row.
  const causal::Retired retired = outcome.filled.siblings.empty() ? causal::Retired() : replaced_.settle(outcome.filled);
  bool dropped = retired.changed || hides_delete;
  if (crosses)
    dropped = report_removals(partition, key.kind, removals, dropped, outcome.filled);
  else if (retired.marked_attempt || hides_delete)
    mark_drop(partition, outcome.filled);
  MergeAnswer answer{.changed = outcome.changed || dropped,
                     .sole = outcome.filled.siblings.size() == 1 && outcome.filled.siblings.front().dot == only,
                     .confirms_deadlines = confirms_deadlines};
  if (dropped || (incoming == Incoming::hinted && has_stray(outcome.filled, seen_by_sender)))
    answer.to_show = Merge{.partition = partition,
                           .key = key,
                           .object = causal::encode_compact(outcome.filled),
                           .authoritative = outcome.filled.siblings.empty()};
  if ((answer.changed || outcome.learned) && !planted(Bug::seen_not_saved)) touch(partition);
  if (answer.changed) {
    replaced_.spill(slot.life, key, outcome.filled);
    if (auto kept = strip_and_keep(place, outcome.filled); !kept) return std::unexpected(std::move(kept.error()));
  }
  return answer;
}

Shard::Outcome<Answer> Shard::execute(const DoubtActors& doubt) {
  for (const PartitionId partition : doubt.partitions) {
    slot(partition).state.doubt_actor();
    touch(partition);
  }
  return Done{};
}

Shard::Outcome<Answer> Shard::execute(const SaveRecord& save) {
  if (save.name.empty() || save.name.starts_with(reserved_prefix))
    return Result<Answer>(fail(ErrorCode::invalid, fmt::format("\"{}\" is no name for a record", save.name)));
  if (save.name.starts_with(baseline_prefix))
    if (auto added = baselines_.add(save.bytes); !added) return Result<Answer>(std::unexpected(added.error()));
  if (auto saved = save_sealed_record(*engine_, save.name, save.bytes); !saved)
    return std::unexpected(std::move(saved.error()));
  if (save.name == ring_record) learn_site(save.bytes);
  return Done{};
}

}  // namespace starling::storage
