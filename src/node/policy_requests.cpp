#include "node/policy_requests.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/planted.hpp"
#include "node/cluster.hpp"
#include "node/report/agreement.hpp"
#include "node/report/node_names.hpp"
#include "ring/change.hpp"

namespace starling::node {

namespace {

constexpr Duration policy_timeout = 10s;
constexpr Duration confirmation_timeout = 2s;
constexpr Duration policy_tick = 100ms;
constexpr std::size_t policy_orders_max = 1024;

bool finishes_upgrade(const ring::PolicyChange& change) {
  return change.kind == ring::PolicyChange::Kind::finish_upgrade;
}

Result<> check_majority(const Cluster& cluster) {
  std::vector<NodeId> away = cluster.ring().voters();
  const std::size_t voters = away.size();
  std::erase_if(away, [&](NodeId node) { return cluster.membership.reachable(node); });
  if (voters - away.size() > voters / 2) return {};
  return fail(ErrorCode::unavailable,
              fmt::format("this change needs a majority of the {} members, but {} cannot be reached; nothing was "
                          "changed. Start the missing nodes, or ask a node that reaches them",
                          voters, names_of(cluster.membership, away)));
}

Result<> check_bucket_levels(const ring::BucketChange& change, const ring::Ring& ring) {
  const std::size_t replicas = ring.preference_list({0}).size();
  for (const auto& level : {change.r, change.w})
    if (level && level->number > replicas)
      return fail(ErrorCode::invalid, fmt::format("a bucket's r and w are at most {}, the number of replicas of each "
                                                  "key; choose a lower number, 'quorum' or 'all'",
                                                  replicas));
  return {};
}

Result<> check_all_upgraded(const Cluster& cluster) {
  std::vector<NodeId> older;
  for (const ring::Member& member : cluster.ring().members())
    if (cluster.membership.speaks(member.id) < ring::required_release(ring::newest_release.upgrade).protocol)
      older.push_back(member.id);
  if (older.empty()) return {};
  return fail(ErrorCode::invalid,
              fmt::format("the upgrade cannot be finished: {} must first be seen running release 0.6.0 or later. "
                          "Upgrade and start each; if one is lost for good, 'kvcli cluster remove' it",
                          names_of(cluster.membership, older)));
}

}  // namespace

void PolicyRequests::on_client(Cluster& cluster, port::ClientToken client, port::PolicyRequest request, Instant now,
                               port::Outbox& out) {
  auto admitted = ring::check_change(request.change);
  if (admitted) admitted = check_bucket_levels(request.change.bucket, cluster.ring());
  if (admitted) admitted = check_majority(cluster);
  if (admitted) admitted = check_agreement(cluster, now);
  if (admitted && orders_.size() >= policy_orders_max)
    admitted =
        fail(ErrorCode::overloaded, "too many changes of users or buckets are waiting at this node; retry later");
  if (!admitted) return out.answer(client, port::Failure{.error = std::move(admitted.error()), .acked = {}});
  orders_.push_back({client, std::move(request.change), now + request.timeout.value_or(policy_timeout),
                     std::move(request.requester)});
}

void PolicyRequests::propose(Cluster& cluster, Instant now, port::Outbox& out) {
  const ring::PolicyChange& change = orders_.front().change;
  const ring::Policy& present = cluster.ring().policy();
  const auto allowed = ring::check_administrator(present, orders_.front().requester);
  if (!allowed && !planted(Bug::removed_admin_trusted))
    return conclude(cluster, std::unexpected(allowed.error()), now, out);
  auto next = ring::apply(present, change);
  // Finishing is one-way, so a stale policy can tell that it is done. Before it, older voters accept no policy ring.
  if (finishes_upgrade(change) && !present.upgrade_pending()) return conclude(cluster, false, now, out);
  if (finishes_upgrade(change) || !present.allows(ring::Feature::policy)) {
    auto possible = next ? check_all_upgraded(cluster) : std::unexpected(next.error());
    if (!possible) return conclude(cluster, std::unexpected(std::move(possible.error())), now, out);
  }
  Result<bool> changes = next ? Result<bool>(*next != present) : std::unexpected(next.error());
  if (planted(Bug::stale_policy_trusted) && !changes.value_or(false)) return conclude(cluster, changes, now, out);
  ring::Policy policy = std::move(next).value_or(present);
  if (!policy.users.empty() && !policy.secret) policy.secret = cluster.secrets();
  proposal_ = {ring::with_policy(cluster.ring(), std::move(policy)), std::move(changes), cluster.votes.offers()};
  cluster.votes.propose(proposal_->ring, now, out);
}

bool PolicyRequests::offered(const Cluster& cluster) const {
  return proposal_ && cluster.votes.offers() > proposal_->offers_before;
}

void PolicyRequests::on_ring(Cluster& cluster, Instant now, port::Outbox& out) {
  const bool was_offered = offered(cluster);
  const auto proposal = std::exchange(proposal_, std::nullopt);
  if (!proposal || !was_offered) return;
  const ring::Ring& ring = cluster.ring();
  if (ring == proposal->ring) return conclude(cluster, proposal->changes, now, out);
  if (ring.epoch() == proposal->ring.epoch() || !proposal->changes.value_or(false)) return;
  // This node has skipped the ring of its proposal's epoch.
  if (ring::apply(ring.policy(), orders_.front().change) == ring.policy()) return conclude(cluster, true, now, out);
  conclude(cluster,
           fail(ErrorCode::in_doubt,
                "other changes were made at the same time, and this one may have been made and overwritten; check "
                "'kvcli user list' or 'kvcli bucket list', and repeat it if necessary"),
           now, out);
}

void PolicyRequests::conclude(Cluster& cluster, Result<bool> changed, Instant now, port::Outbox& out) {
  const port::ClientToken client = orders_.front().client;
  const Instant deadline = std::min(orders_.front().deadline, now + confirmation_timeout);
  orders_.pop_front();
  proposal_.reset();
  if (!changed) return out.answer(client, port::Failure{.error = std::move(changed.error()), .acked = {}});
  decided_.push_back({client, {.epoch = cluster.book.epoch(), .changed = *changed}, deadline});
  cluster.epochs.ask(cluster.book.epoch(), cluster.view(now), out);
}

void PolicyRequests::expire_orders(Cluster& cluster, Instant now, port::Outbox& out) {
  if (proposal_ && now >= orders_.front().deadline) {
    if (offered(cluster)) {
      conclude(cluster,
               fail(ErrorCode::in_doubt,
                    "a majority of the members has not confirmed this change in time, but it may still take effect; "
                    "check 'kvcli status', and repeat it"),
               now, out);
    } else {
      cluster.votes.abandon();
      proposal_.reset();
    }
  }
  std::erase_if(orders_, [&](const Order& order) {
    if (now < order.deadline) return false;
    Error error{ErrorCode::unavailable,
                "this change needs a majority of the members, which has not answered in time; nothing was changed. "
                "Check 'kvcli status', and repeat it"};
    out.answer(order.client, port::Failure{.error = std::move(error), .acked = {}});
    return true;
  });
}

void PolicyRequests::on_timer(Cluster& cluster, port::Ticket ticket, Instant now, port::Outbox& out) {
  if (ticket != timer_) return;
  timer_.reset();
  expire_orders(cluster, now, out);
  // The register has dropped the proposal, or the decided ring could not be saved.
  if (proposal_ && !cluster.votes.proposing()) cluster.votes.propose(proposal_->ring, now, out);
  if (!decided_.empty()) cluster.epochs.ask(decided_.back().reply.epoch, cluster.view(now), out);
}

void PolicyRequests::after_step(Cluster& cluster, Instant now, port::Outbox& out) {
  while (!orders_.empty() && !proposal_ && !cluster.votes.proposing() && !cluster.stranger())
    propose(cluster, now, out);
  std::erase_if(decided_, [&](Decided& decided) {
    const Epoch epoch = decided.reply.epoch;
    if (now < decided.deadline && !cluster.epochs.confirmed_by_reachable(epoch, cluster.view(now))) return false;
    for (const NodeId node : cluster.epochs.unaware(epoch, cluster.ring()))
      decided.reply.unaware.push_back(short_name_of(cluster.membership, node));
    std::ranges::sort(decided.reply.unaware);
    out.answer(decided.client, std::move(decided.reply));
    return true;
  });
  if (timer_ || (orders_.empty() && decided_.empty())) return;
  timer_ = tickets_.next();
  out.arm(*timer_, now + policy_tick);
}

}  // namespace starling::node
