#include "admin/policy/policy_requests.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/planted.hpp"
#include "health/judge/agreement.hpp"
#include "membership/node_names.hpp"
#include "ring/change.hpp"

namespace starling::admin {

namespace {

constexpr Duration policy_timeout = 10s;
constexpr Duration confirmation_timeout = 2s;
constexpr Duration policy_tick = 100ms;
constexpr std::size_t policy_orders_max = 1024;

bool finishes_upgrade(const ring::PolicyChange& change) {
  return change.kind == ring::PolicyChange::Kind::finish_upgrade;
}

Result<> check_majority(const health::Roster& roster) {
  std::vector<NodeId> away = roster.ring().voters();
  const std::size_t voters = away.size();
  std::erase_if(away, [&](NodeId node) { return roster.membership.reachable(node); });
  if (voters - away.size() > voters / 2) return {};
  return fail(ErrorCode::unavailable,
              fmt::format("this change needs a majority of the {} members, but {} cannot be reached; nothing was "
                          "changed. Start the missing nodes, or ask a node that reaches them",
                          voters, names_of(roster.membership, away)));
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

Result<> check_all_upgraded(const health::Roster& roster) {
  const ring::Release& release = ring::required_release(ring::newest_release.upgrade);
  std::vector<NodeId> older;
  for (const ring::Member& member : roster.ring().members())
    if (roster.membership.speaks(member.id) < release.protocol) older.push_back(member.id);
  if (older.empty()) return {};
  return fail(ErrorCode::invalid,
              fmt::format("the upgrade cannot be finished: {} must first be seen running release {} or later. "
                          "Upgrade and start each; if one is lost for good, 'kvcli cluster remove' it",
                          names_of(roster.membership, older), release.name));
}

}  // namespace

void PolicyRequests::on_client(port::ClientToken client, port::PolicyRequest request, const port::View& view,
                               port::Outbox& out) {
  auto admitted = ring::check_change(request.change);
  if (admitted) admitted = check_bucket_levels(request.change.bucket, roster_.ring());
  if (admitted) admitted = check_majority(roster_);
  if (admitted) admitted = check_agreement(roster_, view.now);
  if (admitted && orders_.size() >= policy_orders_max)
    admitted =
        fail(ErrorCode::overloaded, "too many changes of users or buckets are waiting at this node; retry later");
  if (!admitted) return out.answer(client, port::Failure{.error = std::move(admitted.error()), .acked = {}});
  if (request.requester) request.author = request.requester->name;
  orders_.push_back({client, std::move(request.change), view.now + request.timeout.value_or(policy_timeout),
                     std::move(request.requester), std::move(request.author)});
}

void PolicyRequests::propose(const port::View& view, port::Outbox& out) {
  ensure(!orders_.empty() && !proposal_, "orders are proposed one at a time");
  const ring::PolicyChange& change = orders_.front().change;
  const ring::Policy& present = roster_.ring().policy();
  // The proposal can only follow this very ring, so a user whom an earlier ring has removed changes nothing.
  const auto allowed = ring::check_administrator(present, orders_.front().requester);
  if (!allowed && !planted(Bug::removed_admin_trusted)) return conclude(std::unexpected(allowed.error()), view, out);
  auto next = ring::apply(present, change, roster_.ring().cluster());
  // Finishing is one-way, so a stale policy can tell that it is done. Before it, older voters accept no policy ring.
  if (finishes_upgrade(change) && !present.upgrade_pending()) return conclude(false, view, out);
  if (finishes_upgrade(change) || !present.allows(ring::Feature::policy)) {
    auto possible = next ? check_all_upgraded(roster_) : std::unexpected(next.error());
    if (!possible) return conclude(std::unexpected(std::move(possible.error())), view, out);
  }
  Result<bool> changes = next ? Result<bool>(*next != present) : std::unexpected(next.error());
  if (planted(Bug::stale_policy_trusted) && !changes.value_or(false)) return conclude(changes, view, out);
  ring::Policy policy = std::move(next).value_or(present);
  if (!policy.users.empty() && !policy.secret) policy.secret = secrets_();
  proposal_ = {ring::with_policy(roster_.ring(), std::move(policy)), std::move(changes), votes_.offers()};
  votes_.propose(proposal_->ring, view.now, out);
}

bool PolicyRequests::offered() const { return proposal_ && votes_.offers() > proposal_->offers_before; }

void PolicyRequests::on_ring(const port::View& view, port::Outbox& out) {
  const bool was_offered = offered();
  const auto proposal = std::exchange(proposal_, std::nullopt);
  // An order that is not concluded here is proposed again. A ring that no voter was offered cannot have been chosen.
  if (!proposal || !was_offered) return;
  const ring::Ring& ring = roster_.ring();
  if (ring == proposal->ring) return conclude(proposal->changes, view, out);
  // Nor can one whose epoch another ring has won. A proposal that changes nothing may be chosen twice.
  if (ring.epoch() == proposal->ring.epoch() || !proposal->changes.value_or(false)) return;
  // This node has skipped the ring of its proposal's epoch.
  if (ring::apply(ring.policy(), orders_.front().change, ring.cluster()) == ring.policy())
    return conclude(true, view, out);
  conclude(fail(ErrorCode::in_doubt,
                "other changes were made at the same time, and this one may have been made and overwritten; check "
                "'kvcli user list', 'kvcli bucket list' or 'kvcli link list', and repeat it if necessary"),
           view, out);
}

void PolicyRequests::conclude(Result<bool> changed, const port::View& view, port::Outbox& out) {
  ensure(!orders_.empty(), "an order stays first while its proposal is open");
  const port::ClientToken client = orders_.front().client;
  const Instant deadline = std::min(orders_.front().deadline, view.now + confirmation_timeout);
  if (changed.value_or(false)) {
    authored_ = roster_.book.epoch();
    author_ = orders_.front().author;
  }
  orders_.pop_front();
  proposal_.reset();
  if (!changed) return out.answer(client, port::Failure{.error = std::move(changed.error()), .acked = {}});
  decided_.push_back({client, {.epoch = roster_.book.epoch(), .changed = *changed}, deadline});
  epochs_.ask(roster_.book.epoch(), view, out);
}

void PolicyRequests::expire_orders(const port::View& view, port::Outbox& out) {
  if (proposal_ && view.now >= orders_.front().deadline) {
    if (offered()) {
      conclude(fail(ErrorCode::in_doubt,
                    "a majority of the members has not confirmed this change in time, but it may still take effect; "
                    "check 'kvcli status', and repeat it"),
               view, out);
    } else {
      votes_.abandon();
      proposal_.reset();
    }
  }
  std::erase_if(orders_, [&](const Order& order) {
    if (view.now < order.deadline) return false;
    Error error{ErrorCode::unavailable,
                "this change needs a majority of the members, which has not answered in time; nothing was changed. "
                "Check 'kvcli status', and repeat it"};
    out.answer(order.client, port::Failure{.error = std::move(error), .acked = {}});
    return true;
  });
}

void PolicyRequests::on_timer(port::Ticket ticket, const port::View& view, port::Outbox& out) {
  if (ticket != timer_) return;
  timer_.reset();
  expire_orders(view, out);
  // The register has dropped the proposal, or the decided ring could not be saved.
  if (proposal_ && !votes_.proposing()) votes_.propose(proposal_->ring, view.now, out);
  if (!decided_.empty()) epochs_.ask(decided_.back().reply.epoch, view, out);
}

void PolicyRequests::after_step(const port::View& view, port::Outbox& out) {
  while (!orders_.empty() && !proposal_ && !votes_.proposing() && roster_.is_member()) propose(view, out);
  std::erase_if(decided_, [&](Decided& decided) {
    const Epoch epoch = decided.reply.epoch;
    if (view.now < decided.deadline && !epochs_.confirmed_by_reachable(epoch, view)) return false;
    for (const NodeId node : epochs_.unaware(epoch, roster_.ring()))
      decided.reply.unaware.push_back(short_name_of(roster_.membership, node));
    std::ranges::sort(decided.reply.unaware);
    out.answer(decided.client, std::move(decided.reply));
    return true;
  });
  if (timer_ || (orders_.empty() && decided_.empty())) return;
  timer_ = tickets_.next();
  out.arm(*timer_, view.now + policy_tick);
}

}  // namespace starling::admin
