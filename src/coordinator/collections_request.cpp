#include "coordinator/collections_request.hpp"

#include <algorithm>

#include "coordinator/page_reader.hpp"
#include "port/step.hpp"

namespace starling::coordinator {

Progress CollectionsRequest::begin(Step& step) {
  const ring::Ring& ring = step.view.ring;
  const bool atomic = ring.policy().defaults_of(request_.bucket).atomic_items;
  const wire::ScanRequest scan{
      .request = step.request(),
      .epoch = ring.epoch(),
      .after = ring::with_item_kind(ring::collection_prefix(request_.bucket, request_.cursor), atomic),
      .prefix = ring::with_item_kind(ring::item_space(request_.bucket), atomic),
      .rows_max = request_.limit,
      .ttl = step.ttl(),
      .collections = true};
  answered_.clear();
  awaited_ = {step.self};
  step.out.store(
      step.ticket(),
      storage::Scan{.after = {scan.after, {}}, .prefix = scan.prefix, .rows_max = scan.rows_max, .collections = true});
  for (const ring::Member& member : ring.members())
    if (step.reachable(member.id) && awaited_.insert(member.id).second) step.out.send(member.id, scan);
  return Progress::waiting;
}

Progress CollectionsRequest::on_storage(Result<storage::Answer> answer, Step& step) {
  if (!answer) return take(step.self, std::unexpected(answer.error()), step);
  return take(step.self, std::move(port::expect<storage::ScanAnswer>(*answer)), step);
}

Progress CollectionsRequest::on_message(NodeId from, const wire::ScanReply& reply, Step& step) {
  return take(from, reply.error ? std::unexpected(*reply.error) : decode_page(reply, step.view.baselines), step);
}

Progress CollectionsRequest::take(NodeId from, const Result<storage::ScanAnswer>& page, Step& step) {
  if (awaited_.erase(from) == 0) return Progress::waiting;
  if (page) {
    answered_.insert(from);
    for (const storage::ScannedRow& row : page->rows)
      if (const auto item = ring::split_item(row.key.bytes)) prefixes_.emplace(item->prefix);
  }
  // A collection may be in any partition, so the listing needs R replicas of each.
  for (std::uint32_t index = 0; index < step.view.ring.partitions(); ++index) {
    const PartitionId partition{static_cast<std::uint16_t>(index)};
    const auto list = step.view.ring.preference_list(partition);
    const auto needed = resolve(request_.r, step.config.read, list.size());
    if (!needed) return fail_page(client_, needed.error(), step);
    if (std::ranges::count_if(list, [&](NodeId node) { return answered_.contains(node); }) >= *needed) continue;
    if (!awaited_.empty()) return Progress::waiting;
    return fail_page(client_, {ErrorCode::unavailable, "too few replicas of some partitions can answer"}, step);
  }
  return finish(step);
}

/// Each member has named its first `limit` collections, so the first `limit` of all have no gap.
Progress CollectionsRequest::finish(Step& step) {
  port::ScanReply reply;
  for (auto next = prefixes_.begin(); next != prefixes_.end() && reply.cursor.empty(); ++next) {
    reply.items.push_back({.key = Bytes(ring::split_item(*next)->collection)});
    if (reply.items.size() == request_.limit) reply.cursor = reply.items.back().key;
  }
  step.out.answer(client_, std::move(reply));
  return Progress::finished;
}

void CollectionsRequest::on_deadline(Step& step) {
  fail_page(client_, {ErrorCode::timed_out, "too few replicas answered in time"}, step);
}

}  // namespace starling::coordinator
