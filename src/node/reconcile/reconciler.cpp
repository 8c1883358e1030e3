#include "node/reconcile/reconciler.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "node/reconcile/plan.hpp"
#include "node/report/change_status.hpp"
#include "node/report/node_names.hpp"
#include "node/rooms.hpp"

namespace starling::node {
namespace {

/// Short, because the wanted members may change, and the next step orders it again.
constexpr Duration reconcile_order_timeout = 2s;
constexpr Duration blocked_step_lifetime = 30s;

/// Returns the peer addresses of the wanted nodes, if they include this one and are all in no cluster.
Result<std::vector<Address>> founding_peers(const Rooms& rooms, const port::ChangeRequest& request, Instant now) {
  const auto known = everybody({rooms.membership.self()}, rooms.founding.unfounded(now));
  std::vector<Address> peers;
  for (const port::NodeName& name : request.nodes) {
    const auto node = find_node(name, known);
    if (!node && node.error().code == ErrorCode::invalid) return std::unexpected(node.error());
    if (!node)
      return fail(
          ErrorCode::not_ready,
          fmt::format("a cluster is created once all its nodes have answered that they are in none, and no node "
                      "called '{}' has: check that it runs, with the others as seeds and the same cluster.installation",
                      name.words));
    peers.push_back(std::ranges::find(known, *node, &Named::node)->peer);
  }
  if (std::ranges::count(peers, rooms.config.peer) == 0)
    return fail(ErrorCode::invalid, "this node is in no cluster, and is not among the named nodes");
  return peers;
}

}  // namespace

void Reconciler::step(Cluster& cluster, port::ClientToken client, const port::ChangeRequest& request,
                      PartitionSize size, Instant now, port::Outbox& out) {
  auto [reply, intent, aborts] = plan_step(cluster, request, size, now);
  if (request.dry_run) {
    reply.changed = false;
    return out.answer(client, std::move(reply));
  }
  blocked_.reset();
  if (reply.state == port::ReconcileReply::State::blocked)
    blocked_ = Blocked{reply.message, cluster.ring().epoch(), now + blocked_step_lifetime};
  if (!reply.changed) return out.answer(client, std::move(reply));
  if (cluster.conductor.has_orders())
    return out.answer(client, port::ReconcileReply{.message = why_not_begun(cluster, now)});

  ordered_[client] = std::move(reply);
  const port::View view = cluster.view(now);
  const Instant deadline = now + reconcile_order_timeout;
  if (aborts) return cluster.conductor.abort(client, deadline, situation_of(cluster, view), out, request.requester);
  // The plan holds only for the ring that it was made for.
  const auto check = [planned = cluster.ring().epoch(), &cluster](const ring::Ring&, Instant) {
    return cluster.ring().epoch() == planned ? Result<>() : fail(ErrorCode::unavailable, "another change came first");
  };
  cluster.conductor.change(client, std::move(intent), deadline, situation_of(cluster, view), out, check,
                           request.requester);
}

bool Reconciler::on_outcome(const Cluster& cluster, const topology::ChangeOutcome& outcome, Instant now,
                            port::Outbox& out) {
  const auto& [client, result] = outcome;
  auto ordered = ordered_.extract(client);
  if (!ordered) return false;
  port::ReconcileReply& reply = ordered.mapped();
  if (!result) {
    const Error& error = result.error();
    reply.changed = error.code == ErrorCode::in_doubt;
    reply.message = error.code == ErrorCode::not_ready ? why_not_begun(cluster, now) : error.message;
  }
  out.answer(client, std::move(reply));
  return true;
}

std::optional<port::Problem> Reconciler::problem(Epoch epoch, Instant now) const {
  if (!blocked_ || blocked_->epoch != epoch || now >= blocked_->until) return std::nullopt;
  return port::Problem{"'kvcli cluster reconcile' cannot make the wanted nodes the members", blocked_->why};
}

port::ReconcileReply reconcile_outside(Rooms& rooms, const port::ChangeRequest& request, Instant now,
                                       port::Outbox& out) {
  port::ReconcileReply reply{.message = rooms.config.name + " does not serve: " + rooms.waiting(), .member = false};
  if (rooms.cluster && rooms.cluster->stranger()) {
    reply.handed_over = rooms.stranger.has_handed_over(*rooms.cluster, now, out);
    reply.message =
        rooms.config.name + " has left the cluster" + (reply.handed_over ? "" : ", and is handing over its data");
  }
  if (rooms.stored_ring() != nullptr || rooms.life != Rooms::Life::waiting) return reply;

  reply.handed_over = !rooms.founding.is_entering();
  if (!request.init || rooms.founding.expects_cluster()) return reply;
  auto peers = founding_peers(rooms, request, now);
  Result<> begun = peers ? fail(ErrorCode::not_ready, "a cluster would be created") : std::unexpected(peers.error());
  if (peers && !request.dry_run)
    begun = rooms.founding.try_to_found(*std::move(peers), rooms.config.seeds, rooms.config.seeds_configured, now, out);
  if (begun) return {.message = "the cluster is being created", .changed = true, .member = false};
  reply.message = begun.error().message;
  return reply;
}

}  // namespace starling::node
