#include "kvcli/cluster/reclaim_command.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <thread>
#include <utility>

#include "base/time.hpp"
#include "kvcli/documents/administration.hpp"
#include "kvcli/output/output.hpp"

namespace starling::cli {
namespace {

/// Returns the status once no tombstone, expired key or hint is left, or their number has stopped falling.
api::Result<api::Status> await_reaping(api::Client& client) {
  constexpr int polls_without_progress_max = 6;       // longer than the period of the expiry sweep
  api::Result<api::Status> status = client.status();  // has the node ask the others
  std::uint64_t least = UINT64_MAX;
  for (int polls = 0; status && least > 0 && polls < polls_without_progress_max; ++polls) {
    std::this_thread::sleep_for(1s);
    status = client.status();
    if (!status) break;
    std::uint64_t rows = 0;
    for (const api::Garbage& garbage : status->garbage) rows += garbage.kind.ends_with("_bytes") ? 0 : garbage.amount;
    if (rows < least) polls = 0;
    least = std::min(least, rows);
  }
  return status;
}

struct ReclaimArguments {
  bool erase{};
};

std::string utc(std::uint64_t unix_ms) {
  return fmt::format("{:%F %T} UTC", fmt::gmtime(static_cast<std::time_t>(unix_ms / 1000)));
}

/// Returns the state once the members have erased up to `ordered_ms`, or have done all that they can.
api::Result<api::Erasure> await_erasure(api::Client& client, std::uint64_t ordered_ms) {
  constexpr int failures_max = 60;   // a node that restarts is back by then
  constexpr int idle_polls_max = 3;  // the reports of the other members are a poll old
  std::string last_word;
  for (int failures = 0, idle_polls = 0;; std::this_thread::sleep_for(1s)) {
    auto erasure = client.erasure();
    failures = erasure ? 0 : failures + 1;
    if (!erasure && failures < failures_max) continue;
    if (!erasure || erasure->erased_ms >= ordered_ms) return erasure;
    if (erasure->ordered_ms < ordered_ms) {  // this is another node, or it has lost the order
      const auto again = client.erase();
      if (!again) return std::unexpected(again.error());
      ordered_ms = std::min(ordered_ms, *again);
      continue;
    }
    idle_polls = erasure->in_progress ? 0 : idle_polls + 1;
    if (idle_polls == idle_polls_max) return erasure;
    if (erasure->delays.empty()) continue;
    if (const auto& delay = erasure->delays.front(); std::exchange(last_word, delay.waits_for) != delay.waits_for)
      say(delay.text);
  }
}

ExitCode erase(Session& session, api::Client& client) {
  const auto ordered_ms = client.erase();
  if (!ordered_ms) return report(ordered_ms.error());
  say("erasing what has been deleted so far; this takes a few minutes, and as long as the nodes need to rewrite their "
      "data. They go on if you interrupt this command");
  const auto erasure = await_erasure(client, *ordered_ms);
  if (!erasure) return report(erasure.error());
  const bool is_complete = erasure->erased_ms >= *ordered_ms;
  if (session.settings.format == Format::json) {
    print_as<documents::Erase>(is_complete, *erasure);
  } else if (is_complete) {
    print_line(fmt::format("Every member has erased the data that was deleted before {}.", utc(*ordered_ms)));
    print_line("That does not cover backups, exports, other sites, unfinished uploads, or the disks of removed nodes.");
  } else {
    print_line("The erasure is incomplete. Run this command again when these are resolved:");
    for (const auto& delay : erasure->delays) print_line("  " + delay.text);
  }
  return is_complete ? ExitCode::ok : ExitCode::unavailable;
}

ExitCode reclaim(Session& session, api::Client& client, const ReclaimArguments& arguments) {
  if (arguments.erase) return erase(session, client);
  const auto deleted = client.reclaim(std::max<std::chrono::milliseconds>(session.settings.timeout, 10min));
  if (!deleted) return report(deleted.error());
  const auto status = await_reaping(client);
  if (!status) return report(status.error());
  if (session.settings.format == Format::json) {
    print_as<documents::Reclaim>(*deleted, *status);
    return ExitCode::ok;
  }
  print_line(
      fmt::format("Large values deleted: {}. {} garbage is left.", *deleted, status->garbage.empty() ? "No" : "Some"));
  print_garbage(*status);
  print_line("Deleted data stays in the files for a while. To erase it now, run 'kvcli reclaim --erase'.");
  for (const std::string& warning : status->warnings) print_line("Warning: " + warning);
  return ExitCode::ok;
}

}  // namespace

void add_reclaim_command(const Builder& build) {
  const auto arguments = std::make_shared<ReclaimArguments>();
  build
      .command(build.app, "reclaim", "Collect garbage now, such as tombstones that are no longer needed", arguments,
               reclaim)
      ->add_flag("--erase", arguments->erase,
                 "Also erase deleted data from the files of all nodes, which rewrites them, and wait for that");
}

void print_erasure(const api::Erasure& erasure) {
  print_line(erasure.erased_ms
                 ? fmt::format("Data that was deleted before {} is erased from the disks.", utc(*erasure.erased_ms))
                 : "No erasure of deleted data has been completed yet.");
  if (!erasure.delays.empty()) print_line(fmt::format("Erasure: {}.", erasure.delays.front().text));
}

void print_garbage(const api::Status& status) {
  if (!status.garbage.empty()) print_line("");
  for (const api::Garbage& garbage : status.garbage) print_line(garbage.text + ".");
}

}  // namespace starling::cli
