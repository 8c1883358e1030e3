#include "sim/young_size.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "base/printable.hpp"
#include "sim/settling.hpp"
#include "sim/world/rings.hpp"

namespace starling::sim {
namespace {

constexpr const char* rule_name = "young size";
/// The record of a delete stays for two minutes, and then waits for a round of anti-entropy.
constexpr Duration shrinking_time_max = 10min;
constexpr Duration settling_time_max = 1min;
constexpr Duration round_period = 20s;

/// Calls `visit` with each host that is ready.
void for_each_ready(World& world, const auto& visit) {
  for (HostIndex host = 0; host < world.hosts(); ++host)
    if (world.in_service(host) && world.host(host).ready()) visit(host);
}

}  // namespace

void install_newest_release(World& world) {
  for_each_ready(world, [&](HostIndex index) {
    Host& host = world.host(index);
    const bool is_newest = host.hello().newest == wire::newest_version;
    host.pin_newest_release();
    if (is_newest) return;
    host.kill();
    host.start();
    world.run_for(5s);
  });
}

void tidy_up(World& world) {
  HostIndex host = 0;
  while (host < world.hosts() && !world.host(host).ready()) ++host;
  if (host == world.hosts()) return;
  const ring::Policy policy = *world.host(host).policy();
  port::ChangeRequest removal = forced_removal_of_the_lost(world, ring_at(world, host).value());
  if (!ring_at(world, host)->settled()) {
    (void)Settling(world, settling_time_max).run();
  } else if (!removal.nodes.empty()) {
    removal.force = false;
    removal.skip_checks = true;
    const auto reply = world.ask(host, removal);
    if (!reply || std::holds_alternative<port::Failure>(*reply))
      world.ask(host, forced_removal_of_the_lost(world, ring_at(world, host).value()));
  } else if (policy.upgrade_pending()) {
    world.ask(host, port::PolicyRequest{{.kind = ring::PolicyChange::Kind::finish_upgrade}});
  } else if (const auto reader = std::ranges::find(policy.sites.consumers, false, &ring::Consumer::is_site);
             reader != policy.sites.consumers.end()) {
    const ring::SitesChange change{.kind = ring::SitesChange::Kind::remove, .name = reader->name};
    world.ask(host, port::PolicyRequest{ring::policy_change(change)});
  }
}

namespace {

std::vector<storage::ScannedRow> plain_rows(Host& host, const ring::Ring& ring) {
  std::vector<storage::ScannedRow> rows;
  for (const PartitionId partition : ring.partitions_of(host.id())) {
    storage::Scan scan{.partition = partition,
                       .first = ring.first_token(partition),
                       .last = ring.last_token(partition),
                       .rows_max = std::numeric_limits<std::uint32_t>::max(),
                       .bytes_max = std::numeric_limits<std::uint32_t>::max()};
    while (auto answer = host.disk().look(scan)) {
      auto& page = std::get<storage::ScanAnswer>(*answer);
      for (storage::ScannedRow& row : page.rows)
        if (ring::holds_plain_values(row.key.kind)) rows.push_back(std::move(row));
      if (page.complete_to.bytes.empty()) break;
      scan.after = page.complete_to;
    }
  }
  return rows;
}

std::optional<port::GetReply> read_hidden(World& world, HostIndex host, const ring::Key& key) {
  const auto reply = world.ask(host, port::GetRequest{.key = key, .hidden = true});
  const auto* found = reply ? std::get_if<port::GetReply>(&*reply) : nullptr;
  return found != nullptr ? std::optional(*found) : std::nullopt;
}

/// What a host still has that a young cluster has not, in words.
struct Remains {
  std::string beyond_gap;  ///< a row whose context covers a dot that the replica has never seen
  std::string other;
};

/// Deletes the values that the host has, and describes some of the rows.
Remains delete_values(World& world, HostIndex host) {
  Remains remains;
  const ring::Ring ring = ring_at(world, host).value();
  for (const auto& [key, object] : plain_rows(world.host(host), ring)) {
    const auto survey = world.host(host).disk().look(storage::Survey{{ring.partition_of(key.token)}});
    const bool has_gap =
        survey && !std::get<storage::SurveyAnswer>(*survey).partitions.at(0).seen.base().covers(object.context);
    const char* contents = object.live() ? "a value" : object.siblings.empty() ? "a context" : "a tombstone";
    (has_gap && !object.live() ? remains.beyond_gap : remains.other) =
        fmt::format("{} of {}{}", contents, printable(key.bytes), has_gap ? " beyond a gap" : "");
    if (const auto found = object.live() ? read_hidden(world, host, key) : std::nullopt)
      world.ask(host, port::PutRequest{.key = key, .tombstone = true, .context = found->context});
  }
  return remains;
}

/// Describes a context that is too large, or returns "".
std::string find_large_context(World& world, HostIndex host, std::size_t sites) {
  // Each replica of each site has an actor for its puts, and one for the tombstones that it adds to merges.
  const std::size_t young_bytes = 32 + 10 * (2 * sites * ring_at(world, host).value().replicas());
  for (int key = 0; key < 8; ++key) {
    const auto found = read_hidden(world, host, ring::Key::make("", fmt::format("absent{}", key)).value());
    if (!found) return "no answer to a read";
    if (found->context.size() > young_bytes) return fmt::format("a context of {} bytes", found->context.size());
  }
  return {};
}

/// Returns what the host's status gives as reasons.
std::string reasons_at(World& world, HostIndex host) {
  const auto reply = world.ask(host, port::StatusRequest{});
  const auto* status = reply ? std::get_if<port::StatusReply>(&*reply) : nullptr;
  std::string reasons;
  for (const port::Problem& problem : status != nullptr ? status->problems : std::vector<port::Problem>())
    reasons += "; " + problem.what;
  return reasons;
}

}  // namespace

std::optional<Violation> check_young_size(std::span<World* const> worlds, bool has_lost_data, Coverage& coverage) {
  World& any = *worlds.front();
  for (World* world : worlds) install_newest_release(*world);
  for (const Instant end = any.now() + shrinking_time_max;; any.run_for(round_period)) {
    std::string left;
    bool is_excused = true;
    for (World* world : worlds) {
      world->start_all();
      tidy_up(*world);
      for_each_ready(*world, [&](HostIndex host) {
        Remains remains = delete_values(*world, host);
        if (remains.other.empty()) remains.other = find_large_context(*world, host, worlds.size());
        const bool has_excuse = remains.other.empty() && has_lost_data;
        const std::string& found = remains.other.empty() ? remains.beyond_gap : remains.other;
        if (found.empty() || (has_excuse && !is_excused)) return;
        is_excused = has_excuse;
        left = fmt::format("{} has {}{}", host_label(world->config().site, host), found, reasons_at(*world, host));
      });
    }
    if (!left.empty() && any.now() < end) continue;
    !left.empty() && is_excused ? coverage.excuse(rule_name, Exemption::lost_dot) : coverage.judge(rule_name);
    if (is_excused) return std::nullopt;
    return Violation{rule_name, "long after everything was deleted, " + left};
  }
}

}  // namespace starling::sim
