#include "health/judge/links.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "membership/node_names.hpp"

namespace starling::health {
namespace {

constexpr std::uint64_t site_lag_ms_max = 30s / 1ms;
/// A reader of the feed confirms its position only with its next request.
constexpr std::uint64_t reader_lag_ms_max = 5min / 1ms;

void add_link_report(const wire::LinkReport& report, port::LinkStatus& link) {
  using State = port::LinkStatus::State;
  link.lag_ms = std::max(link.lag_ms.value_or(0), report.lag_ms);
  link.lag_bytes += report.lag_bytes;
  link.partitions_behind += std::max(report.catching_up, report.resyncing);
  // Two members that disagree about who is reachable report on the same partitions.
  link.partitions_unreported -= std::min(link.partitions_unreported, report.partitions);
  link.differing_buckets.insert(report.differing_buckets.begin(), report.differing_buckets.end());
  if (link.problem.empty() || report.refused) {
    link.problem = report.problem;
    link.key = report.key;
  }

  if (lags(link)) link.state = std::max(link.state, State::behind);
  if (link.partitions_behind > 0) link.state = std::max(link.state, State::catching_up);
  if (report.consumer && report.silent_ms > 0)
    link.last_read_ms = std::max(link.last_read_ms.value_or(0), report.silent_ms);
  link.partitions_unread += report.unread;
  if (link.partitions_unread > 0) link.state = std::max(link.state, State::absent);
  if (!report.problem.empty()) link.state = std::max(link.state, report.refused ? State::refused : State::down);
}

/// Adds the reports of all members. A problem that only some of them have, such as a missing route, names those.
void add_link_reports(const Roster& roster, Instant now, port::LinkStatus& link) {
  std::vector<NodeId> troubled, replaced;
  bool works_somewhere = false;
  for (const ring::Member& member : roster.ring().members()) {
    const wire::Reach* reach = roster.reaches.report_of(member.id, now);
    if (reach == nullptr) continue;
    for (const wire::LinkReport& report : reach->links) {
      if (report.name != link.name || report.consumer != link.is_consumer()) continue;
      link.has_discarded |= report.has_discarded;
      if (std::abs(report.skew_ms) > std::abs(link.skew_ms)) link.skew_ms = report.skew_ms;
      if (report.partitions == 0 && report.silent_ms > 0) replaced.push_back(member.id);
      if (report.partitions == 0) continue;
      add_link_report(report, link);
      if (member.id == roster.self) link.own = report;
      if (!report.problem.empty()) troubled.push_back(member.id);
      works_somewhere |= report.problem.empty();
    }
  }
  if (works_somewhere && !troubled.empty())
    link.problem = "only at " + membership::names_of(roster.membership, troubled) + ": " + link.problem;
  if (works_somewhere && !replaced.empty()) link.silent_nodes = membership::names_of(roster.membership, replaced);
  if (!link.lag_ms) link.state = std::max(link.state, port::LinkStatus::State::catching_up);
}

/// Returns the status of a link or consumer on which nobody has reported.
port::LinkStatus unreported_link(const auto& entry, port::LinkStatus::Direction direction, const ring::Ring& ring) {
  port::LinkStatus link{.name = entry.name, .direction = direction, .cluster = entry.cluster};
  link.suspended = entry.suspended;
  link.partitions_unreported = ring.partitions();
  if (entry.suspended) link.state = port::LinkStatus::State::suspended;
  if (entry.resume.is_pending())
    link.problem = "it resumes once the sites have been compared. If that takes long, 'kvcli link resume " +
                   entry.name + "' says why";
  else if (entry.paused)
    link.state = port::LinkStatus::State::paused;
  link.objection = entry.resume.objection;
  return link;
}

}  // namespace

std::vector<port::LinkStatus> judge_links(const Roster& roster, Instant now) {
  using Direction = port::LinkStatus::Direction;
  const ring::Ring& ring = roster.ring();
  std::vector<port::LinkStatus> links;
  for (const ring::Link& link : ring.policy().sites.links)
    links.emplace_back(unreported_link(link, Direction::from, ring)).addresses = link.addresses;
  for (const ring::Consumer& consumer : ring.policy().sites.consumers) {
    const Direction direction = consumer.is_site() ? Direction::to : Direction::feed;
    links.emplace_back(unreported_link(consumer, direction, ring)).user = consumer.user;
    links.back().buckets = consumer.buckets;
  }
  for (port::LinkStatus& link : links) {
    add_link_reports(roster, now, link);
    if (ring.policy().allows(ring::Feature::feed_segments) && link.partitions_unread > 0 &&
        link.partitions_unread + link.partitions_unreported < ring.partitions())
      link.problem = fmt::format("nobody reads {} of its {} partitions: start all of its workers",
                                 link.partitions_unread, ring.partitions());
  }
  return links;
}

bool lags(const port::LinkStatus& link) {
  return link.lag_ms > (link.direction == port::LinkStatus::Direction::feed ? reader_lag_ms_max : site_lag_ms_max);
}

}  // namespace starling::health
