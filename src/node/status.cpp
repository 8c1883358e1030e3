#include "node/status.hpp"

#include <algorithm>
#include <iterator>

#include "admin/change/change_status.hpp"
#include "admin/plan/placement_status.hpp"
#include "admin/plan/takeover.hpp"
#include "admin/policy/users.hpp"
#include "health/judge/agreement.hpp"
#include "health/judge/can_stop.hpp"
#include "health/judge/settings.hpp"
#include "health/observe/machines.hpp"
#include "health/report/age.hpp"
#include "health/report/garbage.hpp"
#include "health/report/levels_problem.hpp"
#include "health/report/loss_problems.hpp"
#include "health/report/repair_report.hpp"
#include "health/report/repair_words.hpp"
#include "health/report/sites.hpp"
#include "health/report/status.hpp"
#include "membership/node_names.hpp"
#include "node/lone_cluster.hpp"

namespace starling::node {
namespace {

template <class Finding>
void append(std::vector<Finding>& all, std::vector<Finding> more) {
  std::ranges::move(more, std::back_inserter(all));
}

template <class Finding>
void append(std::vector<Finding>& all, std::optional<Finding> one) {
  if (one) all.push_back(*std::move(one));
}

health::StatusSource status_source(const Rooms& rooms, Instant now) {
  health::StatusSource source{.ring = rooms.ring(),
                              .members = members_of(rooms),
                              .peers = rooms.membership,
                              .waiting = rooms.waiting(),
                              .disk_full = rooms.disk.full(),
                              .breaks = rooms.membership.breaks().repeated(now)};
  for (port::MemberInfo& member : source.members) {
    if (member.self)
      member.usage = rooms.disk.usage();
    else if (const auto* report = rooms.cluster ? rooms.cluster->reaches.report_of(member.update.node, now) : nullptr)
      member.usage = report->usage;
  }
  if (!rooms.cluster) return source;
  source.impairments = rooms.cluster->roster.impairments(now);
  for (const admin::Takeover& takeover : admin::takeovers(rooms.cluster->roster, now))
    if (source.impairments.down.contains(takeover.predecessor)) source.succeeded.insert(takeover.predecessor);
  return source;
}

void add_administration(const Cluster& cluster, WallTime wall, Instant now, port::StatusReply& status) {
  const health::Roster& roster = cluster.roster;
  for (const auto& first :
       {cluster.change_requests.reconciler().problem(status.epoch, now), health::agreement_problem(roster, now)})
    if (first) status.problems.insert(status.problems.begin(), *first);
  admin::add_change(roster, cluster.changes, now, status);
  admin::add_placement(roster, now, status);
  append(status.warnings, health::settings_warnings(roster, now));
  append(status.warnings, seedless_warning(roster.ring(), cluster.config));
  status.backup_age_ms = cluster.last_backup.age_ms(wall, cluster.view(now));
  health::add_sites(roster, now, status);
  health::add_garbage(cluster.view(now), status);
  status.erasure = cluster.erasure.status(cluster.view(now));
  append(status.warnings, erasure::overdue_warning(status.erasure));
  health::add_age(roster.ring(), cluster.baseline_exchange.age(), status);
  admin::add_users(roster.ring(), cluster.policy_age, now, wall, status);
}

void add_replica_problems(const Cluster& cluster, Instant now, std::vector<port::Problem>& problems) {
  const auto name = [&](NodeId node) { return full_name_of(cluster.membership, node); };
  const auto advice = [&](NodeId node) { return health::start_advice(cluster.roster, std::set{node}); };
  append(problems, health::repair_problems(collect_repair_status(cluster, now), advice));
  for (const auto& [node, latency] : cluster.slow_disks.members())
    problems.push_back(health::slow_disk_problem(name(node), latency));
  append(problems, cluster.clock.problems(cluster.view(now), name));
  const health::Losses losses{
      .rows = cluster.reaches.lost_rows(now),
      .sloppy_writes = cluster.handoff.damaged_payloads(),
      .only_copy = !cluster.boot.lost.empty() && cluster.ring().preference_list({0}).size() == 1};
  append(problems, health::loss_problems(losses));
}

void add_configuration_problems(const Cluster& cluster, Instant now, port::StatusReply& status) {
  const ring::Ring& ring = cluster.ring();
  const Config& config = cluster.config;
  append(status.problems, still_alone_problem(cluster.boot.records, ring, config));
  if (auto emptied = emptied_member_problem(cluster.membership, ring, config, now))
    status.unready = status.problems.emplace_back(*std::move(emptied)).what;
  else
    append(status.problems, foreign_node_problem(cluster.membership, now));
  append(status.problems, health::levels_problems(config.read, config.write, ring.preference_list({0}).size()));
}

}  // namespace

std::vector<port::MemberInfo> members_of(const Rooms& rooms) {
  auto list = health::list_members(rooms.membership.members(), rooms.ring(), rooms.boot.node);
  for (port::MemberInfo& member : list) {
    member.update.speaks = rooms.membership.speaks(member.update.node);
    member.slow_disk = rooms.cluster && rooms.cluster->slow_disks.members().contains(member.update.node);
  }
  return list;
}

port::StatusReply collect_status(const Rooms& rooms, WallTime wall, Instant now) {
  port::StatusReply status = health::make_status(status_source(rooms, now));
  if (const auto usage = rooms.disk.usage(); usage && usage->security) status.security = *usage->security;
  if (rooms.cluster) {
    const Cluster& cluster = *rooms.cluster;
    status.unready = health::why_unready(cluster.roster, cluster.view(now));
    status.others = cluster.reaches.told(cluster.view(now));
    status.events = cluster.reaches.event_log().events();
    add_administration(cluster, wall, now, status);
    append(status.problems, rooms.stranger.handover_problem(cluster));
    add_replica_problems(cluster, now, status.problems);
    add_configuration_problems(cluster, now, status);
  }
  if (const auto& recovering = rooms.recovering.partitions(); !recovering.empty()) {
    std::vector<std::string> awaited;
    if (rooms.cluster) awaited = health::awaited_replicas(recovering, rooms.cluster->ring(), status.members);
    status.problems.push_back(health::recovering_problem(recovering.size(), "this node", awaited));
  }
  append(status.problems, rooms.troubles.problems(now));
  return status;
}

port::RepairStatusReply collect_repair_status(const Cluster& cluster, Instant now) {
  return health::report_repair(cluster.roster, cluster.repair.status(cluster.view(now)), cluster.handoff,
                               cluster.config.repair.interval, cluster.started, now);
}

}  // namespace starling::node
