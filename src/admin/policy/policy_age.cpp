#include "admin/policy/policy_age.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/planted.hpp"

namespace starling::admin {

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

Epoch PolicyAge::last_vote() const {
  if (!votes_.admitted() || actor_check_.running()) return {};
  return {roster_.book.epoch().value + (votes_.has_accepted() ? 1 : 0)};
}

void PolicyAge::on_reply(NodeId from, const wire::ClockReply& reply, Instant now) {
  const Moment asked{Instant{reply.probe.sent}, {reply.probe.sent_unix_ms}};
  if (reply.probe.boot_nonce != roster_.membership.self().nonce || asked.at > now ||
      roster_.ring().find(from) == nullptr)
    return;
  // An older release tells its epoch only by gossip.
  const bool is_older = !roster_.ring().policy().allows(ring::Feature::vote_reports) &&
                        !roster_.membership.supports(from, ring::Feature::health_reports);
  replies_[from] = {asked, is_older ? std::max(roster_.book.epoch(), roster_.book.highest_seen()) : reply.voted};
  recount_ = true;
}

void PolicyAge::on_decided(const ring::Ring& present, const ring::Ring& next) {
  decided_ = std::max(decided_, next.epoch());
  if (next.policy().users == present.policy().users) same_users_ = std::max(same_users_, next.epoch());
}

void PolicyAge::after_step(Instant now, WallTime wall) {
  const topology::RingBook& book = roster_.book;
  const Epoch known = std::max(book.epoch(), same_users_);
  const Epoch heard = std::max({book.highest_seen(), decided_, Epoch{book.conflicts().empty() ? 0 : known.value + 1}});
  std::erase_if(missed_, [&](const auto& missed) { return missed.first <= known || missed.first > heard; });
  if (heard > known) missed_.try_emplace(heard, now);
  if (std::exchange(recount_, false)) confirm({now, wall});
}

void PolicyAge::confirm(const Moment& now) {
  replies_[roster_.self] = {now, last_vote()};
  const std::vector<NodeId> voters = roster_.ring().voters();
  std::vector<Moment> asked;
  for (const NodeId voter : voters) {
    const Vote& vote = replies_[voter];
    const bool has_other_rings = roster_.book.conflicts().contains(voter) || roster_.book.estranged().contains(voter);
    if (vote.epoch && vote.epoch <= roster_.book.epoch() && !has_other_rings) asked.push_back(vote.asked);
  }
  const std::size_t majority = voters.size() / 2 + 1;
  if (asked.size() < majority) return;
  // Every decided ring was accepted by one of any majority. Of the most recently asked one, the earliest question
  // counts.
  std::ranges::sort(asked, std::greater{}, &Moment::at);
  if (!is_confirmed_since(asked[majority - 1].at)) confirmed_ = asked[majority - 1];
}

void PolicyAge::poll(const port::View& view, port::Outbox& out) {
  const Instant now = view.now;
  recount_ = true;
  std::erase_if(replies_, [&](const auto& vote) { return roster_.ring().find(vote.first) == nullptr; });
  if (roster_.ring().policy().users.empty()) return;
  if (!missed_.empty() || (stale_after_ && !is_confirmed_since(now - *stale_after_ / 4))) ask_all(view, out);
  // Until an accepted ring is decided, its voters confirm nothing.
  pending_since_ = votes_.has_accepted() ? std::optional(pending_since_.value_or(now)) : std::nullopt;
  if (pending_since_ && now - *pending_since_ >= pending_ring_timeout && last_vote()) votes_.finish_pending(now, out);
}

Duration PolicyAge::age(Instant now, WallTime wall) const {
  if (!confirmed_) return now - started_;
  const std::uint64_t by_wall = wall.unix_ms - std::min(wall.unix_ms, confirmed_->wall.unix_ms);
  return std::max<Duration>(now - confirmed_->at, std::chrono::milliseconds(std::min(by_wall, age_ms_max)));
}

Result<> PolicyAge::check(Instant now, WallTime wall) const {
  if (roster_.ring().policy().users.empty() || planted(Bug::users_never_stale)) return {};
  if (!missed_.empty() && now - missed_.begin()->second > grace && !is_confirmed_since(now - grace))
    return refuse_users("is out of date, because it cannot fetch or save the newest ring");
  if (stale_after_ && (!confirmed_ || age(now, wall) > *stale_after_)) return users_unconfirmed();
  return {};
}

}  // namespace starling::admin
