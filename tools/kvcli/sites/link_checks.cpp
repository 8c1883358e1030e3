// `link wait` and `link verify`, which repeat a call until its cursor is empty.

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/words.hpp"
#include "kvcli/output/json_of.hpp"
#include "kvcli/output/progress.hpp"
#include "kvcli/sites/commands.hpp"

namespace starling::cli {
namespace {

constexpr std::size_t listed_differences_max = 100;
constexpr std::chrono::milliseconds wait_call_max = 30s;

std::string pending_text(const api::LinkProgress& progress) {
  std::vector<std::string> links;
  for (const api::PendingLink& link : progress.pending) {
    links.push_back(fmt::format("{} partition{} {} {}", link.partitions, link.partitions == 1 ? "" : "s",
                                link.direction, link.name));
    if (link.bytes > 0) links.back() += ", about " + bytes_in_words(link.bytes);
    if (!link.problem.empty()) links.back() += " (" + link.problem + ")";
  }
  return fmt::format("waiting for {}", fmt::join(links, "; "));
}

void add_compared_part(const api::LinkComparison& part, api::LinkComparison& total) {
  total.name = part.name;
  total.cursor = part.cursor;
  total.keys += part.keys;
  total.in_flight += part.in_flight;
  total.differing += part.differing;
  for (const api::LinkDifference& difference : part.differences)
    if (total.differences.size() < listed_differences_max) total.differences.push_back(difference);
}

/// Says so if a link with the site is not running, because its waiting writes then count as differences.
void print_stopped_links(api::Client& client, const std::string& site) {
  const auto status = client.status();
  if (!status) return;
  for (const api::LinkStatus& link : status->links)
    if (link.name == site && (link.state == "paused" || link.state == "suspended" || link.state == "refused"))
      print_line(fmt::format("The link {} {} is {}, so these keys may only be waiting: see 'kvcli link list'.",
                             link.direction, site, link.state));
}

void print_differences(api::Client& client, const api::LinkComparison& total, bool repairs) {
  Table table({"BUCKET", "COLLECTION", "KEY", "KIND", "DIFFERENCE"});
  for (api::LinkDifference difference : total.differences) {
    std::ranges::replace(difference.kind, '_', ' ');
    table.add({difference.bucket.empty() ? "''" : difference.bucket, difference.collection, difference.key,
               difference.atomic ? "atomic" : "plain", difference.kind});
  }
  table.print();
  print_line(fmt::format("{} of {} keys differ from {}.", total.differing, total.keys, total.name));
  print_stopped_links(client, total.name);
  print_line(repairs
                 ? "Their partitions are resyncing: run 'kvcli link wait', and verify again."
                 : "Writes made here reach that site only if it has a link too. Otherwise, --repair starts a resync.");
  if (std::ranges::any_of(total.differences, &api::LinkDifference::atomic))
    print_line("A site copies atomic keys only over a direct link from their home: see 'kvcli link list'.");
  const auto is_missing_here = [](const api::LinkDifference& one) { return !one.atomic && one.kind == "only_there"; };
  if (std::ranges::any_of(total.differences, is_missing_here))
    print_line(fmt::format("No resync brings back a key that was deleted or has expired here: write it again at {}.",
                           total.name));
}

}  // namespace

ExitCode wait_for_links(Session& session, api::Client& client, const LinkArguments& arguments) {
  const bool has_limit = arguments.wait_max != std::chrono::milliseconds::max();
  const auto wait_max = !has_limit && session.settings.timeout_chosen ? session.settings.timeout : arguments.wait_max;
  const auto began = std::chrono::steady_clock::now();
  const auto has_time = [&] {
    return std::chrono::floor<std::chrono::milliseconds>(std::chrono::steady_clock::now() - began) < wait_max;
  };
  const auto timeout = std::clamp(wait_max, 1000ms, wait_call_max);
  Progress progress("partitions", 3s);
  auto reached = api::Links(client).wait(arguments.name, {}, timeout);
  while (reached && !reached->pending.empty() && has_time()) {
    progress.show_share(std::nullopt, pending_text(*reached));
    reached = api::Links(client).wait(arguments.name, reached->cursor, timeout);
  }
  progress.clear();
  if (!reached) return report_link_error(reached.error());

  if (session.settings.format == Format::json) print_json(json_of(*reached));
  if (!reached->pending.empty())
    return report_link_error({.code = api::ErrorCode::timed_out, .message = "still " + pending_text(*reached)});
  if (session.settings.format != Format::json) print_line("All earlier writes have crossed.");
  return ExitCode::ok;
}

ExitCode verify_link(Session& session, api::Client& client, const LinkArguments& arguments) {
  Progress progress("keys", 3s);
  api::LinkComparison total;
  do {
    const auto part = links_of(session, client).verify(arguments.name, total.cursor, arguments.repair);
    if (!part) {
      progress.clear();
      const std::string advice = total.cursor.empty() ? "" : "; check 'kvcli link list', and verify again";
      return report_link_error({.code = part.error().code, .message = part.error().message + advice});
    }
    add_compared_part(*part, total);
    progress.show_share(std::nullopt,
                        fmt::format("{} keys compared, {} partitions left", total.keys, part->partitions_left));
  } while (!total.cursor.empty());
  progress.clear();

  if (session.settings.format == Format::json)
    print_json(json_of(total));
  else if (total.differing > 0)
    print_differences(client, total, arguments.repair);
  else if (total.in_flight > 0)
    print_line(
        fmt::format("{} keys were compared with {}. {} have writes that are still crossing, and all others are equal.",
                    total.keys, total.name, total.in_flight));
  else if (total.keys == 1)
    print_line(fmt::format("The only key is equal here and at {}.", total.name));
  else
    print_line(fmt::format("All {} keys are equal here and at {}.", total.keys, total.name));
  return total.differing == 0 ? ExitCode::ok : ExitCode::error;
}

}  // namespace starling::cli
