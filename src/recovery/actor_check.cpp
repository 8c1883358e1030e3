#include "recovery/actor_check.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string>

#include "base/planted.hpp"
#include "ring/stand_ins.hpp"

namespace starling::recovery {

namespace {

constexpr Duration confirm_again = 500ms;

/// Before baselines, each new actor makes every context longer for good, which only a linked cluster has to accept.
bool needs_vouching(const ring::Ring& ring) {
  return ring.policy().allows(ring::Feature::baselines) || ring.policy().sites.has_other_site();
}

}  // namespace

void ActorCheck::start(Instant now, port::Outbox& out) {
  if (stage_ == Stage::done) doubted_.clear();  // by the check of an earlier membership
  waiting_.clear();
  stage_ = Stage::listing;
  deadline_ = now + patience_;
  store(out);
}

void ActorCheck::on_ring(port::Outbox& out) {
  if (stage_ != Stage::asking) return;
  waiting_.clear();
  stage_ = Stage::listing;
  store(out);
}

void ActorCheck::doubt_all(const ring::Ring& ring, port::Outbox& out) {
  const auto partitions = ring.partitions_of(self_);
  doubted_.insert(partitions.begin(), partitions.end());
  waiting_.clear();
  rolled_back_ = true;
  out.notice(
      port::NoticeKind::actor_doubted, port::Severity::warning, {},
      "a peer knows a later state of this data directory, which must have been rolled back: every partition will "
      "issue its next write under a new actor");
  stage_ = Stage::doubting;
  store(out);
}

/// The command of this stage. Kept apart from its answer, since a full disk refuses it until there is room.
void ActorCheck::store(port::Outbox& out) {
  storing_ = tickets_.next();
  if (stage_ == Stage::listing) return out.store(storing_, storage::ListActors{});
  out.store(storing_, storage::DoubtActors{{doubted_.begin(), doubted_.end()}});
}

void ActorCheck::on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, const ring::Ring& ring,
                           Instant now, port::Outbox& out) {
  if (lookups_.erase(ticket) != 0 && answer && !rolled_back_)
    if (std::get<storage::CheckActorsAnswer>(*answer).ahead.empty()) doubt_all(ring, out);
  if (ticket != storing_) return;
  if (!answer) return arm(now + confirm_again, out);
  if (stage_ == Stage::doubting) {
    stage_ = Stage::done;
    return;
  }
  if (stage_ != Stage::listing) return;
  stage_ = Stage::asking;
  ++question_.value;
  needs_vouching_ = needs_vouching(ring);
  may_have_readers_ = ring.policy().sites.has_other_site();
  claimed_.clear();
  if (const auto* actors = std::get_if<storage::ListActorsAnswer>(&*answer)) {
    divide(actors->claims, ring);
    for (const storage::ActorClaim& claim : actors->claims) claimed_.insert(claim.partition);
  }
  divide(retired_, ring);
  for (const NodeId neighbour : ring.neighbours_of(self_)) {
    unheard_.insert(neighbour);
    if (!waiting_.contains(neighbour)) on_connected(neighbour, out);
  }
  if (waiting_.empty()) return conclude(out);
  ask_all(now, out);
}

/// Each neighbour is asked about the partitions that it holds too, or may have been entrusted with a write of.
void ActorCheck::divide(const std::vector<storage::ActorClaim>& claims, const ring::Ring& ring) {
  const auto ask = [&](NodeId node, const wire::ActorCheck::Claim& claim) {
    if (node == self_) return;
    waiting_.try_emplace(node, wire::ActorCheck{.request = question_, .claims = {}})
        .first->second.claims.push_back(claim);
  };
  for (const auto& claim : claims) {
    if (claim.partition.value >= ring.partitions()) continue;
    const wire::ActorCheck::Claim asked{claim.partition, claim.actor, claim.counter};
    for (NodeId node : ring.owners(claim.partition)) ask(node, asked);
    for (NodeId node : ring::stand_ins_of(ring, claim.partition)) ask(node, asked);
  }
}

void ActorCheck::ask_all(Instant now, port::Outbox& out) {
  for (const auto& [neighbour, check] : waiting_) out.send(neighbour, check);
  arm(std::min(now + confirm_again, deadline_), out);
}

void ActorCheck::on_connected(NodeId node, port::Outbox& out) {
  if (auto found = waiting_.find(node); found != waiting_.end())
    out.send(node, found->second);
  else if (unheard_.contains(node))
    out.send(node, wire::ActorCheck{});  // only for the acknowledged write; the start does not wait for it
}

void ActorCheck::on_reply(NodeId from, const wire::ActorCheckReply& reply, const ring::Ring& ring, port::Outbox& out) {
  const auto& write = reply.acknowledged;
  if (!reply.error && unheard_.erase(from) != 0 && write && write->partition.value < ring.partitions() &&
      ring.owns(self_, write->partition))
    out.store(*lookups_.insert(tickets_.next()).first,
              storage::CheckActors{{{write->partition, write->actor, write->counter - 1}}});
  if (stage_ != Stage::asking || reply.error) return;  // an error: asked again until the time is up
  auto neighbour = waiting_.find(from);
  if (neighbour == waiting_.end() || reply.request != question_) return;
  for (const auto& claim : neighbour->second.claims) {
    if (std::ranges::find(reply.ahead, claim.partition) == reply.ahead.end()) continue;
    doubted_.insert(claim.partition);
    rolled_back_ = true;
  }
  is_vouched_for_ |= reply.vouches;
  may_have_readers_ |=
      reply.knows_readers || (!reply.vouches && std::ranges::contains(ring.neighbours_of(self_), from));
  waiting_.erase(neighbour);
  if (waiting_.empty()) conclude(out);
}

void ActorCheck::on_timer(port::Ticket ticket, Instant now, port::Outbox& out) {
  if (ticket != timer_ || stage_ == Stage::done) return;
  if (stage_ != Stage::asking) return store(out);
  if (now >= deadline_) return conclude(out);
  ask_all(now, out);
}

void ActorCheck::conclude(port::Outbox& out) {
  const std::size_t ahead = doubted_.size();
  std::vector<std::string> silent;
  for (const auto& [node, check] : waiting_) {
    silent.push_back(to_string(node));
    for (const auto& claim : check.claims) doubted_.insert(claim.partition);
  }
  waiting_.clear();
  const std::size_t unconfirmed = doubted_.size() - ahead;
  // A lost dot may survive only in a context, where no peer looks for it.
  if (rolled_back_) doubted_.insert(claimed_.begin(), claimed_.end());
  if (!doubted_.empty())
    out.notice(port::NoticeKind::actor_doubted, ahead > 0 ? port::Severity::warning : port::Severity::info, {},
               fmt::format("{} partitions will issue their next write under a new actor: for {} another replica knows "
                           "more than this data directory, for {} not every replica answered in time{}{}",
                           doubted_.size(), ahead, unconfirmed, silent.empty() ? "" : ": silent were ",
                           fmt::join(silent, ", ")));
  const bool may_reuse_dots = !is_vouched_for_ || (unclean_stop_ && may_have_readers_);
  if (needs_vouching_ && may_reuse_dots && !claimed_.empty() && !planted(Bug::actors_kept_unvouched)) {
    doubted_.merge(claimed_);
    out.notice(port::NoticeKind::actor_doubted, port::Severity::info, {},
               "every partition will issue its next write under a new actor: after a crash or a stop of the whole "
               "cluster, a watch or a linked site may know more than this data directory");
  }
  stage_ = doubted_.empty() ? Stage::done : Stage::doubting;
  if (stage_ == Stage::doubting) store(out);
}

void ActorCheck::arm(Instant at, port::Outbox& out) {
  timer_ = tickets_.next();
  out.arm(timer_, at);
}

void announce_serving(NodeId peer, const ring::Ring& ring, port::Outbox& out) {
  if (needs_vouching(ring)) out.send(peer, wire::ActorCheck{.serving = true});
}

void ActorWitness::on_message(NodeId from, const wire::ActorCheck& check, const ring::Ring& ring, port::Outbox& out,
                              std::optional<wire::ActorCheck::Claim> acknowledged) {
  if (check.serving) {
    if (ring.find(from) != nullptr) have_served_.insert(from);
    return;
  }
  const auto refuse = [&](Error error) {
    out.send(from, wire::ActorCheckReply{.request = check.request, .error = std::move(error), .ahead = {}});
  };
  if (asked_.size() >= ring::members_max && !asked_.contains(from))
    return refuse({ErrorCode::overloaded, "too many concurrent actor checks"});
  const auto is_foreign = [&](const auto& claim) { return claim.partition.value >= ring.partitions(); };
  if (std::ranges::any_of(check.claims, is_foreign)) {
    Error error{ErrorCode::malformed, "a claim about a partition that the ring does not have"};
    out.notice(port::NoticeKind::message_malformed, port::Severity::warning, from, error.message);
    return refuse(std::move(error));
  }
  storage::CheckActors command;
  for (const auto& claim : check.claims) command.claims.push_back({claim.partition, claim.actor, claim.counter});
  const port::Ticket ticket = tickets_.next();
  asked_.insert_or_assign(from, Question{ticket, check.request, acknowledged});
  out.store(ticket, std::move(command));
}

void ActorWitness::on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, port::Outbox& out) {
  const auto asked = std::ranges::find_if(asked_, [&](const auto& each) { return each.second.looking_up == ticket; });
  if (asked == asked_.end()) return;
  wire::ActorCheckReply reply{.request = asked->second.request, .acknowledged = asked->second.acknowledged};
  reply.vouches = vouches_for(asked->first);
  if (!answer) reply.error = answer.error();
  if (const auto* checked = answer ? std::get_if<storage::CheckActorsAnswer>(&*answer) : nullptr) {
    reply.ahead = checked->ahead;
    reply.knows_readers = knows_readers_ || checked->has_had_readers;
  }
  out.send(asked->first, std::move(reply));
  asked_.erase(asked);
}

}  // namespace starling::recovery
