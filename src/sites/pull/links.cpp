#include "sites/pull/links.hpp"

#include <algorithm>
#include <utility>

#include "causal/abbreviation.hpp"

namespace starling::sites {
namespace {

constexpr std::uint64_t confirmation_overdue_ms = 5s / 1ms;
constexpr Duration poll_gap_max = 4s;
/// A reader of the feed that waits for changes confirms its position every few seconds.
constexpr Duration reader_absence = 30s;

/// Returns at most how many rows of the replica were written after all those of `known`.
std::uint64_t rows_newer_than(const causal::Seen& known, const storage::PartitionSurvey& replica) {
  std::uint64_t writes = 0;
  for (const ActorId actor : replica.seen.actors_above(known.maxima()))
    writes += replica.seen.max(actor) - known.max(actor);
  return replica.tree_built ? std::min(writes, replica.live + replica.tombstones) : writes;
}

}  // namespace

Links::Links(LocalSite& local, homes::Service& homes)
    : local_(local), runner_(local.runner()), homes_(homes), large_rows_(local) {
  runner_.serve<wire::LinkProgress>(
      [this](NodeId, const wire::LinkProgress& request, const auto& then) { then(progress(request)); });
  runner_.serve<wire::LinkResync>(
      [this](NodeId, const wire::LinkResync& request, const auto& then) { then(resync(request)); });
}

void Links::poll() {
  const ring::Sites& sites = runner_.ring().policy().sites;
  const auto unknown_before = std::exchange(unknown_since_, {});
  if (is_stopped_ || (sites.empty() && links_.empty())) return polled_at_.reset();
  note_absence();
  pulled_ = partitions_pulled_from({});

  for (const ring::Consumer& consumer : sites.consumers) {
    if (std::ranges::all_of(pulled_, [&](PartitionId id) { return progress_of(consumer, id).delivered_ms != 0; }))
      continue;
    const auto before = unknown_before.find(consumer.name);
    unknown_since_[consumer.name] = before != unknown_before.end() ? before->second : runner_.now();
  }
  measure_backlogs();
  follow_policy();
  if (!links_.empty() && !std::exchange(is_surveying_, true))
    runner_.store<storage::SurveyAnswer>(storage::Survey{{surveyed_.begin(), surveyed_.end()}},
                                         std::bind_front(&Links::on_surveyed, this));
}

std::vector<PartitionId> Links::partitions_pulled_from(ClusterId source) const {
  std::vector<PartitionId> partitions = runner_.ring().partitions_of(runner_.self());
  std::erase_if(partitions, [&](PartitionId id) { return !local_.is_puller(id, source); });
  return partitions;
}

void Links::note_absence() {
  const port::View& view = runner_.view();
  const auto reached = std::ranges::count_if(
      view.ring.members(), [&](const ring::Member& member) { return view.peers.reachable(member.id); });
  const bool was_frozen = polled_at_ && view.now - *polled_at_ > poll_gap_max;
  if (was_frozen || 2 * reached < std::ssize(view.ring.members())) absent_until_ = view.now;
  polled_at_ = view.now;
}

void Links::follow_policy() {
  auto former = std::exchange(links_, {});
  std::vector<homes::Assignment> assignments;
  surveyed_.clear();
  for (const ring::Link& named : runner_.ring().policy().sites.links) {
    if (is_stopped_) break;
    links_.insert(former.extract(named.cluster));
    std::shared_ptr<Link>& link = links_[named.cluster];
    if (!link) link = std::make_shared<Link>(local_, named.cluster, large_rows_, homes_);
    std::vector<PartitionId> share = partitions_pulled_from(named.cluster);
    link->keep_only(share);
    surveyed_.insert(share.begin(), share.end());
    assignments.push_back({homes::source_of(named), std::move(share), !named.paused});
  }
  for (const auto& [source, link] : former) link->close();
  homes_.poll(assignments);
}

void Links::on_surveyed(Result<storage::SurveyAnswer> answer) {
  is_surveying_ = false;
  if (!answer) return;
  std::erase_if(answer->partitions, [](const storage::PartitionSurvey& replica) { return replica.recovering; });
  for (const auto& [source, link] : links_) {
    std::vector<ClusterId> direct;
    for (const auto& [site, other] : links_)
      if (site != source && other->is_connected()) direct.push_back(site);
    link->advance(answer->partitions, std::move(direct));
  }
}

void Links::stop() {
  is_stopped_ = true;
  pulled_.clear();
  follow_policy();
}

wire::LinkResyncReply Links::resync(const wire::LinkResync& request) {
  wire::LinkResyncReply reply;
  for (const PartitionId partition : request.partitions) {
    if (!links_.contains(request.source) || !links_.at(request.source)->resync(partition)) continue;
    homes_.resync(request.source, partition);
    reply.started.push_back(partition);
  }
  return reply;
}

bool Links::is_overdue(const ring::Consumer& consumer, PartitionId partition) const {
  const wire::Confirmation* known = local_.progress().confirmation(consumer, partition);
  return known != nullptr && known->delivered_ms + confirmation_overdue_ms < runner_.view().time.earliest.unix_ms;
}

void Links::measure_backlogs() {
  const auto lags = [this](const ring::Consumer& consumer) {
    return std::ranges::any_of(pulled_, [&](PartitionId id) { return is_overdue(consumer, id); });
  };
  if (std::ranges::none_of(runner_.ring().policy().sites.consumers, lags)) return backlogs_.clear();
  if (std::exchange(is_measuring_, true)) return;
  runner_.store<storage::MeasureAnswer>(storage::Measure{}, [this](const Result<storage::MeasureAnswer>& size) {
    runner_.store<storage::SurveyAnswer>(
        storage::Survey{runner_.ring().partitions_of(runner_.self())},
        std::bind_front(&Links::estimate_backlogs, this, size.value_or(storage::MeasureAnswer{})));
  });
}

// Takes each new row to have the average size of this node's rows.
void Links::estimate_backlogs(const storage::MeasureAnswer& size, const Result<storage::SurveyAnswer>& survey) {
  is_measuring_ = false;
  if (!survey) return;
  std::uint64_t rows = 0;
  for (const storage::PartitionSurvey& replica : survey->partitions) rows += rows_newer_than({}, replica);
  const std::uint64_t row_bytes = size.bytes / std::max<std::uint64_t>(rows, 1);

  backlogs_.clear();
  for (const ring::Consumer& consumer : runner_.ring().policy().sites.consumers) {
    for (const storage::PartitionSurvey& replica : survey->partitions) {
      if (!is_overdue(consumer, replica.partition)) continue;
      const causal::Seen confirmed =
          causal::resolve(local_.progress().confirmation(consumer, replica.partition)->seen, replica.seen);
      backlogs_[{consumer.name, replica.partition}] = row_bytes * rows_newer_than(confirmed, replica);
    }
  }
}

wire::Confirmation Links::progress_of(const ring::Consumer& consumer, PartitionId partition) const {
  const wire::Confirmation* known = local_.progress().confirmation(consumer, partition);
  if (known == nullptr) return {partition};
  const auto backlog = backlogs_.find({consumer.name, partition});
  return {.partition = partition,
          .delivered_ms = known->delivered_ms,
          .bytes_left = std::max(known->bytes_left, backlog != backlogs_.end() ? backlog->second : 0),
          .delivered_at = known->delivered_at};
}

wire::LinkProgressReply Links::progress(const wire::LinkProgress& request) const {
  wire::LinkProgressReply reply{runner_.moment(runner_.now())};
  if (request.consumer) {
    if (const ring::Consumer* consumer = runner_.ring().policy().sites.find_consumer(request.site))
      for (const PartitionId id : pulled_) reply.partitions.push_back(progress_of(*consumer, id));
  } else if (links_.contains(request.site)) {
    const Link& link = *links_.at(request.site);
    reply.partitions = link.progress();
    if (const auto error = link.problem(runner_.now())) {
      reply.problem = error->message;
      reply.refused = is_refusal(*error);
      reply.key = error->key;
    }
  }
  return reply;
}

std::vector<wire::LinkReport> Links::reports(const port::View& view) const {
  const ring::Sites& sites = view.ring.policy().sites;
  std::vector<wire::LinkReport> all;
  for (const ring::Link& link : sites.links)
    if (links_.contains(link.cluster)) all.push_back(links_.at(link.cluster)->report(link, view));
  for (const ring::Consumer& consumer : sites.consumers) {
    wire::LinkReport& report = all.emplace_back(wire::LinkReport{.name = consumer.name, .consumer = true});
    const auto since = unknown_since_.find(consumer.name);
    const Duration unknown_lag = since != unknown_since_.end() ? view.now - since->second : Duration();
    for (const PartitionId id : pulled_) {
      add_progress(report, progress_of(consumer, id), view.time.earliest.unix_ms, unknown_lag);
      // The clocks may have been set back since its last confirmation.
      const std::optional<Instant> heard_at = local_.progress().heard_at(consumer, id);
      const Duration silence = view.now - heard_at.value_or(view.now);
      report.lag_ms = std::max<std::uint64_t>(report.lag_ms, silence / 1ms);
      if (consumer.is_site()) continue;
      if (heard_at) report.silent_ms = std::max(report.silent_ms, static_cast<std::uint64_t>(silence / 1ms + 1));
      report.unread += !heard_at || silence > reader_absence ? 1 : 0;
    }
  }
  // A lag from before an absence may only be this node's own, and would suspend a link that works.
  for (wire::LinkReport& report : all) {
    if (!absent_until_ || std::cmp_less_equal(report.lag_ms, (view.now - *absent_until_) / 1ms)) continue;
    report.lag_ms = (view.now - *absent_until_) / 1ms;
    report.catching_up = report.partitions;
  }
  return all;
}

}  // namespace starling::sites
