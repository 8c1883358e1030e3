#include <algorithm>
#include <ranges>
#include <utility>

#include "causal/abbreviation.hpp"
#include "causal/codec.hpp"
#include "causal/compressed.hpp"
#include "format/register_head.hpp"
#include "storage/bucket_index.hpp"
#include "storage/known_rows.hpp"
#include "storage/old_proposal.hpp"
#include "storage/row.hpp"
#include "storage/row_page.hpp"
#include "storage/shard.hpp"
#include "storage/simple_item.hpp"

/// The commands of a shard that read a range of its rows, a page at a time.
namespace starling::storage {

namespace {

using Verdict = RowPage::Verdict;

/// Bounds the size of the `seen` in a page, and so of a watch's position.
constexpr std::size_t reported_gaps_max = 128;

/// The answer, once it is known how far it speaks.
template <class Pages>
Result<Result<Answer>> ending(Result<Result<ring::Key>> complete_to, Pages answer) {
  if (!complete_to) return std::unexpected(std::move(complete_to.error()));
  if (!*complete_to) return Result<Answer>(std::unexpected(std::move(complete_to->error())));
  answer.complete_to = **std::move(complete_to);
  return answer;
}

/// Returns how much larger a row is with its original values.
std::size_t saved_by_compression(const ring::Key& key, const causal::Object& object) {
  std::size_t bytes = 0;
  for (const causal::Sibling& sibling : object.siblings) {
    BytesView compressed = causal::is_compressed(sibling) ? BytesView(sibling.value) : BytesView();
    if (ByteReader in(sibling.value); ring::is_register(key.kind) && format::read_register_head(in).compressed)
      compressed = in.sized_bytes();
    bytes += std::max(original_size(compressed), compressed.size()) - compressed.size();
  }
  return bytes;
}

/// Collects the rows of a Scan. A returned key says how far it has looked, as in RowPage::read().
struct ScanReader {
  Engine& engine;
  const causal::Baselines* baselines;
  const format::ScanRanges& ranges;
  const causal::Seen& seen;
  KnownRows& known;
  std::vector<ScannedRow>& rows;
  std::span<const Bytes> names{};  ///< ItemScan::names
  format::ItemPage* packed{};      ///< if set, takes the rows before the first that is not simple

  /// Appends the page's rows that are in the ranges and not known.
  Result<Result<ring::Key>> read(RowPage page) const {
    std::size_t taken = 0;
    std::size_t bytes = 0;
    bool full = false;
    const auto admit = [&](std::size_t row_bytes) {
      bytes += row_bytes;
      full = taken > 0 && (bytes > page.bytes_max || taken == page.rows_max);
      if (!full) ++taken;
      return !full;
    };
    const RowPage::Visitor take = [&](const ring::Key& key, causal::Object& object, std::size_t row_bytes) {
      if (!known.empty() && known.confirm(share_of(key.token, object))) return Verdict::passed_over;
      // Counts the original values, or the coordinator would discard most of the page.
      if (!admit(row_bytes + saved_by_compression(key, object))) return Verdict::no_room;
      if (rows.empty() && page.items != nullptr) rows.reserve(page.rows_max);
      rows.push_back({.key = key, .object = causal::fill(std::move(object), seen)});
      return Verdict::taken;
    };
    if (!names.empty()) return read_named(page, take);
    if (packed != nullptr) return read_packed(page, admit, take);
    if (ranges.empty()) return page.read(engine, baselines, take);
    const format::ScanRange whole{page.first, page.last};
    for (const format::ScanRange& range : ranges) {
      page.first = std::max(range.first, whole.first);
      page.last = std::min(range.last, whole.last);
      if (page.last < std::max(page.first, page.after.token)) continue;
      if (page.after.token < page.first) page.after = {};
      auto complete_to = page.read(engine, baselines, take);
      if (is_deferred(complete_to)) read_ahead(page, std::min(ranges.back().last, whole.last));
      if (!complete_to || !*complete_to) return complete_to;
      if (full) return rows.back().key;  // which may be of an earlier range
      if (!(*complete_to)->bytes.empty()) return complete_to;
    }
    return ring::Key{};
  }

  Result<Result<ring::Key>> read_packed(const RowPage& page, const auto& admit, const RowPage::Visitor& take) const {
    const std::size_t expected = std::min<std::size_t>(page.rows_max, 32);
    return page.read_rows(engine, [&](const ring::Key& key, BytesView row) -> Result<Verdict> {
      if (const auto item = rows.empty() ? as_simple_item(*page.items, key, row, seen.base()) : std::nullopt) {
        if (!admit(row.size())) return Verdict::no_room;
        if (packed->size() == 0) packed->reserve(expected, expected * (item->sort_key.size() + row.size()));
        packed->push_back(*item);
        return Verdict::taken;
      }
      auto object = decode_row(key.token, row, baselines);
      if (!object) return std::unexpected(std::move(object.error()));
      return take(key, *object, row.size());
    });
  }

  /// Reads the named items of the page's range. The page ends early rather than wait for the disk twice.
  Result<Result<ring::Key>> read_named(RowPage page, const RowPage::Visitor& take) const {
    constexpr std::size_t fetched_at_once = 32;
    const ring::ItemRange& range = *page.items;
    ring::ItemRange one{range.collection};
    page.items = &one;
    for (std::size_t i = 0; i < names.size() && range.contains(names[i]); ++i) {
      one.start = names[i];
      one.end = names[i] + '\0';
      bool has_space = true;
      auto read =
          page.read(engine, baselines, [&](const ring::Key& key, causal::Object& object, std::size_t row_bytes) {
            const Verdict verdict = take(key, object, row_bytes);
            has_space = verdict != Verdict::no_room;
            return verdict;
          });
      if (!has_space || (is_deferred(read) && i >= fetched_at_once)) return item_key(range, names[i - 1]);
      if (is_deferred(read)) {
        std::vector<Token> next;
        for (const Bytes& name : names.subspan(i + 1) | std::views::take(fetched_at_once))
          next.push_back(item_key(range, name).token);
        (void)engine.prefetch(next);
      }
      if (!read || !*read) return read;
    }
    return ring::Key{};
  }

  /// Has the engine fetch the rows of the ranges up to `last` too. Otherwise the scan would be deferred once for each.
  void read_ahead(const RowPage& page, Token last) const {
    if (last == page.last) return;
    RowPage rest = page;
    rest.last = last;
    rest.needs = [&](Token token, const RowSummary& row) {
      return format::contains(ranges, token) && (!page.needs || page.needs(token, row));
    };
    (void)rest.read_rows(engine, [](const ring::Key&, BytesView) { return Verdict::passed_over; });
  }

  /// Merges the outlines of the chunks into a page that was read without them up to `end`.
  Result<Result<ring::Key>> add_chunks(RowPage page, ring::Key end) const {
    const Bytes chunks = ring::join_names(ring::reserved_bucket, ring::chunk_prefix);
    page.prefix = chunks;
    page.names_only = true;
    page.skips = nullptr;
    if (!end.bytes.empty()) page.last = end.token;
    const auto others = std::ssize(rows);
    auto chunks_end = read(page);
    if (!chunks_end || !*chunks_end) return chunks_end;
    if (!(*chunks_end)->bytes.empty() && (end.bytes.empty() || **chunks_end < end)) end = **chunks_end;
    std::ranges::inplace_merge(rows, rows.begin() + others, {}, &ScannedRow::key);
    if (!end.bytes.empty()) std::erase_if(rows, [&](const ScannedRow& row) { return end < row.key; });
    if (rows.size() <= page.rows_max) return end;
    rows.resize(page.rows_max);
    return rows.back().key;
  }
};

}  // namespace

Shard::Outcome<Answer> Shard::execute(const Scan& scan) {
  if (scan.collections) return find_collections(scan);
  if (auto may = may_be_read(scan.partition); !may) return Result<Answer>(std::unexpected(std::move(may.error())));
  if (scan.rows_max == 0) return Result<Answer>(fail(ErrorCode::invalid, "a scan returns at least one row"));
  const causal::Seen& seen = slot(scan.partition).state.seen();
  ScanAnswer answer{.absent = causal::fill({}, seen), .verified = verification_.stamp(scan.partition) == 0};
  if (scan.summary) {
    answer.summary = summarize(scan.partition);
    const causal::PartitionState& state = slot(scan.partition).state;
    if (state.actor()) answer.issued = {*state.actor(), state.counter()};
    return answer;
  }
  if (scan.items && scan.items->reports_seen()) {
    answer.seen = causal::abbreviate(seen, reported_gaps_max);
    answer.seen.join(scan.items->pass.known.intersection(seen));
  }
  if (scan.items && scan.items->changed_since) return find_changes(scan, *scan.items->changed_since, std::move(answer));
  KnownRows known(scan.known);
  RowPage page{.first = scan.first,
               .last = scan.last,
               .after = scan.after,
               .prefix = scan.prefix,
               .rows_max = scan.rows_max,
               .names_only = scan.names_only,
               .bytes_max = scan.bytes_max};
  if (!known.empty()) page.needs = [&](Token token, const RowSummary& row) { return !known.confirm(row.share(token)); };
  const bool outlines_chunks = !scan.ranges.empty() && scan.prefix.empty() && !scan.clients_only;
  if (scan.clients_only) page.skips = [](ring::KeyKind kind) { return kind != ring::KeyKind::client; };
  if (outlines_chunks) page.skips = [](ring::KeyKind kind) { return kind == ring::KeyKind::chunk; };
  if (!scan.items && scan.prefix == ring::join_names(ring::reserved_bucket, ring::atomic_prefix)) {
    page.prefix = {};  // the index knows a key's kind, whereas a prefix of several key spaces needs its name
    page.skips = [](ring::KeyKind kind) { return !ring::is_register(kind); };
  }
  if (!scan.items && scan.prefix == ring::join_names(ring::reserved_bucket, ring::item_prefix)) {
    const auto buckets = engine_->buckets();
    const auto holds_items = [&](const BucketIndex::Space& space) {
      return ring::is_item(ring::classify(space.prefix));
    };
    if (buckets && std::ranges::none_of((*buckets)->spaces(), holds_items)) return answer;
    page.prefix = {};
    page.skips = [](ring::KeyKind kind) { return !ring::is_item(kind); };
  }
  ScanReader reader{*engine_, &baselines_, scan.ranges, seen, known, answer.rows};
  format::ItemPage packed;
  if (scan.items) {
    page.items = &scan.items->range;
    reader.names = scan.items->names;
    if (scan.items->packs && known.empty() && !scan.names_only) reader.packed = &packed;
  }
  auto complete_to = reader.read(page);
  if (outlines_chunks && complete_to && *complete_to) complete_to = reader.add_chunks(page, **complete_to);
  if (packed.size() != 0) {
    answer.packed = Boxed(std::move(packed));
    if (!answer.rows.empty()) unpack(answer, scan.items->range);
  }
  answer.confirmed = known.confirmed();
  return ending(std::move(complete_to), std::move(answer));
}

Bytes Shard::summarize(PartitionId partition) {
  const Slot& slot = this->slot(partition);
  if (!slot.index || !slot.index->complete() || slot.damaged) return {};
  const MerkleTree& tree = slot.index->tree();
  return format::encode_summary(
      {{tree.partition().first, tree.partition().last}, tree.fold(tree.bits()), slot.recent.list()});
}

Shard::Outcome<Answer> Shard::execute(const ScanUnseen& scan) {
  if (auto may = scan.whole ? may_be_read(scan.partition) : may_be_used(scan.partition); !may)
    return Result<Answer>(std::unexpected(std::move(may.error())));
  if (scan.rows_max == 0) return Result<Answer>(fail(ErrorCode::invalid, "a scan returns at least one row"));
  const causal::Seen& ours = slot(scan.partition).state.seen();
  const causal::Seen theirs = causal::resolve(scan.seen, ours);
  // The receiver adopts the dots of the first page. Later ones only fill their rows.
  const bool needs_all = scan.after.bytes.empty() || scan.lists_held;
  ScanUnseenAnswer answer{.seen = needs_all ? ours : causal::abbreviate(ours, reported_gaps_max)};
  answer.reaped = Boxed(changes_.reaped(scan.partition));
  std::size_t bytes = 0;
  RowPage page{.first = scan.first, .last = scan.last, .after = scan.after, .rows_max = scan.rows_max};
  if (!scan.lists_held)
    page.needs = [&](Token, const RowSummary& row) { return !row.single || !theirs.contains(*row.only_dot()); };
  auto complete_to = page.read_rows(*engine_, [&](const ring::Key& key, BytesView row) -> Result<Verdict> {
    const auto object = open_row(key.token, row);
    if (!object) return std::unexpected(object.error());
    if (scan.lists_held) {
      const auto decoded = causal::decode_stored_object(*object, &baselines_);
      if (!decoded) return std::unexpected(decoded.error());
      for (const causal::Sibling& sibling : decoded->siblings) answer.held.add(sibling.dot);
      const auto is_old = [&](const causal::Sibling& one) { return is_proposal_before(scan.stale_before, key, one); };
      if (std::ranges::any_of(decoded->siblings, is_old)) answer.old_keys.push_back(key.token);
    }
    const auto lacks = causal::holds_unseen(*object, theirs);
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
                     .damage = RowPage::Damage::passed_over,
                     .names_only = true};
  auto complete_to = page.read(*engine_, &baselines_, [&](const ring::Key& key, causal::Object& object, std::size_t) {
    if (!object.live()) return Verdict::passed_over;
    answer.rows.push_back({key, causal::digest(object)});
    return Verdict::taken;
  });
  return ending(std::move(complete_to), std::move(answer));
}

}  // namespace starling::storage
