#include "node/inquiries.hpp"

#include <fmt/format.h>

#include "base/transfer_time.hpp"
#include "node/lone_cluster.hpp"
#include "node/report/agreement.hpp"
#include "node/report/change_status.hpp"
#include "node/report/garbage.hpp"
#include "node/report/levels_problem.hpp"
#include "node/report/loss_problems.hpp"
#include "node/report/node_names.hpp"
#include "node/report/placement_status.hpp"
#include "node/report/repair_report.hpp"
#include "node/report/repair_words.hpp"
#include "node/report/status.hpp"
#include "node/report/users.hpp"
#include "node/safety/can_stop.hpp"
#include "node/safety/settings.hpp"
#include "node/safety/takeover.hpp"

namespace starling::node {

namespace {

Bytes encode_for_clients(const ring::Ring& ring) {
  ring::RingParts parts = ring.parts();
  parts.policy = {};
  if (ring::names_machines(parts.members)) parts.policy.upgrade = ring::Feature::machines.since.upgrade;
  for (const auto list : ring.write_lists({0}))  // only a ring with a policy may have lists longer than N
    parts.replicas = std::max(parts.replicas, static_cast<std::uint32_t>(list.size()));
  const auto stripped = ring::Ring::make(std::move(parts));
  return stripped ? encode(*stripped) : Bytes{};
}

}  // namespace

/// Tells a client who comes too early or too late so.
bool InquiryDispatch::refused() const {
  if (rooms.life == Rooms::Life::ready) return false;
  Error error{ErrorCode::not_ready, "this node does not serve: " + rooms.waiting()};
  out.answer(client, port::Failure{.error = std::move(error), .acked = {}});
  return true;
}

bool InquiryDispatch::refused(const ring::Key& key) const {
  Result<> allowed;
  if (ring::is_register(key.kind)) allowed = fail(ErrorCode::invalid, "the key is atomic: use the atomic methods");
  if (key.kind == ring::KeyKind::item && rooms.cluster)
    allowed = ring::check_item_kind(rooms.cluster->ring(), key.bucket(), false);
  if (!allowed) out.answer(client, port::Failure{.error = allowed.error()});
  return !allowed;
}

bool InquiryDispatch::in_no_cluster() const {
  if (rooms.cluster) return false;
  Error error{ErrorCode::not_ready, "this node does not serve: " + rooms.waiting()};
  out.answer(client, port::Failure{.error = std::move(error), .acked = {}});
  return true;
}

std::vector<port::MemberInfo> InquiryDispatch::members() const {
  auto list = list_members(rooms.membership.members(), rooms.ring(), rooms.boot.node);
  for (auto& member : list) member.update.speaks = rooms.membership.speaks(member.update.node);
  if (rooms.cluster)
    for (auto& member : list) member.slow_disk = rooms.cluster->slow_disks.members().contains(member.update.node);
  return list;
}

void InquiryDispatch::operator()(port::AtomicRequest&& request) {
  if (request.key.kind == ring::KeyKind::atomic_item && rooms.cluster)
    if (auto allowed = ring::check_item_kind(rooms.cluster->ring(), request.key.bucket(), true); !allowed)
      return out.answer(client, port::Failure{.error = allowed.error()});
  if (!request.timeout) request.timeout = timeout_for_size(rooms.config.timeout, request.operation.value.size());
  if (serves()) rooms.cluster->atomic.on_client(client, std::move(request), rooms.cluster->serving(now), out);
}

void InquiryDispatch::operator()(port::BackupFinishedRequest&& request) {
  if (!serves()) return;
  rooms.cluster->last_backup.on_finished(request.age_ms, wall, rooms.cluster->view(now), out);
  out.answer(client, port::BackupReply{});
}

void InquiryDispatch::operator()(port::MembersRequest&&) { out.answer(client, port::MembersReply{members()}); }

void InquiryDispatch::operator()(port::RingRequest&&) {
  const ring::Ring* ring = rooms.ring();
  out.answer(client, port::RingReply{.ring = ring ? encode_for_clients(*ring) : Bytes{}, .members = members()});
}

void InquiryDispatch::operator()(port::StatusRequest&& request) {
  auto known = members();
  for (port::MemberInfo& member : known) {
    if (member.self)
      member.usage = rooms.disk.usage();
    else if (const auto* report = rooms.cluster ? rooms.cluster->reaches.report_of(member.update.node, now) : nullptr)
      member.usage = report->usage;
  }
  StatusSource source{rooms.ring(),    std::move(known),  rooms.membership,
                      rooms.waiting(), rooms.disk.full(), rooms.membership.breaks().repeated(now)};
  if (rooms.cluster) {
    source.impairments = rooms.cluster->impairments(now);
    for (const Takeover& takeover : takeovers(*rooms.cluster, now))
      if (source.impairments.down.contains(takeover.predecessor)) source.succeeded.insert(takeover.predecessor);
  }
  auto status = make_status(std::move(source));
  if (const auto usage = rooms.disk.usage(); usage && usage->security) status.security = *usage->security;
  if (rooms.cluster) {
    for (const auto& first :
         {rooms.cluster->reconciler.problem(status.epoch, now), agreement_problem(*rooms.cluster, now)})
      if (first) status.problems.insert(status.problems.begin(), *first);
    add_change(*rooms.cluster, now, status);
    add_placement(*rooms.cluster, now, status);
    std::ranges::move(settings_warnings(*rooms.cluster, now), std::back_inserter(status.warnings));
    if (auto warning = seedless_warning(*rooms.ring(), rooms.config)) status.warnings.push_back(*std::move(warning));
    status.unready = why_unready(*rooms.cluster, rooms.cluster->impairments(now));
    status.backup_age_ms = rooms.cluster->last_backup.age_ms(wall, rooms.cluster->view(now));
    add_garbage(rooms.cluster->view(now), status);
    add_users(*rooms.cluster, now, wall, status);
    if (auto problem = rooms.stranger.handover_problem(*rooms.cluster)) status.problems.push_back(*std::move(problem));
    if (request.ask_members) {
      rooms.cluster->changes.ask_around(*rooms.cluster, now, out);
      rooms.cluster->reaches.ask(rooms.cluster->view(now), out);
      rooms.cluster->clock.probe_all(rooms.cluster->view(now), out);
    }
    status.others = rooms.cluster->reaches.told(rooms.cluster->view(now));
    for (auto& problem : repair_problems(report_repair(*rooms.cluster, now)))
      status.problems.push_back(std::move(problem));
    for (const auto& [node, latency] : rooms.cluster->slow_disks.members())
      status.problems.push_back(slow_disk_problem(full_name_of(rooms.membership, node), latency));
    const auto name = [this](NodeId node) { return full_name_of(rooms.membership, node); };
    for (auto& problem : rooms.cluster->clock.problems(rooms.cluster->view(now), name))
      status.problems.push_back(std::move(problem));
    for (auto& problem : loss_problems(*rooms.cluster, now)) status.problems.push_back(std::move(problem));
    if (auto problem = still_alone_problem(rooms.boot.records, *rooms.ring(), rooms.config))
      status.problems.push_back(*std::move(problem));
    if (auto emptied = emptied_member_problem(rooms.membership, *rooms.ring(), rooms.config, now))
      status.unready = status.problems.emplace_back(*std::move(emptied)).what;
    else if (auto foreign = foreign_node_problem(rooms.membership, now))
      status.problems.push_back(*std::move(foreign));
    const std::size_t replicas = rooms.ring()->preference_list({0}).size();
    for (auto& problem : levels_problems(rooms.config.read, rooms.config.write, replicas))
      status.problems.push_back(std::move(problem));
  }
  if (const auto& recovering = rooms.recovering.partitions(); !recovering.empty())
    status.problems.push_back(recovering_problem(recovering.size()));
  for (auto& problem : rooms.troubles.problems(now)) status.problems.push_back(std::move(problem));
  out.answer(client, std::move(status));
}

void InquiryDispatch::operator()(port::RepairStatusRequest&&) {
  if (!in_no_cluster()) out.answer(client, report_repair(*rooms.cluster, now));
}

void InquiryDispatch::operator()(port::RepairNowRequest&& request) {
  if (in_no_cluster()) return;
  Cluster& cluster = *rooms.cluster;
  const ring::Ring& ring = cluster.ring();
  std::vector<PartitionId> partitions = ring.partitions_of(rooms.boot.node);
  if (request.partition) {
    if (request.partition->value >= ring.partitions()) {
      Error error{ErrorCode::invalid, fmt::format("there is no partition {}: they are numbered from 0 to {}",
                                                  request.partition->value, ring.partitions() - 1)};
      return out.answer(client, port::Failure{.error = std::move(error), .acked = {}});
    }
    std::erase_if(partitions, [&](PartitionId one) { return one != *request.partition; });
  }
  if (request.reclaim) cluster.exclusions.reclaim(cluster, std::move(request.requester), now, out);
  if (!partitions.empty()) cluster.repair.on_order(partitions, cluster.view(now), out);
  out.answer(client, port::RepairNowReply{static_cast<std::uint32_t>(partitions.size())});
}

void InquiryDispatch::operator()(port::ChangeRequest&& request) {
  rooms.troubles.exclude(client);
  if (const std::string& own = rooms.config.installation;
      !request.installation.empty() && request.installation != own) {
    Error error{ErrorCode::invalid, fmt::format("{} belongs to another installation: {}", rooms.config.name,
                                                topology::other_installation(own, request.installation))};
    return out.answer(client, port::Failure{std::move(error)});
  }
  const bool is_member = rooms.life == Rooms::Life::ready && !rooms.cluster->stranger();
  if (request.kind == port::ChangeRequest::Kind::reconcile && !is_member)
    return out.answer(client, reconcile_outside(rooms, request, now, out));
  if (!refused()) rooms.cluster->change_requests.on_client(*rooms.cluster, client, std::move(request), now, out);
}

void InquiryDispatch::operator()(port::CanStopRequest&& request) {
  rooms.troubles.exclude(client);
  if (refused()) return;
  Cluster& cluster = *rooms.cluster;
  cluster.votes.finish_pending(now, out);
  cluster.reaches.survey(cluster.view(now), rooms.tickets, out,
                         [&cluster, asker = client, request](Instant later, port::Outbox& effects) {
                           effects.answer(asker, judge_stop(cluster, request, later));
                         });
}

void InquiryDispatch::operator()(port::PolicyRequest&& request) {
  rooms.troubles.exclude(client);
  if (!refused()) rooms.cluster->policy_requests.on_client(*rooms.cluster, client, std::move(request), now, out);
}

void InquiryDispatch::operator()(port::UsersRequest&&) {
  if (in_no_cluster()) return;
  Cluster& cluster = *rooms.cluster;
  cluster.reaches.survey(cluster.view(now), rooms.tickets, out,
                         [&cluster, asker = client](Instant later, port::Outbox& effects) {
                           effects.answer(asker, report_users(cluster, later));
                         });
}

void InquiryDispatch::operator()(port::BucketsRequest&& request) {
  if (request.defaults_only ? !in_no_cluster() : serves())
    rooms.cluster->coordinator.on_client(client, request, rooms.cluster->view(now), out);
}

void InquiryDispatch::operator()(port::InfoRequest&&) {
  const ring::Ring* ring = rooms.ring();
  out.answer(client, port::InfoReply{.node = rooms.boot.node,
                                     .name = rooms.config.name,
                                     .cluster = ring ? ring->cluster() : ClusterId{},
                                     .generation = rooms.boot.generation,
                                     .peer = rooms.config.peer,
                                     .client = rooms.config.client,
                                     .ready = rooms.life == Rooms::Life::ready,
                                     .time = rooms.cluster ? rooms.cluster->clock.time().earliest : WallTime{}});
}

void InquiryDispatch::operator()(port::StatsRequest&&) {
  port::StatsReply stats;
  const std::size_t coordinated =
      rooms.cluster ? rooms.cluster->coordinator.in_flight() + rooms.cluster->atomic.in_flight() : 0;
  const std::size_t replicated = rooms.cluster ? rooms.cluster->replica.in_flight() : 0;
  const wire::Version required = rooms.ring() ? port::required_version(*rooms.ring()) : wire::oldest_version;
  stats.counters.emplace_back("peer_protocol_of_all", std::max(rooms.membership.spoken_by_all(), required));
  stats.counters.emplace_back("requests_in_flight", coordinated);
  stats.counters.emplace_back("replica_work_in_flight", replicated);
  out.answer(client, std::move(stats));
}

void InquiryDispatch::operator()(port::InitRequest&& request) {
  rooms.troubles.exclude(client);
  if (rooms.life == Rooms::Life::stopping) {
    refused();
    return;
  }
  rooms.founding.on_init(client, request, now, out);
}

}  // namespace starling::node
