#include <fmt/format.h>

#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <system_error>

#include "client/error.hpp"
#include "kvbench/flags.hpp"
#include "kvbench/prepare.hpp"
#include "kvbench/report.hpp"
#include "kvbench/run.hpp"

namespace {

using namespace starling;
using namespace starling::bench;

constexpr int failed = 1;
constexpr int misused = 2;
constexpr std::uint32_t floor_batch_max = 64;

int complain(std::string_view words) {
  fmt::print(stderr, "kvbench: {}\n", words);
  return failed;
}

/// In a directory of its own below the one that was named, which is gone afterwards.
Result<tools::FloorReport> floor_in_scratch(tools::FloorPlan plan) {
  std::string scratch = (plan.directory / "kvbench-floor.XXXXXX").string();
  if (!mkdtemp(scratch.data()))
    return fail(ErrorCode::invalid, "no directory can be made in " + plan.directory.string());
  plan.directory = scratch;
  Result<tools::FloorReport> figures = tools::measure_floor(plan);
  std::error_code ignored;  // the figures are good, whatever stays behind
  std::filesystem::remove_all(scratch, ignored);
  return figures;
}

api::ClientOptions client_options(const Plan& plan) {
  return {
      .nodes = plan.nodes, .fail_fast = true, .name = "kvbench", .login = plan.login, .cluster_key = plan.cluster_key, .zone = plan.zone};
}

/// Returns the live members of the plan's zone, followed by the other nodes that the plan names.
std::vector<client::HostPort> nodes_to_use(const Plan& plan, const api::RingInfo& ring) {
  std::vector<client::HostPort> near;
  for (const api::Member& member : ring.members) {
    if (plan.zone.empty() || member.zone != plan.zone || member.state != "alive") continue;
    if (const auto address = client::parse_host_port(member.client_address)) near.push_back(*address);
  }
  std::vector<client::HostPort> nodes = near;
  for (const std::string& node : plan.nodes) {
    const client::HostPort address = client::parse_host_port(node).value();
    if (std::ranges::find(near, address) == near.end()) nodes.push_back(address);
  }
  return nodes;
}

Result<Tally> run(const Plan& plan, api::Client& client, api::RingInfo ring) {
  std::vector<client::HostPort> nodes = nodes_to_use(plan, ring);
  Result<client::Credentials> credentials = client::Credentials::load(client_options(plan), nodes);
  if (!credentials) return std::unexpected(credentials.error());
  Ledger ledger(plan.tracks_keys() ? plan.keys : 0, plan.value_bytes, plan.values == "json");
  if (plan.atomic() || plan.ttl || plan.replace || plan.collections > 0) {
    // Older nodes would ignore the options. A user without the role monitor may not ask, but implies a newer cluster.
    if (const auto status = client.status(); status && !status->upgrade_finished)
      return fail(ErrorCode::unsupported, "this workload needs 'kvcli cluster upgrade finish'");
  }
  if (plan.workload == Workload::atomic_cas) {
    if (const auto learnt = learn_versions(client, plan, ledger); !learnt)
      return fail(ErrorCode::unavailable, "the scan before the run: " + learnt.error().message);
  }
  if (needs_contexts(plan.workload) && !plan.replace) {
    api::Result<std::uint64_t> found = learn_contexts(client, plan, ledger);
    if (!found) return fail(ErrorCode::unavailable, "the scan before the run: " + found.error().message);
    if (*found < plan.keys)
      fmt::print(stderr, "kvbench: {} of {} keys are there; run --workload load first for all\n", *found, plan.keys);
  }
  try {
    return Run(plan, *std::move(credentials), std::move(nodes), std::move(ring), ledger).go();
  } catch (const std::system_error& error) {
    return fail(ErrorCode::overloaded, fmt::format("this process lacks resources for the run: {}", error.what()));
  }
}

int run_and_report(const Asked& asked) {
  api::Result<api::Client> client = api::Client::open(client_options(asked.plan));
  if (!client) return complain(client.error().message);
  api::Result<api::RingInfo> ring = client->ring();
  if (!ring) return complain(ring.error().message);
  std::optional<Floor> floor;
  if (ring->assignment.empty()) return complain("this node is in no cluster yet: kvcli cluster init");
  if (!asked.plan.floor_directory.empty()) {
    auto replicas = static_cast<std::uint32_t>(ring->assignment.front().size());
    floor = Floor{{}, replicas, replicas / 2 + 1, asked.floor.batch};
  }
  Result<Tally> tally = run(asked.plan, *client, *std::move(ring));
  if (!tally) return complain(tally.error().message);
  if (floor) {
    Result<tools::FloorReport> figures = floor_in_scratch(asked.floor);
    if (!figures) return complain(figures.error().message);
    floor->figures = *figures;
  }
  print_report(asked.plan, *tally, floor);
  if (!kept_up(*tally)) return complain("less than 95 % of what was offered was done");
  if (tally->wrong_ranges > 0)
    return complain("queries returned wrong items; check that the load had the same --keys and --collections");
  return tally->stale > 0 ? complain("there were stale reads") : 0;
}

int floor_alone(const Asked& asked) {
  Result<tools::FloorReport> figures = floor_in_scratch(asked.floor);
  if (!figures) return complain(figures.error().message);
  print_floor(*figures, asked.plan.json);
  return 0;
}

int forget(const tools::ForgetPlan& plan) {
  const Result<std::uint64_t> forgotten = tools::forget_writes(plan);
  if (!forgotten) return complain(forgotten.error().message);
  fmt::print("{} writes forgotten\n", *forgotten);
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  Asked asked;
  auto flags = program_flags(asked);
  try {
    flags->parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return flags->exit(error, std::cout, std::cerr) == 0 ? 0 : misused;
  }
  if (asked.command == Asked::Command::floor) return floor_alone(asked);
  if (asked.command == Asked::Command::forget) return forget(asked.forget);
  asked.floor.directory = asked.plan.floor_directory;
  asked.floor.keys = asked.plan.keys;
  asked.floor.value_bytes = asked.plan.value_bytes;
  // What the replicas of a busy cluster can commit together: all that is under way.
  asked.floor.batch = std::min(asked.plan.in_flight_max(), floor_batch_max);
  return run_and_report(asked);
}
