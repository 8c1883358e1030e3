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
  if (link.lag_bytes > 0 && !link.buckets.empty()) return "at most " + bytes_in_words(link.lag_bytes);
  return link.lag_bytes > 0 || link.state == "running" || is_informed ? bytes_in_words(link.lag_bytes) : "unknown";
}

std::vector<std::string> link_cells(const api::LinkStatus& link) {
  std::string state = link.state;
  std::ranges::replace(state, '_', ' ');
  return {link.name, link.direction, state, link_lag_text(link), link_backlog_text(link)};
}

void print_consumers(const std::vector<api::LinkStatus>& consumers) {
  Table table({"NAME", "DIRECTION", "STATE", "LAG", "WAITING", "LAST READ", "OWNER", "BUCKETS"});
  for (const api::LinkStatus& consumer : consumers) {
    std::vector<std::string> cells = link_cells(consumer);
    std::vector<std::string> buckets = consumer.buckets;
    std::ranges::replace(buckets, "", "''");
    cells.push_back(consumer.last_read ? in_words(std::chrono::ceil<std::chrono::seconds>(*consumer.last_read)) + " ago"
                                       : "unknown");
    cells.push_back(consumer.user.empty() ? "-" : consumer.user);
    cells.push_back(buckets.empty() ? "(all)" : fmt::format("{}", fmt::join(buckets, ",")));
    table.add(std::move(cells));
  }
  table.print();
}

ExitCode print_link_list(const Session& session, const api::Status& status, const auto& print_table,
                         std::string_view if_none) {
  if (session.settings.format == Format::json) {
    print_as<documents::LinkList>(status);
  } else if (status.links.empty()) {
    say(if_none);
  } else {
    print_table(status.links);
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
    std::vector<std::string> cells = link_cells(link);
    cells.push_back(fmt::format("{}", fmt::join(link.addresses, ",")));
    table.add(std::move(cells));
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
  return print_link_list(session, *status, print_links, "this cluster has no links; 'kvcli link add' makes one");
}

ExitCode list_consumers(Session& session, api::Client& client) {
  auto status = status_with_usage(client);
  if (!status) return report(status.error());
  std::erase_if(status->links, [](const api::LinkStatus& link) { return link.direction != "feed"; });
  status->homes.clear();
  return print_link_list(session, *status, print_consumers, "the feed has no consumers; 'kvcli feed add' makes one");
}

}  // namespace starling::cli
