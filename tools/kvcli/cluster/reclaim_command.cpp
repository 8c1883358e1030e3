#include "kvcli/cluster/reclaim_command.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <thread>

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

ExitCode reclaim(Session& session, api::Client& client) {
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
  for (const std::string& warning : status->warnings) print_line("Warning: " + warning);
  return ExitCode::ok;
}

}  // namespace

void add_reclaim_command(const Builder& build) {
  build.command(build.app, "reclaim", "Collect garbage now, such as tombstones that are no longer needed", reclaim);
}

void print_garbage(const api::Status& status) {
  if (!status.garbage.empty()) print_line("");
  for (const api::Garbage& garbage : status.garbage) print_line(garbage.text + ".");
}

}  // namespace starling::cli
