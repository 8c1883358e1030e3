#include "sites/pull/checkpoints.hpp"

#include <algorithm>
#include <utility>

#include "base/planted.hpp"
#include "causal/abbreviation.hpp"

namespace starling::sites {
namespace {

/// A healthy link reaches a target within this time.
constexpr Duration target_timeout = 2s;
/// After this time a partition returns to the replica that is cheapest for the source.
constexpr Duration replica_skip_period = 1min;
constexpr Duration passing_fault_max = 5s;

/// Returns the surveyed dots of a majority, and those sets of the source that they cover. If this site has more of a
/// fragmented set, the source cannot resolve its abbreviation.
causal::Seen confirmed_dots(const causal::Seen& surveyed, const causal::Seen& resolved, const causal::Seen& of_source) {
  causal::Seen covered;
  for (const auto& [actor, dots] : of_source.with_gaps())
    if (const causal::DotSet here = resolved.dots_of(actor); here != dots && here.covers(dots))
      covered.join(actor, dots);
  causal::Seen confirmed = causal::abbreviate(covered, surveyed_gaps_max);
  confirmed.join(surveyed);
  return confirmed;
}

}  // namespace

Checkpoints::Checkpoints(std::shared_ptr<Channel> channel, std::shared_ptr<const Partitions> partitions,
                         const homes::Service& homes)
    : channel_(std::move(channel)),
      runner_(channel_->local().runner()),
      partitions_(std::move(partitions)),
      homes_(homes),
      succeeded_at_(runner_.now()) {}

void Checkpoints::advance() {
  if (!channel_->is_open() || partitions_->empty()) {
    failure_.reset();
    succeeded_at_ = runner_.now();
  } else if (!std::exchange(is_running_, true)) {
    extensions_->prepare();
    channel_->local().survey(ids_of(*partitions_), std::bind_front(&Checkpoints::on_surveyed, shared_from_this()));
  }
}

void Checkpoints::on_surveyed(const std::vector<Surveyed>& surveyed) {
  extensions_->advance(surveyed);
  std::map<PartitionId, causal::Seen> confirmed;
  std::vector<wire::PartitionRows> offers;
  for (const Surveyed& one : surveyed) {
    if (!partitions_->contains(one.partition)) continue;
    Partition& partition = *partitions_->at(one.partition);
    const Position& position = partition.position;
    causal::Seen resolved = causal::resolve(one.by_majority, position.own());
    causal::Seen reported = one.by_majority;
    if (!position.deferred().empty() && !partition.is_resyncing() && position.makes_up_for_deferred(resolved)) {
      resolved.join(position.deferred());
      reported = causal::abbreviate(resolved, surveyed_gaps_max);
    }
    if (const auto reached = partition.targets.reach(resolved)) deliver(partition, *reached);
    if (homes_.copied(channel_->source(), partition.id).requested >= partition.copying.received)
      partition.copied = std::exchange(partition.copying, partition.delivered);
    chase(partition, offers);
    confirmed[partition.id] = confirmed_dots(reported, resolved, position.coming());
  }
  publish_deliveries();
  if (!offers.empty()) channel_->local().apply(channel_->source(), offers, [](const auto&) {});

  const std::size_t asked = confirmed.size();
  channel_->call(request_for(std::move(confirmed)),
                 std::bind_front(&Checkpoints::on_reply, shared_from_this(), runner_.now(), asked));
}

wire::SiteCheckpoint Checkpoints::request_for(std::map<PartitionId, causal::Seen> confirmed) const {
  wire::SiteCheckpoint request;
  wire::Moment previous;
  for (wire::Confirmation& one : progress()) {
    if (!confirmed.contains(one.partition)) continue;
    one.seen = std::move(confirmed.at(one.partition));
    one.extensions = extensions_->report(one.partition);
    const wire::Moment at_source = partitions_->at(one.partition)->copied.began;
    one.delivered_at = std::exchange(previous, at_source) != at_source ? std::optional(at_source) : std::nullopt;
    request.confirmations.push_back(std::move(one));
  }
  return request;
}

void Checkpoints::chase(Partition& partition, std::vector<wire::PartitionRows>& offers) const {
  const Instant now = runner_.now();
  if (now >= partition.skipped_at + replica_skip_period) partition.skipped_replicas = 0;
  const Targets::Target* overdue = partition.targets.received_by(now - target_timeout);
  if (overdue == nullptr || partition.behind_since) return;
  if (const causal::Seen dots = overdue->dots.without(partition.position.deferred());
      partition.position.own().covers(dots)) {
    offers.push_back(demand_for(partition.id, dots));  // other replicas here have missed rows
  } else if (!failure_ && !partition.position.expects(overdue->dots) && now >= partition.skipped_at + target_timeout) {
    partition.skip_replica(now);  // it has missed writes
  }
}

void Checkpoints::on_reply(Instant sent, std::size_t asked, Result<wire::SiteCheckpointReply> reply) {
  is_running_ = false;
  if (!reply) {
    failure_ = reply.error();
    return;
  }
  source_ms_ = reply->time_ms;
  source_asked_at_ = sent;
  neighbours_ = std::move(reply->neighbours);
  for (wire::PartitionDots& target : reply->partitions) {
    if (!partitions_->contains(target.partition)) continue;
    Partition& partition = *partitions_->at(target.partition);
    if (planted(Bug::delivered_early)) target.seen = {};
    // Only the survey after this one is sure to meet the writes of which it tells.
    auto upstream = std::exchange(partition.upstream, std::move(target.upstream));
    partition.targets.add(
        {std::move(target.seen), {reply->time_ms, reply->began, sent, runner_.now(), std::move(upstream)}});
    if (const auto reached = partition.targets.reach({})) deliver(partition, *reached);
  }
  publish_deliveries();

  if (reply->partitions.size() < asked) {
    channel_->prefer_another_node();  // this one may be cut off from its cluster
    failure_ = {ErrorCode::unavailable, "some partitions lack a majority at the other site: see 'kvcli status' there"};
  } else if (asked < partitions_->size()) {
    failure_ = {ErrorCode::unavailable, "some partitions lack a majority at this site: see 'kvcli status'"};
  } else {
    succeeded_at_ = runner_.now();
    if (!std::exchange(failure_, std::nullopt)) return;
    for (const auto& [id, partition] : *partitions_) partition->clear_failures();
  }
}

void Checkpoints::deliver(Partition& partition, const Checkpoint& checkpoint) {
  if (partition.is_resyncing()) return;  // `link wait` also waits for a repair
  partition.delivered = checkpoint;
  // The source's clocks may be ahead, and be set back later.
  const port::View& view = runner_.view();
  const std::uint64_t time_ms = std::min(checkpoint.time_ms, view.time.ago((view.now - checkpoint.sent) / 1ms));
  unpublished_[partition.id] = {partition.id, time_ms, checkpoint.upstream};
  partition.clear_failures();
}

void Checkpoints::publish_deliveries() {
  std::vector<wire::LinkDelivered::Partition> delivered;
  for (auto& [id, one] : std::exchange(unpublished_, {})) delivered.push_back(std::move(one));
  channel_->local().deliver(channel_->source(), delivered, neighbours_);
}

std::vector<wire::Confirmation> Checkpoints::progress() const {
  // A partition that waits for its first page is probably like those that are being read.
  std::uint64_t sampled_bytes = 0;
  std::uint64_t samples = 0;
  for (const auto& [id, partition] : *partitions_) {
    sampled_bytes += partition->pass_bytes;
    samples += partition->pass_bytes > 0 ? 1 : 0;
  }
  std::vector<wire::Confirmation> all;
  for (const auto& [id, partition] : *partitions_) {
    const bool is_unread = partition->behind_since && !partition->position.is_in_pass() && samples > 0;
    const homes::Progress copies = homes_.copied(channel_->source(), id);
    all.push_back(
        {.partition = id,
         .delivered_ms = std::min(partition->delivered.time_ms, copies.time_ms),
         .bytes_left = partition->large_bytes + (is_unread ? sampled_bytes / samples : partition->unread_bytes),
         .delivered_at = runner_.moment(std::min(partition->delivered.sent, copies.requested))});
  }
  return all;
}

std::uint64_t Checkpoints::source_time_ms(const port::View& view) const {
  return source_ms_ == 0 ? view.time.earliest.unix_ms : source_ms_ + (view.now - source_asked_at_) / 1ms;
}

bool Checkpoints::is_connected(Instant now) const { return now < succeeded_at_ + passing_fault_max; }

std::optional<Error> Checkpoints::problem(Instant now) const {
  // A node of the source may also refuse for a moment, because it does not have the newest policy yet.
  const bool is_refused = failure_ && is_refusal(*failure_) && now >= succeeded_at_ + passing_fault_max / 2;
  return is_refused || !is_connected(now) ? failure_ : std::nullopt;
}

}  // namespace starling::sites
