#include "sites/pull/link.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace starling::sites {
namespace {

constexpr Duration hello_interval = 5s;
constexpr Duration reported_silence_min = 3s;
/// Its puller keeps track of the source's members and bucket defaults for the whole site.
constexpr PartitionId first_partition{0};

}  // namespace

std::vector<wire::BucketRules> bucket_rules_of(const ring::Policy& policy) {
  std::vector<wire::BucketRules> all;
  for (const auto& [bucket, defaults] : policy.buckets) {
    wire::BucketRules rules{bucket, defaults.replace, defaults.ttl_ms, defaults.atomic_items};
    if (rules != wire::BucketRules{bucket}) all.push_back(std::move(rules));
  }
  return all;
}

std::vector<Bytes> differing_buckets(const ring::Policy& policy, std::vector<wire::BucketRules> others) {
  constexpr std::size_t named_max = 10;
  std::ranges::sort(others);
  std::vector<wire::BucketRules> differing;
  std::ranges::set_symmetric_difference(bucket_rules_of(policy), others, std::back_inserter(differing));
  std::vector<Bytes> buckets;
  for (const wire::BucketRules& rules : differing)
    if (buckets.size() < named_max && (buckets.empty() || buckets.back() != rules.bucket))
      buckets.push_back(rules.bucket);
  return buckets;
}

void add_progress(wire::LinkReport& report, const wire::Confirmation& progress, std::uint64_t now_ms,
                  Duration unknown_lag) {
  const bool is_known = progress.delivered_ms != 0;
  const std::uint64_t lag_ms = is_known ? now_ms - std::min(now_ms, progress.delivered_ms) : unknown_lag / 1ms;
  ++report.partitions;
  report.catching_up += is_known ? 0 : 1;
  report.lag_ms = std::max(report.lag_ms, lag_ms);
  report.lag_bytes += progress.bytes_left;
}

Link::Link(LocalSite& local, ClusterId source, LargeRows& large_rows, const homes::Service& homes)
    : runner_(local.runner()),
      homes_(homes),
      channel_(std::make_shared<Channel>(local, source)),
      reader_(std::make_shared<Reader>(channel_, partitions_, large_rows)),
      checkpoints_(std::make_shared<Checkpoints>(channel_, partitions_, homes)),
      next_hello_(runner_.now()) {}

void Link::advance(const std::vector<storage::PartitionSurvey>& replicas, std::vector<ClusterId> direct_sites) {
  const auto is_reachable = [this](NodeId node) { return runner_.view().peers.reachable(node); };
  for (const storage::PartitionSurvey& replica : replicas) {
    if (std::ranges::count(assigned_, replica.partition) == 0) continue;
    std::shared_ptr<Partition>& partition = (*partitions_)[replica.partition];
    if (!partition) partition = std::make_shared<Partition>(replica.partition, runner_.now(), runner_.ring().cluster());
    partition->on_surveyed(replica.seen, runner_.now());
    if (std::ranges::all_of(runner_.ring().owners(partition->id), is_reachable))
      partition->on_all_reachable(runner_.now());
  }
  for (const wire::Confirmation& one : progress())
    if (one.delivered_ms != 0) partitions_->at(one.partition)->progress_known_at = runner_.now();
  reader_->set_direct_sites(std::move(direct_sites));
  reader_->advance();
  checkpoints_->advance();
  log_problem();
  if (!partitions_->contains(first_partition)) return source_rules_.reset();
  if (!next_hello_ || runner_.now() < *next_hello_) return;
  next_hello_.reset();
  channel_->call(wire::SiteHello{}, std::bind_front(&Link::on_hello, shared_from_this()));
}

void Link::keep_only(const std::vector<PartitionId>& pulled) {
  assigned_ = pulled;
  Partitions former = std::exchange(*partitions_, {});
  for (const PartitionId id : pulled) partitions_->insert(former.extract(id));
  for (const auto& [id, partition] : former) partition->is_released = true;
}

void Link::on_hello(Result<wire::SiteHelloReply> reply) {
  next_hello_ = runner_.now() + hello_interval;
  if (!reply || !channel_->is_open()) return;
  source_rules_ = std::move(reply->buckets);
  const ring::Link& link = *runner_.ring().policy().sites.find_link(channel_->source());
  if (reply->members.empty() || reply->members == link.members) return;
  const ring::SitesChange change{
      .kind = ring::SitesChange::Kind::set_endpoint, .name = link.name, .members = std::move(reply->members)};
  // After a failure, the next hello tries again.
  runner_.request<port::PolicyReply>(port::PolicyRequest{ring::policy_change(change)}, [](const auto&) {});
}

bool Link::resync(PartitionId partition) {
  if (!channel_->is_open() || !partitions_->contains(partition)) return false;
  partitions_->at(partition)->force_resync();
  return true;
}

void Link::close() {
  keep_only({});
  channel_->close();
}

std::optional<Problem> Link::problem(Instant now) const {
  if (auto error = checkpoints_->problem(now)) return error;
  for (const auto& [id, partition] : *partitions_)
    if (auto error = partition->problem()) return error;
  return homes_.problem(channel_->source());
}

void Link::log_problem() {
  if (!channel_->is_open() || partitions_->empty()) return;
  const std::optional<Problem> error = problem(runner_.now());
  if (std::exchange(has_logged_problem_, error.has_value()) == error.has_value()) return;
  const std::string name = runner_.ring().policy().sites.name_of(channel_->source());
  if (error)
    runner_.out().notice(port::NoticeKind::link_failed, port::Severity::warning, {},
                         fmt::format("the link from {} makes no progress: {}", name, error->message));
  else
    runner_.out().notice(port::NoticeKind::link_restored, port::Severity::info, {},
                         fmt::format("the link from {} works again", name));
}

wire::LinkReport Link::report(const ring::Link& link, const port::View& view) const {
  wire::LinkReport report{.name = link.name};
  const std::uint64_t now_ms = checkpoints_->source_time_ms(view);
  for (wire::Confirmation& one : progress()) {
    const Partition& partition = *partitions_->at(one.partition);
    // The lag of a link that is down must not start again with each new puller.
    if (partition.delivered.time_ms == 0)
      one.delivered_ms = channel_->local().progress().delivered_ms(link.cluster, one.partition);
    add_progress(report, one, now_ms, view.now - partition.progress_known_at);
    report.resyncing += partition.is_resyncing() ? 1 : 0;
  }
  if (const auto error = problem(view.now); error && !link.paused) {
    report.problem = error->message;
    report.refused = is_refusal(*error);
    report.key = error->key;
  }
  const homes::Contact contact = homes_.contact(link.cluster, view.now);
  report.silent_ms = contact.silence >= reported_silence_min ? contact.silence / 1ms : 0;
  report.skew_ms = contact.skew_ms;
  if (source_rules_) report.differing_buckets = differing_buckets(view.ring.policy(), *source_rules_);
  return report;
}

}  // namespace starling::sites
