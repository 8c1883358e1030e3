#include "sites/pull/reader.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "sites/pull/page_batch.hpp"
#include "sites/source/site_read.hpp"

namespace starling::sites {
namespace {

/// On a short link, more frequent polls would only cost both sites CPU time.
constexpr Duration poll_interval_min = 50ms;
/// A partition can join the poll only when that returns, and only then does the source learn of this site's own dots.
constexpr Duration poll_wait_max = 1s;
constexpr std::uint64_t parallel_reads = 8;
/// A read takes on so many partitions of unknown size.
constexpr std::uint64_t partitions_per_read = 8;
constexpr std::uint64_t read_bytes_min = 16 * 1024;
/// A resync keeps a set of all the partition's dots until it is compared.
constexpr std::uint32_t resyncs_max = 2;

/// Returns whether the partition needs a read of its own.
bool is_behind(const Partition& partition) { return partition.behind_since || partition.position.gap_bytes() > 0; }

}  // namespace

Reader::Reader(std::shared_ptr<Channel> channel, std::shared_ptr<const Partitions> partitions, LargeRows& large_rows)
    : channel_(std::move(channel)),
      runner_(channel_->local().runner()),
      partitions_(std::move(partitions)),
      large_rows_(large_rows) {}

bool Reader::can_read(const Partition& partition) const {
  if (partition.is_being_read || !partition.position.can_read() || runner_.now() < partition.retry_at) return false;
  return partition.resyncs < resyncs_max && (partition.large_bytes == 0 || !large_rows_.is_full());
}

Reader::Selection Reader::readable(bool behind) const {
  Selection selection;
  for (const auto& [id, partition] : *partitions_)
    if (can_read(*partition) && is_behind(*partition) == behind) selection.push_back(partition);
  return selection;
}

std::uint64_t Reader::count_behind() const {
  return std::ranges::count_if(*partitions_, [](const auto& entry) { return entry.second->behind_since.has_value(); });
}

void Reader::advance() {
  if (!channel_->is_open()) return;
  if (!is_polling_ && !is_pausing_ && polled_bytes_ < channel_->window().size()) poll();
  if (!std::exchange(awaits_space_, true))
    channel_->await_space(Channel::Priority::rows, std::bind_front(&Reader::catch_up, shared_from_this()));
}

void Reader::poll() {
  const Selection selection = readable(/*behind=*/false);
  if (selection.empty()) return;
  is_polling_ = is_pausing_ = true;
  runner_.after(poll_interval_min, [self = shared_from_this()] {
    self->is_pausing_ = false;
    self->advance();
  });
  const wire::SiteRead request{.bytes_max = static_cast<std::uint32_t>(channel_->window().size() / 2),
                               .wait = count_behind() > 0 ? poll_interval_min : poll_wait_max};
  send(selection, request, {.is_poll = true, .transfer = channel_->begin(0)});
}

void Reader::catch_up() {
  awaits_space_ = false;
  Selection candidates = readable(/*behind=*/true);
  if (candidates.empty() || !channel_->is_open()) return;
  for (const auto& partition : candidates) partition->set_behind(true, runner_.now());
  // Each link has an order of its own, so that two links rarely fetch the same rows at once.
  std::ranges::sort(candidates, {}, [&](const auto& one) {
    return std::tuple(*one->behind_since, hash_words(channel_->source().value, one->id.value));
  });

  // A quarter of the window is for the rows that are being stored.
  const std::uint64_t share = channel_->window().size() * 3 / 4 / std::min(count_behind(), parallel_reads);
  const std::uint64_t bytes_max = std::max({share, read_bytes_min, candidates.front()->position.gap_bytes()});
  Selection selection;
  for (std::uint64_t expected = 0; expected < bytes_max && selection.size() < candidates.size();) {
    const Partition& partition = *selection.emplace_back(candidates[selection.size()]);
    expected += std::max({partition.unread_bytes, partition.position.gap_bytes(), bytes_max / partitions_per_read + 1});
  }
  send(selection, {.bytes_max = static_cast<std::uint32_t>(bytes_max)},
       {.transfer = channel_->begin(std::max(bytes_max, oversized_bytes_))});
  advance();
}

void Reader::send(const Selection& selection, wire::SiteRead request, Call call) {
  request.direct = direct_sites_;
  for (const auto& partition : selection) {
    partition->is_being_read = true;
    request.partitions.emplace_back(partition->position.next_read(partition->id)).skip = partition->skipped_replicas;
    call.asked[partition->id] = {partition, partition->restarts, request.partitions.back().since};
  }
  call.bytes_max = request.bytes_max;
  const Duration wait = request.wait;
  channel_->call(std::move(request), std::bind_front(&Reader::on_reply, shared_from_this(), std::move(call)), wait);
}

void Reader::on_reply(Call call, Result<wire::SiteReadReply> reply) {
  if (call.is_poll) is_polling_ = false;
  for (const auto& [id, asked] : call.asked) asked.partition->is_being_read = false;
  std::erase_if(call.asked, [this](const auto& entry) {
    const auto& [partition, restarts, since] = entry.second;
    return partition->is_released || partition->restarts != restarts || !channel_->is_open();
  });
  if (reply) {
    take_pages(std::move(call), *std::move(reply));
  } else {
    for (const auto& [id, asked] : call.asked) asked.partition->back_off(reply.error(), runner_.now());
    channel_->end(call.transfer, std::nullopt);
  }
  advance();
}

void Reader::take_pages(Call call, wire::SiteReadReply reply) {
  const Instant now = runner_.now();
  PageBatch batch(channel_, large_rows_);
  std::uint64_t bytes = 0;
  for (wire::PartitionPage& page : reply.pages) {
    bytes += bytes_of(page.rows);
    const auto asked = call.asked.extract(page.partition);
    if (!asked) continue;
    restore_known_actors(page, asked.mapped().since);
    page.seen.rebase(asked.mapped().since.base().baseline());  // for the messages to this site's replicas
    const auto& partition = asked.mapped().partition;
    Bytes error_key = std::move(page.error_key);
    if (const auto added = batch.add(partition, std::move(page)); !added)
      partition->restart({added.error(), std::move(error_key)}, now);
    partition->set_behind(partition->position.is_in_pass(), now);
  }
  for (const PartitionId id : reply.postponed)
    if (const auto asked = call.asked.extract(id)) asked.mapped().partition->set_behind(true, now);
  for (const auto& [id, asked] : call.asked) asked.partition->on_no_news(now);

  if (bytes > 0) oversized_bytes_ = bytes > 2 * call.bytes_max ? bytes : 0;
  runner_.out().count(port::NoticeKind::link_bytes, bytes);
  const std::uint64_t polled = call.is_poll ? bytes : 0;
  polled_bytes_ += polled;
  std::move(batch).store([self = shared_from_this(), transfer = call.transfer, bytes, polled](bool stored) {
    self->polled_bytes_ -= polled;
    self->channel_->end(transfer, stored ? std::optional(bytes) : std::nullopt);
    self->advance();
  });
}

}  // namespace starling::sites
