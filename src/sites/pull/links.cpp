#include "sites/pull/links.hpp"

#include <algorithm>
#include <utility>

namespace starling::sites {

Links::Links(feed::Feed& feed, homes::Service& homes)
    : feed_(feed), runner_(feed.runner()), homes_(homes), large_rows_(feed) {
  runner_.serve<wire::LinkProgress>(
      [this](NodeId, const wire::LinkProgress& request, const auto& then) { then(progress(request)); });
  runner_.serve<wire::LinkResync>([this](NodeId, const wire::LinkResync& request, const auto& then) {
    resync(request);
    then(wire::Acknowledged{});
  });
}

void Links::poll() {
  const ring::Sites& sites = runner_.ring().policy().sites;
  const auto unknown_before = std::exchange(unknown_since_, {});
  if (is_stopped_ || (sites.empty() && links_.empty())) return;
  pulled_ = runner_.ring().partitions_of(runner_.self());
  std::erase_if(pulled_, [this](PartitionId id) { return !feed_.is_puller(id); });

  for (const ring::Consumer& consumer : sites.consumers) {
    if (std::ranges::all_of(pulled_, [&](PartitionId id) { return progress_of(consumer, id).delivered_ms != 0; }))
      continue;
    const auto before = unknown_before.find(consumer.name);
    unknown_since_[consumer.name] = before != unknown_before.end() ? before->second : runner_.now();
  }
  follow_policy();
  if (!links_.empty() && !std::exchange(is_surveying_, true))
    runner_.store<storage::SurveyAnswer>(storage::Survey{pulled_}, std::bind_front(&Links::on_surveyed, this));
}

void Links::follow_policy() {
  auto former = std::exchange(links_, {});
  std::vector<homes::Assignment> assignments;
  for (const ring::Link& named : runner_.ring().policy().sites.links) {
    if (is_stopped_) break;
    links_.insert(former.extract(named.cluster));
    std::shared_ptr<Link>& link = links_[named.cluster];
    if (!link) link = std::make_shared<Link>(feed_, named.cluster, large_rows_, homes_);
    assignments.push_back({{named.name, named.cluster, endpoint_of(named)}, pulled_, !named.paused});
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

void Links::resync(const wire::LinkResync& request) {
  if (!links_.contains(request.source)) return;
  for (const PartitionId partition : request.partitions) {
    links_.at(request.source)->resync(partition);
    homes_.resync(request.source, partition);
  }
}

wire::Confirmation Links::progress_of(const ring::Consumer& consumer, PartitionId partition) const {
  const wire::Confirmation* known = feed_.progress().confirmation(consumer.name, partition);
  if (known == nullptr) return {partition};
  return {.partition = partition, .delivered_ms = known->delivered_ms, .bytes_left = known->bytes_left};
}

wire::LinkProgressReply Links::progress(const wire::LinkProgress& request) const {
  wire::LinkProgressReply reply;
  if (request.consumer) {
    if (const ring::Consumer* consumer = runner_.ring().policy().sites.find_consumer(request.site))
      for (const PartitionId id : pulled_) reply.partitions.push_back(progress_of(*consumer, id));
  } else if (links_.contains(request.site)) {
    const Link& link = *links_.at(request.site);
    reply.partitions = link.progress();
    if (const auto error = link.problem(runner_.now())) {
      reply.problem = error->message;
      reply.refused = is_refusal(*error);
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
    for (const PartitionId id : pulled_)
      add_progress(report, progress_of(consumer, id), view.time.earliest.unix_ms, unknown_lag);
  }
  return all;
}

}  // namespace starling::sites
