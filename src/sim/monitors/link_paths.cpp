#include "sim/monitors/link_paths.hpp"

#include <algorithm>

#include "causal/codec.hpp"
#include "causal/visibility.hpp"
#include "sim/world/host.hpp"

namespace starling::sim {

namespace {

void count_read_page(const storage::ChangedRows& page, PathCounts& counts) {
  counts["pass_continued"] += page.complete_to.bytes.empty() ? 0 : 1;
  counts["echo_left_out"] += page.assumed.empty() ? 0 : 1;
  for (const storage::UnseenRow& row : page.rows) {
    const causal::Object object = causal::decode_stored_object(row.object).value();
    counts["item_sent"] += ring::is_item(row.key.kind) ? 1 : 0;
    counts["delete_sent"] += object.live() ? 0 : 1;
    counts["touch_sent"] += std::ranges::count_if(object.siblings, causal::is_touch);
  }
}

void count_merged_page(const storage::MergeLinked::Partition& page, const storage::MergeLinkedAnswer::Partition& result,
                       PathCounts& counts) {
  counts["offer_waited"] += page.offer && result.is_behind && !result.error ? 1 : 0;
  counts["comparison_outdated"] += page.offer && page.offer->compared && result.is_behind && result.error ? 1 : 0;
  counts["relayed_dots_waived"] += page.unclaimed.empty() ? 0 : 1;
}

}  // namespace

void count_link_paths(const storage::Command& command, const storage::Answer& answer, PathCounts& counts) {
  if (const auto* read = std::get_if<storage::ReadChangesAnswer>(&answer)) {
    for (const storage::ChangedRows& page : read->pages) count_read_page(page, counts);
  } else if (const auto* merge = std::get_if<storage::MergeLinked>(&command)) {
    for (std::size_t i = 0; i < merge->partitions.size(); ++i)
      count_merged_page(merge->partitions[i], std::get<storage::MergeLinkedAnswer>(answer).partitions.at(i), counts);
  } else if (const auto* deleted = std::get_if<storage::DeleteAbsentAnswer>(&answer)) {
    counts["deleted_by_resync"] += deleted->rows.size();
  } else if (const auto* reap = std::get_if<storage::Reap>(&command)) {
    counts[reap->consumers.empty() ? "reaped_unconfirmed" : "reaped_confirmed"] +=
        std::get<storage::ReapAnswer>(answer).reaped;
  } else if (const auto* page = std::get_if<storage::MergePage>(&command)) {
    counts["partition_transferred"] += page->transferred && page->seen ? 1 : 0;
  }
}

void count_link_paths(const Host& host, PathCounts& counts) {
  using enum port::NoticeKind;
  for (const auto kind : {link_rows, link_chunks_copied, link_failed, link_suspended, link_resumed, link_resynced,
                          atomic_copied, copies_compared, key_expired, recovered, member_excluded})
    counts[port::name_of(kind)] += host.noticed(kind);
}

}  // namespace starling::sim
