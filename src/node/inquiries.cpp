#include "node/inquiries.hpp"

#include <fmt/format.h>

#include "admin/policy/users.hpp"
#include "atomic/home_rules.hpp"
#include "base/transfer_time.hpp"
#include "health/judge/can_stop.hpp"
#include "node/status.hpp"
#include "ring/slices.hpp"

namespace starling::node {

namespace {

Bytes encode_for_clients(const ring::Ring& ring) {
  ring::RingParts parts = ring.parts();
  parts.policy = {};
  if (ring::names_machines(parts.members)) parts.policy.upgrade = ring::Feature::machines.since.upgrade;
  if (ring::has_slices(parts.members)) parts.policy.upgrade = ring::Feature::slices.since.upgrade;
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

void InquiryDispatch::operator()(port::AtomicRequest&& request) {
  if (request.key.kind == ring::KeyKind::atomic_item && rooms.cluster &&
      request.operation.kind != wire::AtomicOperation::Kind::copy)
    if (auto allowed = ring::check_item_kind(rooms.cluster->ring(), request.key.bucket(), true); !allowed)
      return out.answer(client, port::Failure{.error = allowed.error()});
  if (!request.timeout) request.timeout = timeout_for_size(rooms.config.timeout, request.operation.value.size());
  if (serves()) rooms.cluster->atomic.on_client(client, std::move(request), rooms.cluster->serving(now), out);
}

void InquiryDispatch::operator()(port::BackupFinishedRequest&& request) {
  if (!serves()) return;
  rooms.cluster->last_backup.on_finished(request.age_ms, wall, rooms.cluster->view(now), out);
  rooms.cluster->events.on_backup_finished(rooms.cluster->view(now));
  out.answer(client, port::BackupReply{});
}

void InquiryDispatch::operator()(port::MembersRequest&&) { out.answer(client, port::MembersReply{members_of(rooms)}); }

void InquiryDispatch::operator()(port::RingRequest&&) {
  const ring::Ring* ring = rooms.ring();
  out.answer(client, port::RingReply{.ring = ring ? encode_for_clients(*ring) : Bytes{}, .members = members_of(rooms)});
}

void InquiryDispatch::operator()(port::StatusRequest&& request) {
  if (auto& cluster = rooms.cluster; cluster && request.ask_members) {
    cluster->changes.ask_around(cluster->view(now), out);
    cluster->reaches.ask(cluster->view(now), out);
    cluster->clock.probe_all(cluster->view(now), out);
  }
  out.answer(client, collect_status(rooms, wall, now));
}

void InquiryDispatch::operator()(port::RepairStatusRequest&&) {
  if (!in_no_cluster()) out.answer(client, collect_repair_status(*rooms.cluster, now));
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
  const auto ordered_ms = request.erase ? cluster.erasure.order(cluster.view(now), out) : 0;
  if (!ordered_ms) return out.answer(client, port::Failure{.error = ordered_ms.error(), .acked = {}});
  if (request.reclaim) cluster.exclusions.reclaim(std::move(request.requester), cluster.view(now), out);
  if (!partitions.empty()) cluster.repair.on_order(partitions, cluster.view(now), out);
  out.answer(client, port::RepairNowReply{static_cast<std::uint32_t>(partitions.size()), *ordered_ms});
}

port::ReconcileReply InquiryDispatch::reconcile_outside(const port::ChangeRequest& request) const {
  port::ReconcileReply reply{.message = rooms.config.name + " does not serve: " + rooms.waiting(), .member = false};
  if (rooms.cluster && rooms.cluster->stranger()) {
    reply.handed_over = rooms.stranger.has_handed_over(*rooms.cluster, now, out);
    reply.message =
        rooms.config.name + " has left the cluster" + (reply.handed_over ? "" : ", and is handing over its data");
  }
  if (rooms.stored_ring() != nullptr || rooms.life != Rooms::Life::waiting) return reply;

  reply.handed_over = !rooms.founding.is_entering();
  if (!request.init || rooms.founding.expects_cluster()) return reply;
  auto peers = admin::founding_peers(rooms.founding, rooms.membership.self(), request, now);
  Result<> begun = peers ? fail(ErrorCode::not_ready, "a cluster would be created") : std::unexpected(peers.error());
  if (peers && !request.dry_run)
    begun = rooms.founding.try_to_found(*std::move(peers), rooms.config.seeds, rooms.config.seeds_configured, now, out);
  if (begun) return {.message = "the cluster is being created", .changed = true, .member = false};
  reply.message = begun.error().message;
  return reply;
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
    return out.answer(client, reconcile_outside(request));
  if (!refused()) rooms.cluster->change_requests.on_client(client, std::move(request), rooms.cluster->view(now), out);
}

void InquiryDispatch::operator()(port::CanStopRequest&& request) {
  rooms.troubles.exclude(client);
  if (refused()) return;
  Cluster& cluster = *rooms.cluster;
  cluster.votes.finish_pending(now, out);
  cluster.reaches.survey(cluster.view(now), out,
                         [&cluster, asker = client, request](const port::View& later, port::Outbox& effects) {
                           const bool is_changing = cluster.conductor.moves_partitions();
                           effects.answer(asker, health::judge_stop(cluster.roster, request, is_changing, later.now));
                         });
}

void InquiryDispatch::operator()(port::PolicyRequest&& request) {
  rooms.troubles.exclude(client);
  if (!refused()) rooms.cluster->policy_requests.on_client(client, std::move(request), rooms.cluster->view(now), out);
}

void InquiryDispatch::operator()(port::UsersRequest&&) {
  if (in_no_cluster()) return;
  Cluster& cluster = *rooms.cluster;
  cluster.reaches.survey(cluster.view(now), out,
                         [&cluster, asker = client](const port::View& later, port::Outbox& effects) {
                           effects.answer(asker, admin::report_users(cluster.roster, cluster.token_uses, later.now));
                         });
}

void InquiryDispatch::operator()(port::BucketsRequest&& request) {
  if (request.defaults_only ? !in_no_cluster() : serves())
    rooms.cluster->coordinator.on_client(client, request, rooms.cluster->view(now), out);
}

void InquiryDispatch::operator()(port::SiteRequest&& request) {
  rooms.troubles.exclude(client);
  if (!refused()) rooms.cluster->run(now, out, [&] { rooms.cluster->local_site.server().on_client(client, request); });
}

void InquiryDispatch::operator()(port::InfoRequest&&) {
  const ring::Ring* ring = rooms.ring();
  const WallTime time = rooms.cluster ? rooms.cluster->clock.time().earliest : WallTime{};
  out.answer(client, port::InfoReply{.node = rooms.boot.node,
                                     .name = rooms.config.name,
                                     .cluster = ring ? ring->cluster() : ClusterId{},
                                     .generation = rooms.boot.generation,
                                     .peer = rooms.config.peer,
                                     .client = rooms.config.client,
                                     .ready = rooms.life == Rooms::Life::ready,
                                     .time = time,
                                     .version_lead_ms = ring ? atomic::version_lead_ms(*ring, time) : 0});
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
