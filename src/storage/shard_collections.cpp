// The scans of a shard that search collections without returning rows.
#include <algorithm>
#include <utility>

#include "causal/abbreviation.hpp"
#include "causal/codec.hpp"
#include "storage/row_page.hpp"
#include "storage/shard.hpp"

namespace starling::storage {
namespace {

/// A walk cannot tell whether a write after `until` has replaced a wanted one, so an item that is overwritten during
/// every pass would never be delivered. Each pass therefore takes a random one in so many of these items.
constexpr std::uint64_t late_write_shares = 16;

}  // namespace

Shard::Outcome<Answer> Shard::find_changes(const Scan& scan, const causal::Seen& position, ScanAnswer answer) {
  has_had_readers_ = true;
  const ring::ItemRange& range = scan.items->range;
  const ChangeTracker::Partition partition = tracked(scan.partition);
  const causal::Seen& seen = partition.seen;
  const ItemChanges::Wanted wanted{causal::resolve(position, seen), causal::resolve(scan.items->pass.until, seen)};
  const std::size_t limit = scan.rows_max + 1;  // one more shows whether the range ends
  ItemChanges::Found found = changes_.find_items(partition, range, wanted, limit, replaced_.now_ms());
  answer.lacks_deletes =
      !found.has_all_deletes && changes_.may_lack_deletes(partition, ChangeTracker::Reader::watch, wanted.since);
  const auto arrival = changes_.arrival_of(partition, scan.items->pass.unsettled);
  answer.lacks_deletes |= arrival == ChangeTracker::Arrival::skipped;
  answer.holds_unsettled = arrival == ChangeTracker::Arrival::complete;

  if (found.walk && (found.names.size() < limit || found.walk->range.start <= *found.names.rbegin())) {
    ItemChanges::Walk& walk = *found.walk;
    const std::uint64_t share = hash64(causal::encode(scan.items->pass.until)) % late_write_shares;
    std::map<causal::Dot, Bytes> writes;
    RowPage page{.rows_max = limit, .names_only = true, .items = &walk.range};
    page.needs = [&](Token, const RowSummary& row) { return !row.single || !walk.floor.contains(*row.only_dot()); };
    auto reached = page.read(*engine_, &baselines_, [&](const ring::Key& key, causal::Object& object, std::size_t) {
      bool is_wanted = key.token.value % late_write_shares == share && causal::holds_unseen(object, wanted.since);
      for (const causal::Sibling& sibling : object.siblings) {
        if (!walk.floor.contains(sibling.dot)) writes.emplace(sibling.dot, key.key());
        is_wanted |= wanted.contains(sibling.dot);
      }
      if (is_wanted) found.names.emplace(key.key());
      return is_wanted ? RowPage::Verdict::taken : RowPage::Verdict::passed_over;
    });
    if (!reached) return std::unexpected(std::move(reached.error()));
    if (!*reached) return Result<Answer>(std::unexpected(std::move(reached->error())));
    answer.complete_to = **std::move(reached);
    if (!answer.complete_to.bytes.empty()) {
      walk.range.keep_through(answer.complete_to.key());
      found.names.erase(found.names.lower_bound(walk.range.end), found.names.end());
    }
    if (!position.empty()) changes_.record_walk(std::move(walk), writes);  // a first pass finds everything
  }
  for (const Bytes& name : found.names)
    if (answer.rows.size() < scan.rows_max) answer.rows.push_back({item_key(range, name), {}});
  if (found.names.size() > answer.rows.size()) answer.complete_to = answer.rows.back().key;
  return answer;
}

Shard::Outcome<Answer> Shard::find_collections(const Scan& scan) {
  if (!unread_.empty()) return Result<Answer>(std::unexpected(may_be_read(*unread_.begin()).error()));
  ScanAnswer answer{.rows = {}, .complete_to = scan.after};
  RowFilter only_keys{.names_only = true, .rows_expected = 1};
  only_keys.needs = [](Token, const RowSummary&) { return false; };
  do {
    ring::ItemRange rest{scan.prefix};
    if (const auto last = ring::split_item(answer.complete_to.bytes))
      rest.start = key_bounds({Bytes(last->prefix)}).end.erase(0, scan.prefix.size());
    answer.complete_to = {};
    const auto scanned = engine_->scan_items(rest, only_keys, [&](Token token, BytesView key, BytesView) {
      answer.complete_to = {Bytes(key), token};
      answer.rows.push_back({answer.complete_to, {}});
      return Engine::Visit::stop;
    });
    if (!scanned) return std::unexpected(scanned.error());
  } while (!answer.complete_to.bytes.empty() && answer.rows.size() < scan.rows_max);
  return answer;
}

}  // namespace starling::storage
