#include "node/policy_age.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/planted.hpp"
#include "node/cluster.hpp"

namespace starling::node {

namespace {

/// A proposer that takes longer has probably crashed or given up.
constexpr Duration pending_ring_timeout = 2s;
/// Keeps an absurd wall clock from overflowing a Duration.
constexpr std::uint64_t age_ms_max = ring::ttl_ms_max;

std::unexpected<Error> refuse_users(std::string_view fault) {
  return fail(ErrorCode::not_ready,
              fmt::format("the node's list of users {}, so it serves only holders of the cluster key", fault));
}

}  // namespace

std::unexpected<Error> users_unconfirmed() {
  return refuse_users("has not been confirmed by a majority of the members within security.stale_after");
}

Epoch PolicyAge::last_vote(const Cluster& cluster) {
  if (!cluster.votes.admitted() || cluster.actor_check.running()) return {};
  return {cluster.book.epoch().value + (cluster.votes.has_accepted() ? 1 : 0)};
}

void PolicyAge::on_reply(const Cluster& cluster, NodeId from, const wire::ClockReply& reply, Instant now) {
  const Moment asked{Instant{reply.probe.sent}, {reply.probe.sent_unix_ms}};
  if (reply.probe.boot_nonce != cluster.boot.nonce || asked.at > now || cluster.ring().find(from) == nullptr) return;
  // An older release tells its epoch only by gossip.
  const bool is_older = !cluster.ring().policy().allows(ring::Feature::vote_reports) &&
                        !cluster.membership.supports(from, ring::Feature::health_reports);
  votes_[from] = {asked, is_older ? std::max(cluster.book.epoch(), cluster.book.highest_seen()) : reply.voted};
  recount_ = true;
}

void PolicyAge::on_decided(const ring::Ring& present, const ring::Ring& next) {
  decided_ = std::max(decided_, next.epoch());
  if (next.policy().users == present.policy().users) same_users_ = std::max(same_users_, next.epoch());
}

void PolicyAge::after_step(const Cluster& cluster, Instant now, WallTime wall) {
  const topology::RingBook& book = cluster.book;
  const Epoch known = std::max(book.epoch(), same_users_);
  const Epoch heard = std::max({book.highest_seen(), decided_, Epoch{book.conflicts().empty() ? 0 : known.value + 1}});
  std::erase_if(missed_, [&](const auto& missed) { return missed.first <= known || missed.first > heard; });
  if (heard > known) missed_.try_emplace(heard, now);
  if (std::exchange(recount_, false)) confirm(cluster, {now, wall});
}

void PolicyAge::confirm(const Cluster& cluster, const Moment& now) {
  votes_[cluster.boot.node] = {now, last_vote(cluster)};
  const std::vector<NodeId> voters = cluster.ring().voters();
  std::vector<Moment> asked;
  for (const NodeId voter : voters) {
    const Vote& vote = votes_[voter];
    const bool has_other_rings = cluster.book.conflicts().contains(voter) || cluster.book.estranged().contains(voter);
    if (vote.epoch && vote.epoch <= cluster.book.epoch() && !has_other_rings) asked.push_back(vote.asked);
  }
  const std::size_t majority = voters.size() / 2 + 1;
  if (asked.size() < majority) return;
  std::ranges::sort(asked, std::greater{}, &Moment::at);
  if (!is_confirmed_since(asked[majority - 1].at)) confirmed_ = asked[majority - 1];
}

void PolicyAge::poll(Cluster& cluster, Instant now, port::Outbox& out) {
  recount_ = true;
  std::erase_if(votes_, [&](const auto& vote) { return cluster.ring().find(vote.first) == nullptr; });
  if (cluster.ring().policy().users.empty()) return;
  const auto& bound = cluster.config.users_stale_after;
  if (!missed_.empty() || (bound && !is_confirmed_since(now - *bound / 4)))
    cluster.clock.probe_all(cluster.view(now), out);
  // Until an accepted ring is decided, its voters confirm nothing.
  pending_since_ = cluster.votes.has_accepted() ? std::optional(pending_since_.value_or(now)) : std::nullopt;
  if (pending_since_ && now - *pending_since_ >= pending_ring_timeout && last_vote(cluster))
    cluster.votes.finish_pending(now, out);
}

Duration PolicyAge::age(const Cluster& cluster, Instant now, WallTime wall) const {
  if (!confirmed_) return now - cluster.started;
  const std::uint64_t by_wall = wall.unix_ms - std::min(wall.unix_ms, confirmed_->wall.unix_ms);
  return std::max<Duration>(now - confirmed_->at, std::chrono::milliseconds(std::min(by_wall, age_ms_max)));
}

Result<> PolicyAge::check(const Cluster& cluster, Instant now, WallTime wall) const {
  if (cluster.ring().policy().users.empty() || planted(Bug::users_never_stale)) return {};
  if (!missed_.empty() && now - missed_.begin()->second > grace && !is_confirmed_since(now - grace))
    return refuse_users("is out of date, because it cannot fetch or save the newest ring");
  const auto& bound = cluster.config.users_stale_after;
  if (bound && (!confirmed_ || age(cluster, now, wall) > *bound)) return users_unconfirmed();
  return {};
}

}  // namespace starling::node
