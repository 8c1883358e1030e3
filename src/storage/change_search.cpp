#include "storage/change_search.hpp"

#include <algorithm>
#include <utility>

#include "causal/codec.hpp"
#include "storage/row.hpp"

namespace starling::storage {
namespace {

using enum ChangeTracker::Reader;
constexpr std::size_t changed_rows_max = 4096;
constexpr std::size_t walked_summaries_max = 250'000;
/// Stands for the rows of other kinds, which an engine passes without telling.
constexpr std::size_t summaries_per_walk = walked_summaries_max / 16;
/// A row that a link has brought is left out for so long. By then the other site's `since` has its dot.
constexpr std::uint64_t echo_ms = 10'000;
/// A set with more gaps is sent only if the reader needs it.
constexpr std::size_t repeated_gaps_max = 128;

template <class Page>
Result<Result<Page>> page_up_to(Result<Result<ring::Key>> complete_to, Page page) {
  if (!complete_to) return std::unexpected(std::move(complete_to.error()));
  if (!*complete_to) return Result<Page>(std::unexpected(std::move(complete_to->error())));
  page.complete_to = **std::move(complete_to);
  return page;
}

bool remains(const ring::Key& key, const RemainingKeys& keys) { return keys.after.bytes.empty() || keys.after < key; }

/// Leaves the lowest `count` different keys, in order. Returns the last of them if there were more.
ring::Key keep_lowest(std::vector<const ring::Key*>& keys, std::size_t count) {
  const auto key_at = [](const ring::Key* key) -> const ring::Key& { return *key; };
  std::ranges::sort(keys, {}, key_at);
  keys.erase(std::ranges::unique(keys, {}, key_at).begin(), keys.end());
  if (keys.size() <= count) return {};
  keys.resize(count);
  return *keys.back();
}

causal::Seen seen_to_send(const ChangeSearch::Partition& partition, bool walks) {
  causal::Seen sent(partition.seen.base());
  for (const auto& [actor, dots] : partition.seen.with_gaps())
    if (dots.gaps().count <= repeated_gaps_max ||
        (partition.keys.after.bytes.empty() && (walks || !partition.since.dots_of(actor).covers(dots))))
      sent.join(actor, dots);
  return sent;
}

causal::Seen imported_dots(const ChangeSearch::Partition& partition) {
  causal::Seen imported;
  for (const ActorId actor : partition.seen.actors_above(partition.since.base()))
    if (partition.reaped.is_imported(actor)) imported.join(actor, partition.seen.dots_of(actor));
  return imported;
}

/// Extrapolates from a page's share of the tokens. A collection crowds into few of them, so the unread dots set a
/// limit.
std::uint64_t rows_after(const ChangeSearch::Partition& partition, const ring::Key& complete_to,
                         std::size_t page_rows) {
  if (complete_to.bytes.empty()) return 0;
  const RemainingKeys& keys = partition.keys;
  const Token start = keys.after.bytes.empty() ? keys.first : keys.after.token;
  const double passed = static_cast<double>(complete_to.token.value - start.value) + 1;
  const double pages = static_cast<double>(keys.last.value - complete_to.token.value) / passed;
  std::uint64_t unread = 0;
  for (const ActorId actor : partition.seen.actors_above(partition.since.base()))
    unread += partition.seen.max(actor) - partition.since.base()[actor];
  return static_cast<std::uint64_t>(std::min(pages * static_cast<double>(page_rows), static_cast<double>(unread)));
}

/// Completes a page that has its rows, which take `bytes`. `known`: the dots that the reader has or is about to have.
Result<Result<ChangedRows>> finish_page(const ChangeSearch::Partition& partition, const causal::Seen& known,
                                        std::size_t bytes, Result<Result<ring::Key>> complete_to, ChangedRows page) {
  page.seen = seen_to_send(partition, page.held.has_value());
  if (partition.keys.after.bytes.empty()) page.relayed = imported_dots(partition).without(known);
  if (const std::size_t rows = page.rows.size(); complete_to && *complete_to && rows > 0)
    page.bytes_left = rows_after(partition, **complete_to, rows) * (bytes / rows);
  return page_up_to(std::move(complete_to), std::move(page));
}

bool selects(const FindChanged& command, const ring::Key& key) {
  return std::binary_search(command.buckets.begin(), command.buckets.end(), key.bucket()) == command.only_listed;
}

}  // namespace

RowPage plain_rows_of(const RemainingKeys& keys, std::size_t rows_max) {
  return {.first = keys.first,
          .last = keys.last,
          .after = keys.after,
          .rows_max = rows_max,
          .skips = [](ring::KeyKind kind) { return !ring::holds_plain_values(kind); }};
}

bool ChangeSearch::has_walked_enough() const {
  return summaries_walked_ >= walked_summaries_max || rows_walked_ >= RowPage::visits_max;
}

Result<Result<ChangedRows>> ChangeSearch::read(const ReadChanges& command, const Partition& partition, bool resync) {
  const causal::VersionVector reaped = partition.reaped.of_links();
  ChangedRows page{.partition = partition.keys.partition};
  std::vector<const ring::Key*> keys;
  bool relays_rows = false;
  const auto note = [&](causal::Dot dot, const ChangeCache::Write& write) {
    if (!remains(write.key, partition.keys)) return;
    if (write.origin && now_ms_ < write.at_ms + echo_ms &&
        std::ranges::count(command.assumed_sites, write.origin) > 0) {
      page.assumed.add(dot);
      return;
    }
    keys.push_back(&write.key);
    resync |= write.deletes && reaped.covers(dot);
    relays_rows |= static_cast<bool>(write.origin);
  };
  const bool is_cached = tracker_.changes().visit({page.partition, ChangeCache::Rows::plain}, partition.seen,
                                                  partition.since, std::cref(note));
  if (resync || !is_cached) return walk(partition, command.bytes_max, resync);

  // A relayed write can take the place of a tombstone that is reaped here, and that the sink's readers lack.
  if (relays_rows) page.reaped = reaped;
  causal::Seen known = partition.since;
  known.join(page.assumed);
  const std::size_t bytes_before = bytes_;
  bool lacks_row = false;
  auto complete_to = read_keys(std::move(keys), known, command.bytes_max, page, lacks_row);
  if (!lacks_row) return finish_page(partition, known, bytes_ - bytes_before, std::move(complete_to), std::move(page));
  bytes_ = bytes_before;
  return walk(partition, command.bytes_max, /*resync=*/false);
}

Result<Result<ring::Key>> ChangeSearch::read_keys(std::vector<const ring::Key*> keys, const causal::Seen& known,
                                                  std::size_t bytes_max, ChangedRows& page, bool& lacks_row) {
  constexpr std::size_t fetched_together = 64;
  ring::Key complete_to = keep_lowest(keys, changed_rows_max);
  Bytes buffer;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const auto row = engine_.view(*keys[i], buffer);
    if (is_deferred(row)) {
      std::vector<Token> next;
      for (std::size_t j = i + 1; j < std::min(keys.size(), i + fetched_together); ++j) next.push_back(keys[j]->token);
      (void)engine_.prefetch(next);
    }
    if (!row) return std::unexpected(row.error());
    lacks_row = !*row;
    if (lacks_row) break;
    const auto verdict = take_row(*keys[i], **row, known, bytes_max, page);
    if (!verdict) return Result<ring::Key>(std::unexpected(verdict.error()));
    if (*verdict == RowPage::Verdict::no_room) return page.rows.back().key;
  }
  return complete_to;
}

Result<Result<ChangedRows>> ChangeSearch::walk(const Partition& partition, std::size_t bytes_max, bool resync) {
  // An old write can take the place of a reaped tombstone too.
  ChangedRows page{.partition = partition.keys.partition, .reaped = partition.reaped.of_links()};
  page.resync = resync || tracker_.may_lack_deletes({page.partition, partition.seen}, link, partition.since);
  causal::Seen& held = page.held.emplace();
  RowPage rows = plain_rows_of(partition.keys, changed_rows_max);
  rows.needs = [&](Token, const RowSummary& row) {
    ++summaries_walked_;
    const auto dot = row.only_dot();
    if (!dot || !partition.since.contains(*dot)) return true;
    held.add(*dot);
    return false;
  };
  const std::size_t bytes_before = bytes_;
  auto complete_to = rows.read_rows(engine_, [&](const ring::Key& key, BytesView row) -> Result<RowPage::Verdict> {
    ++rows_walked_;
    const auto object = decode_row(key.token, row, &baselines_);
    if (!object) return std::unexpected(object.error());
    for (const causal::Sibling& sibling : object->siblings) held.add(sibling.dot);
    return take_row(key, row, partition.since, bytes_max, page);
  });
  return finish_page(partition, partition.since, bytes_ - bytes_before, std::move(complete_to), std::move(page));
}

Result<RowPage::Verdict> ChangeSearch::take_row(const ring::Key& key, BytesView row, const causal::Seen& known,
                                                std::size_t bytes_max, ChangedRows& page) {
  const auto object = open_row(key.token, row);
  if (!object) return std::unexpected(object.error());
  const auto is_new = causal::holds_unseen(*object, known);
  if (!is_new) return std::unexpected(is_new.error());
  if (!*is_new) return RowPage::Verdict::passed_over;
  Bytes plain(*object);
  if (causal::names_baseline(plain)) {  // which another site lacks
    const auto decoded = decode_row(key.token, row, &baselines_);
    if (!decoded) return std::unexpected(decoded.error());
    plain = causal::encode(*decoded);
  }
  bytes_ += key.bytes.size() + plain.size();
  if (bytes_ > bytes_max && !page.rows.empty()) return RowPage::Verdict::no_room;
  page.rows.push_back({key, std::move(plain)});
  return RowPage::Verdict::taken;
}

Result<Result<ChangedKeys>> ChangeSearch::find(const FindChanged& command, const Partition& partition,
                                               std::size_t names_max) {
  ChangedKeys found;
  if (names_max == 0) return found;
  std::vector<const ring::Key*> keys;
  const auto note = [&](causal::Dot, const ChangeCache::Write& write) {
    if (remains(write.key, partition.keys) && selects(command, write.key)) keys.push_back(&write.key);
  };
  const auto visit = [&](ChangeCache::Rows kind) {
    return tracker_.changes().visit({partition.keys.partition, kind}, partition.seen, partition.since, std::cref(note));
  };
  if (visit(ChangeCache::Rows::registers) && (command.registers_only || visit(ChangeCache::Rows::plain))) {
    found.complete_to = keep_lowest(keys, names_max);
    for (const ring::Key* key : keys) found.keys.push_back(*key);
    return found;
  }

  const ChangeTracker::Partition tracked{partition.keys.partition, partition.seen};
  found.lacks_deletes =
      command.only_listed && command.buckets.size() == 1 && !command.registers_only
          ? tracker_.may_lack_deletes(tracked, command.buckets.front(), partition.since)
          : tracker_.may_lack_deletes(tracked, command.registers_only ? register_feed : feed, partition.since);
  RowPage rows = plain_rows_of(partition.keys, names_max);
  rows.names_only = true;
  if (command.registers_only)
    rows.skips = [](ring::KeyKind kind) { return !ring::is_register(kind); };
  else
    rows.skips = [](ring::KeyKind kind) { return !ring::is_register(kind) && !ring::holds_plain_values(kind); };
  rows.needs = [&](Token, const RowSummary& row) {
    ++summaries_walked_;
    return !row.single || !partition.since.contains(*row.only_dot());
  };
  summaries_walked_ += summaries_per_walk;
  auto complete_to =
      rows.read(engine_, &baselines_, [&](const ring::Key& key, const causal::Object& object, std::size_t) {
        ++rows_walked_;
        if (!selects(command, key) || !causal::holds_unseen(object, partition.since))
          return RowPage::Verdict::passed_over;
        found.keys.push_back(key);
        return RowPage::Verdict::taken;
      });
  return page_up_to(std::move(complete_to), std::move(found));
}

Result<Result<ListHeldAnswer>> ChangeSearch::list_held(const RemainingKeys& keys) {
  ListHeldAnswer answer;
  RowPage rows = plain_rows_of(keys, changed_rows_max);
  rows.names_only = true;
  rows.needs = [&](Token, const RowSummary& row) {
    if (row.single) answer.held.add(*row.only_dot());
    return !row.single;
  };
  auto complete_to = rows.read(engine_, &baselines_, [&](const ring::Key&, const causal::Object& object, std::size_t) {
    for (const causal::Sibling& sibling : object.siblings) answer.held.add(sibling.dot);
    return RowPage::Verdict::passed_over;
  });
  return page_up_to(std::move(complete_to), std::move(answer));
}

}  // namespace starling::storage
