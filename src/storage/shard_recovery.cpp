#include <algorithm>
#include <utility>

#include "causal/codec.hpp"
#include "causal/lost_row.hpp"
#include "storage/old_proposal.hpp"
#include "storage/row.hpp"
#include "storage/shard.hpp"

/// How a partition goes on of which rows are lost.
namespace starling::storage {

namespace {

constexpr std::size_t rows_per_step = 1000;
constexpr std::size_t bytes_per_step = 4 * 1024 * 1024;

/// Calls `visit` with each key of the range and its decoded row. `visit` may write.
template <class Visit>
Result<> for_each_row(Engine& engine, const causal::Baselines& baselines, ring::Key after, Token last,
                      const RowPredicate& needs, const Visit& visit) {
  for (bool more = true; std::exchange(more, false);) {
    std::vector<std::pair<ring::Key, Bytes>> page;
    std::size_t bytes = 0;
    const auto take = [&](Token token, BytesView key, BytesView row) {
      page.emplace_back(ring::Key{.bytes = Bytes(key), .token = token}, row);
      bytes += row.size();
      more = page.size() == rows_per_step || bytes >= bytes_per_step;
      return more ? Engine::Visit::stop : Engine::Visit::go_on;
    };
    auto done = engine.has_summaries() ? engine.scan_beginning({.needs = needs}, after, last, take)
                                       : engine.scan(after, last, take);
    for (const auto& [key, row] : page)
      if (done) done = visit(key, decode_row(key.token, row, &baselines));
    if (!done) return done;
    if (more) after = page.back().first;
  }
  return {};
}

}  // namespace

/// A row is stored without what `seen` says anyway, and an absent row counts as replaced by what `seen`
/// covers: after a loss that would make other replicas drop what only we have lost. So each row takes all
/// it knows into its own context, and of `seen` no more is left than the rows show. From the others'
/// point of view this replica has never received what it has lost, and they bring it again. One that is
/// being dropped has nothing to lose.
Shard::Outcome<Answer> Shard::execute(const Recover& recover) {
  if (is_going(recover.partition)) return RecoverAnswer{};
  Slot& slot = this->slot(recover.partition);
  slot.index.reset();
  const bool is_damaged = std::exchange(slot.damaged, false);
  ++slot.life;
  slot.offers = {};
  changes_.on_partition_reset(recover.partition);
  slot.gained_ms = replaced_.now_ms();
  const causal::VersionVector before = slot.state.seen().base();
  causal::Seen shown;
  RecoverAnswer answer;
  bool rewrite = false;
  const ring::Key first{.bytes = {}, .token = recover.first};
  // A salvage leaves `seen` empty. It has just read and rewritten all rows, so their summaries suffice.
  const bool is_salvaged = !is_damaged && slot.state.seen().empty();
  const auto needs = [&](Token, const RowSummary& row) { return !is_salvaged || !row.single; };
  engine_->scan_summaries(recover.first, recover.last, [&](Token token, BytesView, const RowSummary& row) {
    if (!needs(token, row)) {
      shown.add(*row.only_dot());
      ++answer.kept;
    }
    return Engine::Visit::go_on;
  });
  auto done =
      for_each_row(*engine_, baselines_, first, recover.last, needs, [&](const ring::Key& key, const auto& object) {
        ++(object ? answer.kept : answer.lost);
        if (!object) {
          digests_.keep(key.token, 0);
          return engine_->erase(key);
        }
        for (const causal::Sibling& sibling : object->siblings) {
          shown.add(sibling.dot);
          rewrite |= !object->context.covers(sibling.dot) && !before.covers(sibling.dot);
        }
        return Result<>{};
      });
  // The rows of a salvaged log already carry their contexts, so this transaction stays small.
  if (done && (rewrite || !shown.base().covers(before)))
    done =
        for_each_row(*engine_, baselines_, first, recover.last, {}, [&](const ring::Key& key, auto object) -> Result<> {
          if (!object) return fail(ErrorCode::storage_failed, object.error().message);
          object->context.join(before);
          for (const causal::Sibling& sibling : object->siblings) object->context.advance(sibling.dot);
          slot.unstripped.add(*object);
          return engine_->update(key, encode_row(key.token, *object));
        });
  if (!done) return std::unexpected(std::move(done.error()));
  slot.state = causal::PartitionState(ActorId{}, 0, std::move(shown));
  verification_.invalidate(recover.partition);
  touch(recover.partition);
  return answer;
}

std::vector<Token> Shard::find_suspects(std::span<const Inventory> inventories) const {
  std::vector<Token> tokens;
  for (const Inventory& inventory : inventories)
    engine_->scan_summaries(inventory.after.token, inventory.last.token, [&](Token token, BytesView space, auto& row) {
      const auto dot = row.only_dot();
      const bool is_replaced = dot && inventory.seen.contains(*dot) && !inventory.held.contains(*dot);
      if (!dot || is_replaced || ring::is_register(ring::classify(space))) tokens.push_back(token);
      return Engine::Visit::go_on;
    });
  return tokens;
}

/// Damaged rows are left to the next read or scrub, which recovers the partition.
Result<> Shard::drop_replaced(PartitionId partition, const Inventory& inventory) {
  const auto is_replaced = [&](const causal::Sibling& sibling) {
    return !sibling.tombstone && inventory.seen.contains(sibling.dot) && !inventory.held.contains(sibling.dot);
  };
  const ring::Key& last = inventory.last;
  const auto needs = [suspects = find_suspects({&inventory, 1})](Token token, const RowSummary&) {
    return std::ranges::binary_search(suspects, token);
  };
  return for_each_row(
      *engine_, baselines_, inventory.after, last.token, needs, [&](const ring::Key& key, auto object) -> Result<> {
        const bool is_in_range = last.bytes.empty() || key.token < last.token || key.bytes <= last.bytes;
        const auto goes = [&](const causal::Sibling& sibling) {
          return is_replaced(sibling) || (is_proposal_before(inventory.stale_before, key, sibling) &&
                                          !std::ranges::binary_search(inventory.old_keys, key.token));
        };
        if (!is_in_range || !object || std::erase_if(object->siblings, goes) == 0) return {};
        verification_.invalidate(partition);  // or the row would be defended
        causal::Object rest = causal::fill(*std::move(object), slot(partition).state.seen());
        const auto merged = merge(partition, key, std::move(rest), Incoming::of_many);
        return merged ? Result<>{} : std::unexpected(merged.error());
      });
}

/// Handles a merge that would leave the key without siblings (causal/lost_row.hpp). Returns nothing if the merge is to
/// go ahead.
Result<std::optional<MergeAnswer>> Shard::guard_row(const Place& place, const causal::Object& stored,
                                                    const causal::Object& object, Incoming incoming) {
  const causal::Seen& seen = slot(place.partition).state.seen();
  if (causal::brings_write(object, stored, seen)) return std::nullopt;  // the common case, without a copy
  causal::Object ours = causal::fill(stored, seen);
  const auto show_ours = [&] {
    return Merge{
        .partition = place.partition, .key = place.key, .object = causal::encode_compact(ours), .authoritative = true};
  };
  if (incoming != Incoming::authoritative) {
    const auto check = causal::check_for_lost_row(ours, object);
    if (check == causal::JoinCheck::sound || verification_.stamp(place.partition) != 0) return std::nullopt;
    if (check == causal::JoinCheck::undecided) return MergeAnswer{};
    return MergeAnswer{.to_show = show_ours(), .row_lost = true};
  }
  if (!object.live() || !causal::join_is_empty(ours, object)) return std::nullopt;
  if (causal::has_later_write(ours, object)) return MergeAnswer{.to_show = show_ours()};
  ours.siblings = object.siblings;
  ours.context.join(object.context);
  replaced_.look_at(slot(place.partition).life, place.key, ours);
  MergeAnswer answer{.changed = true};
  answer.row_restored = !replaced_.settle(ours).changed;
  if (!answer.row_restored) answer.to_show = show_ours();
  if (auto kept = strip_and_keep(place, ours); !kept) return std::unexpected(kept.error());
  return answer;
}

Shard::Outcome<Answer> Shard::execute(const MarkVerified& mark) {
  verification_.confirm(mark.partition, mark.stamp);
  return Done{};
}

Shard::Outcome<Answer> Shard::execute(const RefuseReads& refuse) {
  unread_ = {refuse.partitions.begin(), refuse.partitions.end()};
  return Done{};
}

Result<> Shard::may_be_read(PartitionId partition) const {
  if (auto may = may_be_used(partition); !may) return may;
  if (!unread_.contains(partition)) return {};
  return fail(ErrorCode::not_ready, "this replica lacks writes that it once had, and is fetching them from the others");
}

}  // namespace starling::storage
