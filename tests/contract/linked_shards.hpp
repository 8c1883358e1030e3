#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "contract/healing.hpp"
#include "ring/change.hpp"

/// Plays a link between the shards of one partition.
namespace starling::test {

inline constexpr ClusterId consumer_site{99};

using LinkedStore = Store<Disk>;

/// Saves a ring that makes the shard one of a linked cluster.
inline void join_site(LinkedStore& store, ClusterId site) {
  ring::Policy policy;
  policy.upgrade = ring::Upgrade::to_0_6;
  policy.sites.consumers.push_back({"other", consumer_site});
  const auto unlinked = ring::Ring::make(site, {1}, 1, {{.id = {1}}}, ring::Assignment(1, {NodeId{1}})).value();
  ask<storage::Done>(store, storage::SaveRecord{storage::ring_record, encode(ring::with_policy(unlinked, policy))});
}

inline storage::RemainingKeys keys_after(ring::Key after = {}) {
  return {here, everywhere.first, everywhere.last, std::move(after)};
}

inline storage::MergeLinkedAnswer::Partition merge_linked(LinkedStore& to, storage::MergeLinked::Partition page,
                                                          ClusterId source = {}) {
  return ask<storage::MergeLinkedAnswer>(to, storage::MergeLinked{source, {std::move(page)}}).partitions.at(0);
}

/// One pass of a puller, which a test can interleave with other events.
struct LinkPass {
  causal::Seen since;
  std::vector<ClusterId> assumed_sites{};
  std::uint32_t bytes_max = 1'000'000;
  causal::Offer offer{};
  std::optional<causal::Seen> held{};
  ring::Key after{};
  bool has_begun{};
  bool is_void{};  ///< a tombstone was reaped meanwhile

  bool is_read() const { return has_begun && after.bytes.empty(); }

  /// Returns the next rows.
  storage::MergeLinked::Partition read(LinkedStore& source) {
    const bool is_first = !std::exchange(has_begun, true);
    auto answer = ask<storage::ReadChangesAnswer>(
        source, storage::ReadChanges{{{keys_after(after), since, held.has_value()}}, assumed_sites, bytes_max});
    if (answer.pages.empty()) return {here};
    storage::ChangedRows& page = answer.pages.front();
    ensure(!page.error, "a page that can be read");
    if (is_first) {
      offer = {.seen = page.seen, .relayed = page.relayed};
      if (page.resync) held.emplace();
    }
    is_void |= page.resync && !held;
    if (held) held->join(*page.held);
    offer.reaped.join(page.reaped);
    offer.required.join(since.intersection(page.seen));
    offer.required.join(page.assumed);
    for (const storage::UnseenRow& row : page.rows) {
      const causal::Object object = causal::decode_stored_object(row.object).value();
      for (const causal::Sibling& sibling : object.siblings) offer.required.add(sibling.dot);
    }
    after = page.complete_to;
    return {here, std::move(page.rows), page.seen.base()};
  }

  /// Compares the puller with a resync's `held`, and returns the tombstones.
  storage::MergeLinked::Partition compare(LinkedStore& puller) {
    storage::MergeLinked::Partition tombstones{here};
    storage::DeleteAbsent command{keys_after(), offer.seen.without(held.value())};
    do {
      const auto answer = ask<storage::DeleteAbsentAnswer>(puller, command);
      tombstones.rows.insert(tombstones.rows.end(), answer.rows.begin(), answer.rows.end());
      offer.required.join(answer.required);
      command.keys.after = answer.complete_to;
    } while (!command.keys.after.bytes.empty());
    offer.compared = true;
    return tombstones;
  }

  storage::MergeLinked::Partition last_page() const { return {.partition = here, .offer = offer}; }
};

/// Runs a whole pass to a sink of one replica.
inline LinkPass pull_link(LinkedStore& sink, LinkedStore& source, ClusterId source_id = {}) {
  LinkPass pass{survey(sink).seen};
  while (!pass.is_read()) merge_linked(sink, pass.read(source), source_id);
  if (pass.held) pass.compare(sink);
  merge_linked(sink, {.partition = here, .unclaimed = merge_linked(sink, pass.last_page()).lacking});
  return pass;
}

/// Runs anti-entropy's pull within a linked site.
inline void pull_within_site(LinkedStore& to, LinkedStore& from) {
  const auto page = ask<storage::ScanUnseenAnswer>(from, lacking(survey(to).seen));
  ensure(page.complete_to.bytes.empty(), "one page suffices");
  ask<storage::Done>(
      to, storage::MergePage{
              .partition = here, .rows = filled(page), .seen = page.seen, .reaped = page.reaped, .follows_link = true});
}

}  // namespace starling::test
