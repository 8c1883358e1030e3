#include "admin/change/reconciler.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "admin/change/change_status.hpp"
#include "admin/change/reconcile_plan.hpp"
#include "health/observe/machines.hpp"
#include "membership/node_names.hpp"

namespace starling::admin {
namespace {

/// Short, because the wanted members may change, and the next step orders it again.
constexpr Duration reconcile_order_timeout = 2s;
constexpr Duration blocked_step_lifetime = 30s;

}  // namespace

void Reconciler::step(port::ClientToken client, const port::ChangeRequest& request, PartitionSize size,
                      const port::View& view, port::Outbox& out) {
  auto [reply, intent, aborts] = plan_step(roster_, changes_, request, size, view.now);
  if (request.dry_run) {
    reply.changed = false;
    return out.answer(client, std::move(reply));
  }
  blocked_.reset();
  if (reply.state == port::ReconcileReply::State::blocked)
    blocked_ = Blocked{reply.message, roster_.ring().epoch(), view.now + blocked_step_lifetime};
  if (!reply.changed) return out.answer(client, std::move(reply));
  if (changes_.conductor().has_orders())
    return out.answer(client, port::ReconcileReply{.message = why_not_begun(roster_, changes_, view.now)});

  ensure(aborts == intent.empty(), "a step either aborts a change or begins one");
  ordered_[client] = std::move(reply);
  const Instant deadline = view.now + reconcile_order_timeout;
  if (aborts) return changes_.conductor().abort(client, deadline, changes_.situation(view), out, request.requester);
  // The plan holds only for the ring that it was made for.
  const auto check = [planned = roster_.ring().epoch(), this](const ring::Ring&, Instant) {
    return roster_.ring().epoch() == planned ? Result<>() : fail(ErrorCode::unavailable, "another change came first");
  };
  changes_.conductor().change(client, std::move(intent), deadline, changes_.situation(view), out, check,
                              request.requester);
}

bool Reconciler::on_outcome(const topology::ChangeOutcome& outcome, const port::View& view, port::Outbox& out) {
  const auto& [client, result] = outcome;
  auto ordered = ordered_.extract(client);
  if (!ordered) return false;
  port::ReconcileReply& reply = ordered.mapped();
  if (!result) {
    const Error& error = result.error();
    reply.changed = error.code == ErrorCode::in_doubt;
    reply.message = error.code == ErrorCode::not_ready ? why_not_begun(roster_, changes_, view.now) : error.message;
  }
  out.answer(client, std::move(reply));
  return true;
}

std::optional<port::Problem> Reconciler::problem(Epoch epoch, Instant now) const {
  if (!blocked_ || blocked_->epoch != epoch || now >= blocked_->until) return std::nullopt;
  return port::Problem{"'kvcli cluster reconcile' cannot make the wanted nodes the members", blocked_->why};
}

Result<std::vector<Address>> founding_peers(const topology::Founding& founding, const wire::MemberUpdate& self,
                                            const port::ChangeRequest& request, Instant now) {
  const auto known = membership::everybody({self}, founding.unfounded(now));
  std::vector<Address> peers;
  const auto add = [&](NodeId node) {
    peers.push_back(std::ranges::find(known, node, &membership::Named::node)->peer);
  };
  const health::Machines machines(self, founding.unfounded(now));
  for (const port::NodeName& name : request.nodes) {
    if (const auto of_machine = machines.find_wanted(name, request.nodes); !of_machine.empty()) {
      std::ranges::for_each(of_machine, add);
      continue;
    }
    const auto node = find_node(name, known);
    if (!node && node.error().code == ErrorCode::invalid) return std::unexpected(node.error());
    if (!node)
      return fail(
          ErrorCode::not_ready,
          fmt::format("a cluster is created once all its nodes have answered that they are in none, and no node "
                      "called '{}' has: check that it runs, with the others as seeds and the same cluster.installation",
                      name.words));
    add(*node);
  }
  if (std::ranges::count(peers, self.peer) == 0)
    return fail(ErrorCode::invalid, "this node is in no cluster, and is not among the named nodes");
  return peers;
}

}  // namespace starling::admin
