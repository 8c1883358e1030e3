#include "health/report/sites.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <set>
#include <utility>

#include "base/printable.hpp"
#include "base/words.hpp"
#include "format/discarded_writes.hpp"
#include "health/judge/links.hpp"
#include "membership/node_names.hpp"

namespace starling::health {
namespace {

/// Returns why a link lags, or where to find out.
std::string lag_cause(const port::LinkStatus& link) {
  if (!link.problem.empty()) return link.problem;
  if (link.direction == port::LinkStatus::Direction::feed)
    return fmt::format("start its reader, or run 'kvcli feed remove {}'", link.name);
  if (link.is_consumer()) return "check that site with 'kvcli link list'";
  if (link.partitions_behind == 1) return "one partition is catching up";
  if (link.partitions_behind > 1) return fmt::format("{} partitions are catching up", link.partitions_behind);
  return "check the bandwidth between the sites, and the status of both";
}

/// Returns the rest of a sentence about the link, or nothing if it works.
std::string link_fault(const port::LinkStatus& link) {
  using State = port::LinkStatus::State;
  if (!link.objection.empty())
    return fmt::format("stays paused: {}. 'kvcli link resume {}' compares the sites again", link.objection, link.name);
  if (link.state == State::paused) return fmt::format("is paused: 'kvcli link resume {}' continues it", link.name);
  if (link.state == State::refused) return "has stopped: " + link.problem;
  if (link.suspended) return "is suspended until it has caught up, so no tombstone waits for it: " + lag_cause(link);
  if (link.state != State::down && !lags(link)) return {};
  return fmt::format("is {}{} behind: {}", link.state == State::down ? "down, and " : "",
                     in_words(std::chrono::milliseconds(link.lag_ms.value_or(0))), lag_cause(link));
}

void warn_of_link(const port::LinkStatus& link, std::vector<std::string>& warnings) {
  if (const std::string fault = link_fault(link); !fault.empty()) warnings.push_back(link.title() + " " + fault);
  if (!link.silent_nodes.empty())
    warnings.push_back(fmt::format("site '{}' does not answer {}, so other nodes pull in its place: check the route",
                                   link.name, link.silent_nodes));
  if (std::abs(link.skew_ms) > wire::site_skew_ms_max)
    warnings.push_back(fmt::format(
        "the clocks here are at least {} {} those of site '{}', so values expire at different times: synchronise them",
        in_words(std::chrono::milliseconds(std::abs(link.skew_ms))), link.skew_ms > 0 ? "ahead of" : "behind",
        link.name));
  std::vector<std::string> buckets;
  for (const Bytes& bucket : link.differing_buckets) buckets.push_back(fmt::format("'{}'", printable(bucket)));
  if (buckets.empty()) return;
  warnings.push_back(
      fmt::format("site '{}' has other defaults for the bucket{} {}. Defaults do not cross a link: "
                  "compare 'kvcli bucket list' at both sites, and run 'kvcli bucket set'",
                  link.name, buckets.size() == 1 ? "" : "s", membership::listed(buckets)));
}

void add_homes(const ring::Ring& ring, port::StatusReply& status) {
  const ring::Sites& sites = ring.policy().sites;
  std::set<std::string> warnings;
  const auto add = [&](std::optional<Bytes> bucket, const ring::Home& home) {
    const bool is_here = home.site == ring.cluster() || home.site == ClusterId();
    const std::string site = is_here ? std::string(ring::own_site_name) : sites.name_of(home.site);
    status.homes.push_back({std::move(bucket), site, home.moving});
    if (!is_here && sites.find_link(home.site) == nullptr)
      warnings.insert(
          fmt::format("site '{0}' is the home of some atomic keys, but no link copies them from there: "
                      "add one, or run 'kvcli link promote --from {0}'",
                      site));
  };
  for (const auto& [bucket, home] : sites.homes.buckets) add(bucket, home);
  add(std::nullopt, sites.homes.others);
  status.warnings.insert(status.warnings.end(), warnings.begin(), warnings.end());
  if (std::ranges::any_of(status.homes, &port::HomeStatus::moving))
    status.problems.push_back({"some atomic keys take no writes while their home moves",
                               "see 'kvcli link list'. An interrupted move is undone within a minute. If this lasts, "
                               "restore the link, or take over with 'kvcli link promote --force'"});
}

}  // namespace

void add_sites(const Roster& roster, Instant now, port::StatusReply& status) {
  status.links = judge_links(roster, now);
  for (const port::LinkStatus& link : status.links) warn_of_link(link, status.warnings);
  if (std::ranges::any_of(status.links, &port::LinkStatus::has_discarded))
    status.warnings.push_back(fmt::format(
        "a failover or a rollback has discarded atomic writes, which are kept for {0} days. More may follow "
        "until 'kvcli link wait' has succeeded. Then save them with 'kvcli export --bucket {1} FILE', and "
        "end this warning with 'kvcli bucket clear {1}'",
        format::discarded_ttl_days, format::discarded_bucket));
  // An interrupted `link add` can leave homes without a link.
  const ring::Sites& sites = roster.ring().policy().sites;
  if (sites.has_other_site() || sites.homes.is_shared()) add_homes(roster.ring(), status);
}

}  // namespace starling::health
