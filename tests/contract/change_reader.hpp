#pragma once

#include <map>
#include <optional>
#include <span>
#include <vector>

#include "contract/linked_shards.hpp"
#include "coordinator/scan_page.hpp"
#include "coordinator/watch_position.hpp"

namespace starling::test {

/// Plays a feed reader or a watch on shards. It keeps a copy of the values' dots, and starts again only when told to.
class ChangeReader {
 public:
  using Copy = std::map<ring::Key, std::vector<causal::Dot>>;
  struct Scope {
    Bytes collection{};  ///< the prefix of a watch's collection; empty for the feed
    bool registers_only{};
  };

  explicit ChangeReader(Scope scope) : scope_(std::move(scope)) {}

  /// Runs a complete pass over the `quorum`. The `replicas` together tell whether a delivered write is lost.
  void read(std::span<LinkedStore* const> quorum, std::span<LinkedStore* const> replicas) {
    ++passes_;
    std::vector<storage::ChangedKeys> answers;
    for (LinkedStore* replica : quorum) answers.push_back(find_names(*replica));
    causal::Seen held;
    for (LinkedStore* replica : replicas) held.join(survey(*replica).seen);
    if (position_.check({.holds_known = held.covers(position_.known),
                         .heard_all = true,
                         .lacks_deletes = std::ranges::all_of(answers, &storage::ChangedKeys::lacks_deletes),
                         .holds_unsettled = std::ranges::all_of(answers, &storage::ChangedKeys::holds_unsettled)})) {
      ++restarts_;
      start_again();
      return read(quorum, replicas);
    }
    causal::Seen seen, delivered;
    std::set<ring::Key> names;
    for (const storage::ChangedKeys& answer : answers) {
      names.insert(answer.keys.begin(), answer.keys.end());
      seen.join(answer.seen);
      if (position_.first_pass || !answer.lacks_deletes) delivered.join(answer.seen);
    }
    if (!names.empty()) deliver(names, seen, quorum);
    position_.advance({}, delivered);
  }

  void start_again() {
    position_ = {};
    copy_.clear();
  }

  /// Returns what the copy should be after a pass over this replica.
  Copy contents_of(LinkedStore& replica) const {
    Copy contents;
    for (const auto& [key, object] : scan(replica).rows)
      if (is_in_scope(key) && object.live()) contents[key] = causal::live_dots(object);
    return contents;
  }

  const Copy& copy() const { return copy_; }
  const causal::Seen& covered() const { return position_.covered; }
  std::uint64_t passes() const { return passes_; }
  std::uint64_t restarts() const { return restarts_; }

 private:
  static constexpr std::uint32_t rows_max = 1000;

  static storage::Scan whole_partition() {
    return {here, everywhere.first, everywhere.last, {}, {}, rows_max, 1'000'000};
  }
  static storage::ScanAnswer scan(LinkedStore& replica) { return ask<storage::ScanAnswer>(replica, whole_partition()); }

  bool is_in_scope(const ring::Key& key) const {
    if (!scope_.collection.empty()) return key.bytes.starts_with(scope_.collection);
    return ring::is_register(key.kind) || (ring::holds_plain_values(key.kind) && !scope_.registers_only);
  }

  storage::ChangedKeys find_names(LinkedStore& replica) const {
    const coordinator::WatchPosition& at = position_;
    if (scope_.collection.empty()) {
      const storage::FindChanged find{{{keys_after(), at.covered, at.known, rows_max, at.unsettled}},
                                      scope_.registers_only};
      return ask<storage::FindChangedAnswer>(replica, find).partitions.at(0).value();
    }
    storage::Scan command = whole_partition();
    command.items = Boxed(storage::ItemScan{.range = {scope_.collection},
                                            .changed_since = at.covered,
                                            .pass = {.known = at.known, .unsettled = at.unsettled}});
    const auto page = ask<storage::ScanAnswer>(replica, std::move(command));
    storage::ChangedKeys found{
        .seen = page.seen, .lacks_deletes = page.lacks_deletes, .holds_unsettled = page.holds_unsettled};
    for (const storage::ScannedRow& row : page.rows) found.keys.push_back(row.key);
    return found;
  }

  void deliver(const std::set<ring::Key>& names, const causal::Seen& seen, std::span<LinkedStore* const> quorum) {
    std::vector<storage::ScanAnswer> pages;
    for (LinkedStore* replica : quorum) pages.push_back(scan(*replica));
    std::set<ring::Key> differing = coordinator::differing_keys(pages, {});
    std::erase_if(differing, [&](const ring::Key& key) { return !names.contains(key); });
    const std::vector<causal::Dot> unshared = coordinator::unshared_values(pages, differing, {});
    const storage::ScanAnswer joined = coordinator::join_pages(std::move(pages));
    for (const ring::Key& key : names) {
      const causal::Object& state = coordinator::state_in(joined, key, {});
      for (const causal::Sibling& sibling : state.siblings) position_.add_delivered(sibling.dot);
      const std::vector<causal::Dot>& values = copy_[key] = causal::live_dots(state);
      for (const causal::Dot dot : values)
        if (std::ranges::binary_search(unshared, dot)) position_.add_unsettled({dot});
      if (values.empty()) copy_.erase(key);
    }
    position_.add_known(seen);
    position_.covered = position_.covered.intersection(seen);
  }

  Scope scope_;
  coordinator::WatchPosition position_;
  Copy copy_;
  std::uint64_t passes_{};
  std::uint64_t restarts_{};
};

}  // namespace starling::test
