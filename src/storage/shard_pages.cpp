#include <algorithm>
#include <utility>

#include "causal/codec.hpp"
#include "storage/old_proposal.hpp"
#include "storage/row.hpp"
#include "storage/row_page.hpp"
#include "storage/shard.hpp"

/// The commands of a shard that read a range of its rows, a page at a time.
namespace starling::storage {

namespace {

using Verdict = RowPage::Verdict;

/// The answer, once it is known how far it speaks.
template <class Pages>
Result<Result<Answer>> ending(Result<Result<ring::Key>> complete_to, Pages answer) {
  if (!complete_to) return std::unexpected(std::move(complete_to.error()));
  if (!*complete_to) return Result<Answer>(std::unexpected(std::move(complete_to->error())));
  answer.complete_to = **std::move(complete_to);
  return answer;
}

}  // namespace

Shard::Outcome<Answer> Shard::execute(const Scan& scan) {
  if (auto may = may_be_read(scan.partition); !may) return Result<Answer>(std::unexpected(std::move(may.error())));
  if (scan.rows_max == 0) return Result<Answer>(fail(ErrorCode::invalid, "a scan returns at least one row"));
  const causal::Seen& seen = slot(scan.partition).state.seen();
  ScanAnswer answer{.absent = causal::fill({}, seen), .verified = verification_.stamp(scan.partition) == 0};
  if (scan.summary) {
    answer.summary = summarize(scan.partition);
    return answer;
  }
  std::size_t bytes = 0;
  bool full = false;
  const RowPage::Visitor take = [&](const ring::Key& key, causal::Object& object, std::size_t row_bytes) {
    bytes += row_bytes;
    full = !answer.rows.empty() && (bytes > scan.bytes_max || answer.rows.size() == scan.rows_max);
    if (full) return Verdict::no_room;
    answer.rows.push_back({.key = key, .object = causal::fill(std::move(object), seen)});
    return Verdict::taken;
  };
  RowPage page{.first = scan.first,
               .last = scan.last,
               .after = scan.after,
               .prefix = scan.prefix,
               .rows_max = scan.rows_max,
               .names_only = scan.names_only,
               .bytes_max = scan.bytes_max};
  Result<Result<ring::Key>> complete_to;
  if (scan.ranges.empty()) complete_to = page.read(*engine_, take);
  for (const ring::ScanRange& range : scan.ranges) {
    page.first = std::max(range.first, scan.first);
    page.last = std::min(range.last, scan.last);
    if (page.last < std::max(page.first, page.after.token)) continue;
    if (page.after.token < page.first) page.after = {};
    complete_to = page.read(*engine_, take);
    if (!complete_to || !*complete_to) break;
    if (full) *complete_to = answer.rows.back().key;  // which may be of an earlier range
    if (!(*complete_to)->bytes.empty()) break;
  }
  return ending(std::move(complete_to), std::move(answer));
}

Bytes Shard::summarize(PartitionId partition) {
  const Slot& slot = this->slot(partition);
  if (!slot.index || !slot.index->complete() || slot.damaged) return {};
  const MerkleTree& tree = slot.index->tree();
  return ring::encode_summary(
      {{tree.partition().first, tree.partition().last}, tree.fold(tree.bits()), slot.recent.list()});
}

Shard::Outcome<Answer> Shard::execute(const ScanUnseen& scan) {
  if (auto may = scan.whole ? may_be_read(scan.partition) : may_be_used(scan.partition); !may)
    return Result<Answer>(std::unexpected(std::move(may.error())));
  if (scan.rows_max == 0) return Result<Answer>(fail(ErrorCode::invalid, "a scan returns at least one row"));
  ScanUnseenAnswer answer{.seen = slot(scan.partition).state.seen(), .rows = {}, .complete_to = {}};
  std::size_t bytes = 0;
  const RowPage page{.first = scan.first, .last = scan.last, .after = scan.after, .rows_max = scan.rows_max};
  auto complete_to = page.read_rows(*engine_, [&](const ring::Key& key, BytesView row) -> Result<Verdict> {
    const auto object = open_row(key.token, key.bytes, row);
    if (!object) return std::unexpected(object.error());
    if (scan.lists_held) {
      const auto decoded = causal::decode_stored_object(*object);
      if (!decoded) return std::unexpected(decoded.error());
      for (const causal::Sibling& sibling : decoded->siblings) answer.held.add(sibling.dot);
      const auto is_old = [&](const causal::Sibling& one) { return is_proposal_before(scan.stale_before, key, one); };
      if (std::ranges::any_of(decoded->siblings, is_old)) answer.old_keys.push_back(key.token);
    }
    const auto lacks = causal::holds_unseen(*object, scan.seen);
    if (!lacks) return std::unexpected(lacks.error());
    if (!*lacks) return Verdict::passed_over;
    bytes += object->size();
    if (bytes > scan.bytes_max && !answer.rows.empty()) return Verdict::no_room;
    answer.rows.push_back({key, Bytes(*object)});
    return Verdict::taken;
  });
  return ending(std::move(complete_to), std::move(answer));
}

Shard::Outcome<Answer> Shard::execute(const ListDigests& list) {
  if (auto may = may_be_used(list.partition); !may) return Result<Answer>(std::unexpected(std::move(may.error())));
  if (list.rows_max == 0) return Result<Answer>(fail(ErrorCode::invalid, "a list has at least one row"));
  ListDigestsAnswer answer;
  const RowPage page{.first = list.first,
                     .last = list.last,
                     .after = list.after,
                     .rows_max = list.rows_max,
                     .damage = RowPage::Damage::passed_over};
  auto complete_to = page.read(*engine_, [&](const ring::Key& key, causal::Object& object, std::size_t) {
    if (!object.live()) return Verdict::passed_over;
    answer.rows.push_back({key, causal::digest(object)});
    return Verdict::taken;
  });
  return ending(std::move(complete_to), std::move(answer));
}

}  // namespace starling::storage
