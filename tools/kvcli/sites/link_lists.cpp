// The tables of links, consumers and homes.

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/words.hpp"
#include "kvcli/documents/administration.hpp"
#include "kvcli/session/full_status.hpp"
#include "kvcli/sites/commands.hpp"

namespace starling::cli {
namespace {

std::string link_lag_text(const api::LinkStatus& link) {
  if (!link.lag) return "unknown";
  const std::chrono::duration<double> seconds = *link.lag;
  const std::string time = *link.lag < 10s ? fmt::format("{:.1f} s", seconds.count()) : in_words(*link.lag);
  return link.partitions_behind + link.partitions_unreported > 0 ? "at least " + time : time;
}

/// A sink that does not hear from its source cannot tell that nothing waits, nor can a source without a confirmation.
std::string link_backlog_text(const api::LinkStatus& link) {
  const bool is_informed = link.direction != "from" && link.partitions_behind + link.partitions_unreported == 0;
  return link.lag_bytes > 0 || link.state == "running" || is_informed ? bytes_in_words(link.lag_bytes) : "unknown";
}

ExitCode print_link_list(const Session& session, const api::Status& status, std::string_view if_none) {
  if (session.settings.format == Format::json) {
    print_as<documents::LinkList>(status);
  } else if (status.links.empty()) {
    say(if_none);
  } else {
    print_links(status.links);
    for (const api::LinkStatus& link : status.links)
      if (!link.problem.empty()) print_line(fmt::format("! {}: {}", link.name, link.problem));
    print_homes(status.homes);
  }
  return ExitCode::ok;
}

}  // namespace

void print_links(const std::vector<api::LinkStatus>& links) {
  Table table({"NAME", "DIRECTION", "STATE", "LAG", "WAITING", links.front().addresses.empty() ? "" : "ADDRESSES"});
  for (const api::LinkStatus& link : links) {
    std::string state = link.state;
    std::ranges::replace(state, '_', ' ');
    table.add({link.name, link.direction, state, link_lag_text(link), link_backlog_text(link),
               fmt::format("{}", fmt::join(link.addresses, ","))});
  }
  table.print();
}

void print_homes(const std::vector<api::HomeStatus>& homes) {
  if (homes.empty()) return;
  Table table({"ATOMIC KEYS OF", "HOME"});
  for (const api::HomeStatus& home : homes) {
    const std::string buckets = home.bucket.value_or(homes.size() == 1 ? "all buckets" : "other buckets");
    table.add({buckets.empty() ? "''" : buckets, home.site + (home.moving ? " (moving)" : "")});
  }
  print_line("");
  table.print();
}

ExitCode list_links(Session& session, api::Client& client) {
  const auto status = status_with_usage(client);
  if (!status) return report(status.error());
  return print_link_list(session, *status, "this cluster has no links; 'kvcli link add' makes one");
}

ExitCode list_consumers(Session& session, api::Client& client) {
  auto status = status_with_usage(client);
  if (!status) return report(status.error());
  std::erase_if(status->links, [](const api::LinkStatus& link) { return link.direction != "feed"; });
  status->homes.clear();
  return print_link_list(session, *status, "the feed has no consumers; 'kvcli feed add' makes one");
}

}  // namespace starling::cli
