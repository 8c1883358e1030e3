#include "sim/check/query_rules.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "sim/check/deadlines.hpp"
#include "sim/check/read_rules.hpp"
#include "sim/check/replacement.hpp"
#include "sim/check/writes_in_doubt.hpp"

namespace starling::sim {
namespace {

constexpr Duration wakes_within = 1s;

using KeyHistories = std::map<std::size_t, KeyHistory>;

class QueryCheck {
 public:
  QueryCheck(History& history, const Query& query, const std::set<std::size_t>& used_keys, Verdict& verdict)
      : history_(history), query_(query), verdict_(verdict) {
    for (const auto& [name, key] : query.keys)
      if (query.covers(name) && used_keys.contains(key)) range_.emplace(name, key);
  }

  /// Checks the form of each page, and records its reads.
  void read_pages() {
    const Item* previous = nullptr;
    // A cursor is opaque, so any page since that of the previous item may have passed over a gap.
    const Page* gap_since = &query_.pages.front();
    for (const Page& page : query_.pages) {
      verdict_.coverage.judge(rule());
      if (query_.limit != 0 && page.items.size() > query_.limit) report(page, "exceeds its limit");
      if (is(Ranged::remove) && std::cmp_not_equal(page.count, std::ranges::count(page.items, false, &Item::deleted)))
        report(page, "miscounts its deletes");
      if (is(Ranged::watch) && page.cursor.empty() && !page.restarts) report(page, "has no position");
      if (is(Ranged::watch)) previous = nullptr;
      for (const Item& item : page.items) {
        if (previous && !query_.precedes(previous->name, item.name))
          return report(page, "has an item twice or out of order");
        if (!range_.contains(item.name)) return report(page, "has an item that nobody wrote in its range");
        read_gap(previous, &item, *gap_since, page);
        read_item(item, page);
        previous = &item;
        gap_since = &page;
      }
    }
    if (query_.finished()) read_gap(previous, nullptr, *gap_since, query_.pages.back());
    if (!is(Ranged::watch) && query_.pages.size() > query_.keys.size() + 1)
      report(query_.pages.back(), "has more pages than its collection has rows");
  }

  /// Judges the results that are not reads of values.
  void judge(const KeyHistories& keys) {
    for (const auto& [number, page] : named_) {
      const Op read = read_of(number, *page, *page);
      demand(number, *page, "names an item that has no value",
             [&](Exemptions allowed) { return may_exist(keys.at(read.key), read, allowed); });
    }
    if (is(Ranged::count) && query_.finished()) judge_count(keys);
    if (!is(Ranged::watch)) return;
    if (query_.final_items) judge_copy(keys);
    for (const auto& [name, number] : range_) {
      judge_waking(keys.at(number));
      judge_delivery(name, keys.at(number));
    }
  }

 private:
  using Item = Query::Item;
  using Page = Query::Page;
  using Ranged = Op::Ranged;

  bool is(Ranged kind) const { return query_.kind == kind; }
  const char* rule() const { return is(Ranged::watch) ? "watches" : "queries"; }
  const Op& request(const Page& page) const { return history_.ops[page.request]; }

  /// Returns a read that found nothing, at some time during these pages.
  Op read_of(std::size_t key, const Page& first, const Page& last) const {
    Op read = request(last);
    read.key = key;
    read.ranged = Ranged::none;
    read.scanned = true;
    read.began = read.attempts.front().began = request(first).began;
    return read;
  }

  /// Records the items between two others as absent. Null stands for an end of the range.
  void read_gap(const Item* after, const Item* before, const Page& first, const Page& last) {
    if (is(Ranged::watch) || is(Ranged::count)) return;
    for (const auto& [name, key] : range_)
      if ((!after || query_.precedes(after->name, name)) && (!before || query_.precedes(name, before->name)))
        history_.ops.push_back(read_of(key, first, last));
  }

  void read_item(const Item& item, const Page& page) {
    if (is(Ranged::remove)) return;  // its delete is in the history
    if (item.deleted && !is(Ranged::watch)) report(page, "has a deleted item");
    if (item.values.empty() != (item.deleted || query_.names_only)) report(page, "has values wrongly, or lacks them");
    if (item.context.empty() && !item.deleted) report(page, "has an item without a context");
    const std::size_t key = range_.at(item.name);
    if (query_.names_only && !item.deleted) return named_.push_back({key, &page});
    Op read = read_of(key, page, page);
    for (const Bytes& value : item.values) history_.record_value(read, value);
    history_.ops.push_back(std::move(read));
  }

  void judge_count(const KeyHistories& keys) {
    std::uint64_t count = 0;
    for (const Page& page : query_.pages) count += page.count;
    const Page& last = query_.pages.back();
    demand(request(last).key, last, fmt::format("ends a wrong count of {}", count), [&](Exemptions allowed) {
      std::uint64_t certain = 0, possible = 0;
      for (const auto& [name, key] : range_) {
        const Op read = read_of(key, query_.pages.front(), last);
        certain += !find_missing(keys.at(key), read, allowed).empty();
        possible += may_exist(keys.at(key), read, allowed);
      }
      return certain <= count && count <= possible;
    });
  }

  void judge_waking(const KeyHistory& key) {
    for (const Page& page : query_.pages) {
      const Op& watch = request(page);
      const Instant due = watch.ended - wakes_within;
      for (const OpId id : key.writes()) {
        const Op& put = key.op(id);
        if (put.kind != Op::Kind::put || put.began < watch.began || put.ended >= due) continue;
        const Op read{
            .key = put.key, .strength = watch.strength, .began = due, .ended = watch.ended, .site = watch.site};
        demand(put.key, page, fmt::format("waited for over a second after put #{}", id), [&](Exemptions allowed) {
          return (page.disturbance && allowed.has(*page.disturbance)) || !key.is_shown_to(read, id, allowed);
        });
      }
    }
  }

  /// A watch reports an expiry when its site removes the value. After a touch at a one-way standby, that waits for
  /// the later of the two sites' deadlines.
  bool is_kept_for_standby(const KeyHistory& key, const Query::Difference& wrong) const {
    const Op& watch = request(query_.pages.back());
    const auto never_arrives = [&](OpId touch) {
      const auto lacks_it = [&](SiteIndex site) { return !key.linkage().leads({key.op(touch).site, site}); };
      return std::ranges::any_of(std::views::iota(SiteIndex{0}, key.sites()), lacks_it);
    };
    return std::ranges::any_of(key.touches(), never_arrives) &&
           std::ranges::all_of(wrong.extra, [&](const Bytes& value) {
             const auto put = history_.writer_of(key.key(), value);
             return put && may_have_expired(key, *put, watch, Exemptions::all());
           });
  }

  /// Nothing excuses a value that stays in the copy although it is gone from the site.
  void judge_copy(const KeyHistories& keys) {
    verdict_.coverage.judge(rule());
    for (const Query::Difference& wrong : query_.wrong_in_copy()) {
      const KeyHistory& key = keys.at(query_.keys.at(wrong.name));
      const char* fault =
          wrong.has_extra ? "has caught up, and keeps a value that is gone" : "has caught up, and lacks a value";
      demand(key.key(), query_.pages.back(), fault, [&](Exemptions allowed) {
        const bool keeps_value = wrong.has_extra && !is_kept_for_standby(key, wrong);
        return !keeps_value && std::ranges::all_of(wrong.missing, [&](const Bytes& value) {
          const auto put = history_.writer_of(key.key(), value);
          return put && may_miss(key, *put, allowed);
        });
      });
    }
  }

  bool may_miss(const KeyHistory& key, OpId put, Exemptions allowed) const {
    if (key.op(put).reissued && allowed.has(Exemption::reissued_dot)) return true;
    // A node whose clock is ahead takes the value for expired, and no write follows when it is corrected.
    return allowed.has(Exemption::clock_uncertainty) && std::ranges::any_of(query_.pages, [&](const Page& page) {
             return may_have_expired(key, put, read_of(key.key(), page, page), allowed);
           });
  }

  void judge_delivery(const Bytes& name, const KeyHistory& key) {
    std::set<OpId> remaining;
    for (const OpId id : key.reads())
      if (const Op& read = key.op(id); read.began >= query_.caught_up && read.reader == Op::Reader::client &&
                                       read.site == request(query_.pages.front()).site)
        remaining.insert(read.values.begin(), read.values.end());
    for (const OpId put : remaining) {
      if (query_.from_now && key.op(put).began < request(query_.pages.front()).ended) continue;
      demand(key.key(), query_.pages.back(), fmt::format("has caught up without value {}", put),
             [&](Exemptions allowed) {
               return may_miss(key, put, allowed) ||
                      std::ranges::any_of(query_.pages, [&](const Page& page) { return delivers(page, name, put); });
             });
    }
  }

  bool delivers(const Page& page, const Bytes& name, OpId put) const {
    const auto item = std::ranges::find(page.items, name, &Item::name);
    if (item == page.items.end() || item->deleted || request(page).ended < history_.ops[put].began) return false;
    return query_.names_only || std::ranges::count(item->values, history_.value_of(put)) > 0;
  }

  std::string describe(const Page& page, std::string_view fault) const {
    return fmt::format("page #{} of client {}, from {} to {} ms, {}", page.request, query_.client,
                       request(page).began.since_start / 1ms, request(page).ended.since_start / 1ms, fault);
  }

  void report(const Page& page, std::string_view fault) {
    verdict_.report(rule(), request(page).key, describe(page, fault), {page.request});
  }

  void demand(std::size_t key, const Page& page, std::string_view fault, const std::function<bool(Exemptions)>& holds) {
    const Verdict::Case one{rule(), page.request};
    verdict_.judge(key, {one}, [&](Exemptions allowed) {
      Verdict::Breaches breaches;
      if (!holds(allowed)) breaches.push_back({one, describe(page, fault), {page.request}});
      return breaches;
    });
  }

  History& history_;
  const Query& query_;
  Verdict& verdict_;
  std::map<Bytes, std::size_t> range_;                      ///< its items that the history names, by sort key
  std::vector<std::pair<std::size_t, const Page*>> named_;  ///< the items that were listed without values
};

}  // namespace

std::vector<Query::Difference> Query::wrong_in_copy() const {
  std::map<Bytes, Item> copy;
  bool has_all = !from_now;
  for (const Page& page : pages) {
    if (page.restarts) copy.clear();
    has_all |= page.restarts;
    for (const Item& item : page.items) copy[item.name] = item;
  }
  std::vector<Difference> wrong;
  for (const Item& item : final_items.value()) {
    const auto own = copy.extract(item.name);
    if (!covers(item.name) || (own ? names_only && !own.mapped().deleted : !has_all)) continue;
    Difference difference{item.name, item.values};
    if (own)
      for (const Bytes& value : own.mapped().values) {
        if (std::ranges::count(item.values, value) == 0) difference.extra.push_back(value);
        std::erase(difference.missing, value);
      }
    difference.has_extra = !difference.extra.empty();
    if (difference.has_extra || !difference.missing.empty()) wrong.push_back(std::move(difference));
  }
  for (const auto& [name, item] : copy)
    if (!item.deleted) wrong.push_back({.name = name, .has_extra = true, .extra = item.values});
  return wrong;
}

void check_with_queries(History& history, const Queries& queries, const Ending& ending, Verdict& verdict) {
  const std::set<std::size_t> used_keys = history.keys();
  std::vector<QueryCheck> checks;
  std::map<std::size_t, std::vector<OpId>> by_item;
  for (const Query& query : queries) {
    if (!query.pages.empty()) checks.emplace_back(history, query, used_keys, verdict).read_pages();
    for (const auto& [name, key] : query.keys) by_item[key];
  }
  check(history, ending, verdict);
  for (OpId id = 0; id < history.ops.size(); ++id)
    if (const auto item = by_item.find(history.ops[id].key); item != by_item.end()) item->second.push_back(id);
  KeyHistories keys;
  for (auto& [key, ids] : by_item)
    bound_writes_in_doubt(keys.try_emplace(key, history, std::move(ids), ending).first->second);
  for (QueryCheck& one : checks) one.judge(keys);
}

}  // namespace starling::sim
