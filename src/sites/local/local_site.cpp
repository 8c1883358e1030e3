#include "sites/local/local_site.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sites/source/site_read.hpp"

namespace starling::sites {
namespace {

/// Nodes notice a cut of the whole link at different times, and should not trade their partitions meanwhile.
constexpr std::uint64_t lost_route_ms = 10'000;

/// Fails unless each entry names another partition of the ring.
template <class Entry>
Result<> check_partition_list(const std::vector<Entry>& entries, const ring::Ring& ring) {
  std::set<PartitionId> named;
  for (const Entry& entry : entries)
    if (entry.partition.value >= ring.partitions() || !named.insert(entry.partition).second)
      return fail(ErrorCode::invalid, fmt::format("partition {} is named twice, or is not among the cluster's {}",
                                                  entry.partition.value, ring.partitions()));
  return {};
}

/// Sends each owner a `Request` with the entries of its partitions. The next report makes up for one that is lost.
template <class Request, class Entry>
void report_to_owners(Runner& runner, const auto& subject, const std::vector<Entry>& entries, const auto&... more) {
  std::map<NodeId, std::vector<Entry>> shares;
  for (const Entry& entry : entries)
    for (const NodeId owner : runner.ring().owners(entry.partition)) shares[owner].push_back(entry);
  for (auto& [owner, share] : shares)
    runner.ask(owner, Request{subject, std::move(share), more...}, [](const Result<wire::Acknowledged>&) {});
}

/// Returns wire::LinkReport::silent_ms. A node without a report has nothing to announce.
std::uint64_t silence_in(const wire::Reach* report, const ring::Link* link) {
  if (report == nullptr || link == nullptr) return 0;
  const auto is_of_link = [&](const wire::LinkReport& one) { return !one.consumer && one.name == link->name; };
  const auto found = std::ranges::find_if(report->links, is_of_link);
  return found != report->links.end() ? found->silent_ms : 0;
}

}  // namespace

LocalSite::LocalSite(wire::ReplicaBoot boot, const std::set<PartitionId>& recovering, const health::Reaches& reaches)
    : recovering_(recovering),
      reaches_(reaches),
      runner_(boot.node, boot.nonce),
      replica_(runner_, recovering, writes_, progress_) {
  serve_sites<wire::SiteRead>(std::bind_front(&LocalSite::on_read, this));
  serve_sites<wire::SiteCheckpoint>(std::bind_front(&LocalSite::on_checkpoint, this));
}

bool LocalSite::is_puller(PartitionId partition, ClusterId source) const {
  if (recovering_.contains(partition)) return false;
  struct Candidate {
    NodeId node;
    bool is_limited{};
    std::uint64_t silent_ms{};
  };
  const port::View& view = runner_.view();
  std::vector<Candidate> candidates;
  for (const NodeId node : view.ring.preference_list(partition)) {
    const wire::Reach* report = reaches_.report_of(node, view.now);
    const bool is_recovering = report != nullptr && std::ranges::binary_search(report->recovering, partition);
    if (!view.peers.reachable(node) || view.ring.is_fenced(node) || is_recovering) continue;
    const bool is_limited = view.has_slow_disk(node) || (report != nullptr && !report->limitation.empty());
    candidates.push_back({node, is_limited, silence_in(report, view.ring.policy().sites.find_link(source))});
  }
  if (std::ranges::count(candidates, 0U, &Candidate::silent_ms) > 0)
    std::erase_if(candidates, [](const Candidate& one) { return one.silent_ms >= lost_route_ms; });
  return !candidates.empty() && std::ranges::min(candidates, {}, &Candidate::is_limited).node == runner_.self();
}

void LocalSite::survey(const std::vector<PartitionId>& partitions, std::function<void(std::vector<Surveyed>)> then,
                       bool closes_gaps) {
  const auto known = closes_gaps ? std::optional(causal::Seen()) : std::nullopt;
  std::vector<wire::ReplicaSurvey::Partition> asked;
  for (const PartitionId partition : partitions) asked.push_back({partition, runner_.ring().version(partition), known});
  survey_replicas(runner_, asked, std::move(then));
}

void LocalSite::confirm(const std::string& consumer, const std::vector<wire::Confirmation>& confirmations,
                        const std::optional<Bytes>& bucket) {
  report_to_owners<wire::ConsumerConfirmed>(runner_, consumer, confirmations, bucket);
}

void LocalSite::deliver(ClusterId source, const std::vector<wire::LinkDelivered::Partition>& partitions,
                        const std::optional<wire::Neighbours>& neighbours) {
  report_to_owners<wire::LinkDelivered>(runner_, source, partitions, neighbours);
}

void LocalSite::poll() {
  const port::View& view = runner_.view();
  progress_.poll(view.ring.policy().sites, view.time.latest.value_or(WallTime()));
  // The clocks may have been ahead.
  if (view.time.latest && (running_since_ms_ == 0 || view.time.latest->unix_ms < running_since_ms_))
    running_since_ms_ = view.time.latest->unix_ms;
  if (!view.ring.policy().sites.has_other_site()) return;
  const std::uint64_t now_ms = view.time.earliest.unix_ms;
  storage::Survey survey{progress_.without_closing_dots(view.ring.partitions_of(runner_.self()), now_ms)};
  std::erase_if(survey.partitions, [this](PartitionId id) { return recovering_.contains(id); });
  if (survey.partitions.empty()) return;
  runner_.store<storage::SurveyAnswer>(std::move(survey), [this, now_ms](const Result<storage::SurveyAnswer>& answer) {
    if (!answer) return;
    for (const storage::PartitionSurvey& one : answer->partitions)
      progress_.add_closing_dots(one.partition, one.seen, now_ms);
  });
}

void LocalSite::on_read(const Caller& caller, wire::SiteRead request, Callback<wire::SiteReadReply> then) {
  if (auto checked = check_partition_list(request.partitions, runner_.ring()); !checked)
    return then(std::unexpected(checked.error()));
  read_for_site(runner_, writes_, caller.site, std::move(request), std::move(then));
}

void LocalSite::on_checkpoint(const Caller& caller, wire::SiteCheckpoint request,
                              Callback<wire::SiteCheckpointReply> then) {
  const ring::Ring& ring = runner_.ring();
  if (auto checked = check_partition_list(request.confirmations, ring); !checked)
    return then(std::unexpected(checked.error()));
  std::optional<wire::Moment> previous;
  for (wire::Confirmation& confirmed : request.confirmations) {
    if (!confirmed.delivered_at) confirmed.delivered_at = previous;
    previous = confirmed.delivered_at;
  }
  confirm(caller.consumer, request.confirmations);

  std::vector<wire::ReplicaSurvey::Partition> asked;
  for (wire::Confirmation& confirmed : request.confirmations)
    asked.push_back({confirmed.partition, ring.version(confirmed.partition), std::move(confirmed.seen)});
  // A write that was done by this time is at a majority already, so the survey meets it.
  wire::SiteCheckpointReply reply{runner_.view().time.earliest.unix_ms, runner_.moment(runner_.now())};
  reply.neighbours = progress_.neighbours(ring);
  survey_replicas(runner_, asked,
                  [reply, sink = caller.site, then = std::move(then)](std::vector<Surveyed> surveyed) mutable {
                    for (Surveyed& one : surveyed) {
                      std::erase_if(one.upstream, [&](const wire::Delivery& from) { return from.site == sink; });
                      reply.partitions.push_back({one.partition, std::move(one.by_any), std::move(one.upstream)});
                    }
                    then(std::move(reply));
                  });
}

}  // namespace starling::sites
