#include "admin/change/change_requests.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "admin/change/change_status.hpp"
#include "admin/plan/change_reply.hpp"
#include "admin/plan/change_warnings.hpp"
#include "admin/plan/forced_removal.hpp"
#include "admin/plan/machine_changes.hpp"
#include "admin/plan/placement.hpp"
#include "health/judge/agreement.hpp"
#include "health/observe/machines.hpp"
#include "membership/node_names.hpp"
#include "ring/slices.hpp"

namespace starling::admin {

namespace {

using Kind = port::ChangeRequest::Kind;

constexpr Duration patience = 30s;
constexpr Duration invite_again = 500ms;

void refuse(port::ClientToken client, Error error, port::Outbox& out) {
  out.answer(client, port::Failure{.error = std::move(error), .acked = {}});
}

Error stopping_error() { return {ErrorCode::not_ready, "this node is stopping; ask another node"}; }

/// Which of the named nodes come, and which go.
bool comes(Kind kind, std::size_t place) { return kind == Kind::join || (kind == Kind::replace && place == 1); }

/// Gossip, and those who ask to be members of this ring: gossip has not told of them yet.
std::vector<membership::Named> nameable(const health::Roster& roster, const ring::Ring& ring, Instant now) {
  return membership::everybody(roster.membership, roster.joiners.waiting(ring, now));
}

/// Returns an empty intent if there is nothing to regroup.
Result<topology::Intent> regrouping(const health::Roster& roster) {
  if (auto allowed = ring::check_upgraded(roster.ring().policy(), ring::Feature::slices); !allowed)
    return std::unexpected(std::move(allowed.error()));
  auto machines = new_machines(roster);
  const bool regroup = !machines.empty() || ring::is_ungrouped(roster.ring().members());
  return topology::Intent{.come = {}, .go = {}, .relabelled = std::move(machines), .regroup = regroup};
}

/// What the request means; nothing where a node has to be invited first.
Result<std::optional<topology::Intent>> intent_of(const health::Roster& roster, const port::ChangeRequest& request,
                                                  Instant now) {
  if (request.kind == Kind::regroup) return regrouping(roster);
  const auto joiners = roster.waiting(now);
  const auto known = membership::everybody(roster.membership, joiners);
  topology::Intent intent{.come = {}, .go = {}, .swap = request.kind == Kind::replace, .replicas = request.replicas};
  intent.awaits_leavers = !request.skip_checks;
  for (std::size_t place = 0; place < request.nodes.size(); ++place) {
    const auto& name = request.nodes[place];
    // A successor has its predecessor's name, and a repeated `remove` must not hit it.
    const auto node = find_node(name, known, [&](NodeId one) {
      if (comes(request.kind, place)) return std::ranges::count(joiners, one, &wire::JoinAsk::node) > 0;
      return roster.ring().find(one) != nullptr && (request.kind != Kind::remove || !roster.membership.reachable(one));
    });
    const bool is_repeated = node && std::ranges::count(intent.come, *node, &ring::Member::id) != 0;
    if (is_repeated) continue;  // by its own name, and by its machine's
    if (!comes(request.kind, place)) {
      if (!node) return std::unexpected(node.error());
      intent.go.push_back(*node);
      continue;
    }
    const auto joiner = node ? std::ranges::find(joiners, *node, &wire::JoinAsk::node) : joiners.end();
    if (joiner != joiners.end() &&
        joiner->speaks < std::max(ring::Feature::policy.since.protocol, port::required_version(roster.ring())))
      intent.older = joiner->name.empty() ? to_string(joiner->node) : joiner->name;
    if (joiner != joiners.end())
      intent.come.push_back(member_of(*joiner));
    else if (node && roster.ring().find(*node))
      return fail(ErrorCode::invalid,
                  fmt::format("'{}' is a member already{}", name.words,
                              intent.swap && intent.go.front() != *node && roster.ring().find(intent.go.front())
                                  ? fmt::format(": 'kvcli cluster remove {}' takes the other one away",
                                                request.nodes.front().words)
                                  : ""));
    else if (name.address)
      return std::optional<topology::Intent>();
    else
      return fail(
          ErrorCode::not_found,
          fmt::format("no node that is called '{}' asks to join: start it as a new node, with one of "
                      "the members as a seed, or name it by the host:port of its peer address",
                      name.words));
  }
  if (request.kind == Kind::relabel) intent.relabelled = changed_labels(roster);
  if (intent.swap)
    if (auto whole = expand_replacement(roster, request, intent, now); !whole) return std::unexpected(whole.error());
  if (!request.nodes.empty()) intent.relabelled = new_machines(roster);
  return intent;
}

/// `leave` is for nodes that hand over themselves what they have, `remove` for those that cannot any more.
Result<> check_presence(const health::Roster& roster, const port::ChangeRequest& request,
                        const topology::Intent& intent) {
  for (const NodeId node : intent.go) {
    const bool there = roster.membership.reachable(node);
    if (request.kind == Kind::leave && !there && roster.ring().find(node))
      return fail(ErrorCode::unavailable,
                  fmt::format("that node cannot be reached, so it cannot hand over its data: {}, or if it is lost for "
                              "good, 'kvcli cluster remove' it",
                              start_advice(roster, std::vector{node})));
  }
  return {};
}

/// Returns why the request is refused without `allow_skew`, if it is.
std::optional<std::string> hold_on(const health::Roster& roster, const port::ChangeRequest& request,
                                   const topology::Intent& intent, Instant now) {
  const auto held = held_joins(roster, intent, now);
  if (held.empty() || request.allow_skew) return std::nullopt;
  return topology::as_message(held.front().problem);
}

void prepend_warnings(port::ChangeReply& reply, const std::vector<std::string>& warnings) {
  reply.warnings.insert(reply.warnings.begin(), warnings.begin(), warnings.end());
}

}  // namespace

void ChangeRequests::dry_run(const Asked& asked, const topology::Intent& intent, const port::View& view,
                             port::Outbox& out) const {
  const ring::Ring& ring = roster_.ring();
  if (!ring.settled())
    return refuse(asked.client,
                  {ErrorCode::unavailable, "a change is under way: wait until it ends to preview another"}, out);
  const auto away = topology::away(view);
  // A plan that names no nodes shows the change that begins without a command, which includes automatic joins.
  const auto next = intent.empty() ? automatic_join(roster_, view.now) : intent;
  auto begun = next.empty() ? topology::rebalance(ring, away).value_or(ring) : topology::begin(ring, next, away);
  if (!begun) return refuse(asked.client, std::move(begun.error()), out);
  auto reply =
      change_reply(ring, topology::forecast(ring, *begun, away), nameable(roster_, ring, view.now), partition_bytes_);
  reply.epoch = ring.epoch();
  prepend_warnings(reply, asked.warnings);
  prepend_warnings(reply, warnings_on(roster_, asked.request.kind, intent));
  if (const auto hold = hold_on(roster_, asked.request, intent, view.now)) prepend_warnings(reply, {*hold});
  if (const auto safe = intent.empty() ? Result<>() : check_of(intent)(*begun, view.now); !safe)
    prepend_warnings(reply, {"this change would be refused: " + safe.error().message});
  out.answer(asked.client, std::move(reply));
}

void ChangeRequests::on_client(port::ClientToken client, port::ChangeRequest request, const port::View& view,
                               port::Outbox& out) {
  if (auto possible = check_agreement(roster_, view.now);
      !possible && !request.force && request.kind != Kind::rebalance && request.kind != Kind::reconcile)
    return refuse(client, std::move(possible.error()), out);
  if (request.force && request.requester)
    return refuse(client,
                  {ErrorCode::denied,
                   "a forced change needs the cluster key, because without a majority this node cannot tell whether a "
                   "user was removed: repeat the command with --cluster-key"},
                  out);
  // Between the steps of a new replica count, only the opposite change undoes it.
  if (const ring::Ring& ring = roster_.ring();
      request.kind == Kind::abort && ring.replicas_before() != 0 && ring.stage() != ring::Stage::read_old) {
    request.kind = Kind::replicas;
    request.replicas = ring.replicas_before();
    request.skip_checks = true;
  }
  if (request.kind == Kind::abort && !request.dry_run) {
    const Instant deadline = view.now + request.timeout.value_or(patience);
    return changes_.conductor().abort(client, deadline, {view, changes_.own_report(view), {}}, out, request.requester);
  }
  Asked asked{client, std::move(request), {}, view.now};
  asked.deadline = view.now + asked.request.timeout.value_or(patience);
  const port::Ticket ticket = tickets_.next();
  measured_.emplace(ticket, std::move(asked));
  out.store(ticket, storage::Measure{});
}

void ChangeRequests::on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, const port::View& view,
                               port::Outbox& out) {
  auto measured = measured_.extract(ticket);
  if (measured.empty()) return;
  const auto* found = answer ? std::get_if<storage::MeasureAnswer>(&*answer) : nullptr;
  // Of those that we own, some may have nothing in them yet; of others there may be something left.
  const auto owned = roster_.ring().partitions_of(roster_.self).size();
  const auto held = found && found->partitions > 0 ? std::max<std::uint64_t>(owned, found->partitions) : 0;
  const auto& usage = reaches_.report_of(roster_.self, view.now)->usage;
  partition_bytes_ = held > 0 ? std::optional(found->bytes / held) : std::nullopt;
  partition_keys_ = held > 0 && usage ? usage->keys / held : 0;
  const Asked& asked = measured.mapped();
  if (asked.request.force || asked.request.kind == Kind::rebalance) return begin(asked, view, out);
  if (asked.request.kind == Kind::reconcile) votes_.finish_pending(view.now, out);
  surveyed_.insert(std::move(measured));
  reaches_.survey(view, out, [this, ticket](const port::View& later, port::Outbox& effects) {
    if (auto surveyed = surveyed_.extract(ticket)) begin(std::move(surveyed.mapped()), later, effects);
  });
}

void ChangeRequests::on_stop(port::Outbox& out) {
  stopping_ = true;
  for (const auto& [ticket, asked] : std::exchange(measured_, {})) refuse(asked.client, stopping_error(), out);
  for (const auto& [ticket, asked] : std::exchange(surveyed_, {})) refuse(asked.client, stopping_error(), out);
  for (const Asked& asked : std::exchange(invited_, {})) refuse(asked.client, stopping_error(), out);
  changes_.conductor().withdraw_orders(stopping_error());
}

void ChangeRequests::begin(Asked asked, const port::View& view, port::Outbox& out) {
  auto warnings = expand_machines(roster_, asked.request, view.now);
  if (!warnings) return refuse(asked.client, std::move(warnings.error()), out);
  asked.warnings = *std::move(warnings);
  if (asked.request.force) return force(asked, view, out);
  if (asked.request.kind == Kind::reconcile)
    return reconciler_.step(asked.client, asked.request, partition_size(), view, out);
  if (attend(asked, view, out)) return;
  invited_.push_back(std::move(asked));
  invite(view, out);
}

void ChangeRequests::force(const Asked& asked, const port::View& view, port::Outbox& out) const {
  const auto gone = gone_for_good(roster_, asked.request.nodes);
  if (!gone) return refuse(asked.client, gone.error(), out);
  const topology::Obstacles obstacles = roster_.voters.obstacles(view.now);
  if (!asked.request.dry_run)
    return new_lineage_.begin(asked.client, *gone, asked.deadline, view, out, obstacles, votes_.incarnation());
  const auto ring = new_lineage_.forecast(*gone, view, obstacles);
  if (!ring) return refuse(asked.client, ring.error(), out);
  auto reply = forced_reply(view.ring, *ring, nameable(roster_, view.ring, view.now), partition_bytes_);
  reply.epoch = view.ring.epoch();
  prepend_warnings(reply, asked.warnings);
  const auto alive = alive_lately(roster_, *gone, view.now);
  reply.may_be_lost = price_of(roster_, obstacles);
  if (!gone->empty())
    reply.may_be_lost += (reply.may_be_lost.empty() ? "" : " ") + price_of(roster_, *gone, partition_bytes_, view.now);
  for (const ring::Member& member : view.ring.members())
    if (member.standing == ring::Standing::leaving && ring->find(member.id) != nullptr)
      reply.may_be_lost +=
          " The leave of " + short_name_of(roster_.membership, member.id) + " is cancelled: repeat it.";
  for (const NodeId node : alive) reply.alive_lately.push_back(short_name_of(roster_.membership, node));
  out.answer(asked.client, std::move(reply));
}

bool ChangeRequests::attend(const Asked& asked, const port::View& view, port::Outbox& out) {
  auto intent = intent_of(roster_, asked.request, view.now);
  if (auto allowed = ring::check_administrator(roster_.ring().policy(), asked.request.requester); !allowed)
    intent = std::unexpected(std::move(allowed.error()));
  if (intent && !*intent) return false;
  auto possible = intent ? check_presence(roster_, asked.request, **intent) : std::unexpected(intent.error());
  const bool is_checked = !asked.request.skip_checks && !asked.request.dry_run;
  if (possible && is_checked) possible = check_of(**intent).check_intent(view.now);
  const bool is_repeatable = asked.request.kind == Kind::relabel || asked.request.kind == Kind::regroup;
  if (!possible) {
    refuse(asked.client, std::move(possible.error()), out);
  } else if (asked.request.dry_run || (is_repeatable && (*intent)->empty())) {
    dry_run(asked, **intent, view, out);
  } else if ((*intent)->empty()) {
    refuse(asked.client, {ErrorCode::invalid, "an unbalanced ring is rebalanced automatically"}, out);
  } else if (auto hold = hold_on(roster_, asked.request, **intent, view.now)) {
    refuse(asked.client, {ErrorCode::invalid, *std::move(hold)}, out);
  } else {
    auto warnings = warnings_on(roster_, asked.request.kind, **intent);
    warnings.insert(warnings.end(), asked.warnings.begin(), asked.warnings.end());
    ordered_[asked.client] = {std::move(warnings), roster_.waiting(view.now)};
    changes_.conductor().change(asked.client, **intent, asked.deadline, changes_.situation(view), out,
                                is_checked ? check_of(**intent) : topology::OrderCheck(), asked.request.requester);
  }
  return true;
}

void ChangeRequests::invite(const port::View& view, port::Outbox& out) {
  for (const Asked& asked : invited_) {
    // An invited node joins without a further command, so a user's permission has to be confirmed first.
    if (asked.request.requester && !policy_age_.is_confirmed_since(asked.received)) {
      policy_age_.ask_all(view, out);
      continue;
    }
    for (std::size_t place = 0; place < asked.request.nodes.size(); ++place)
      if (const auto& address = asked.request.nodes[place].address; address && comes(asked.request.kind, place))
        out.send(*address, wire::JoinInvite{roster_.contacts()});
  }
  if (invited_.empty()) return;
  timer_ = tickets_.next();
  out.arm(timer_, view.now + invite_again);
}

void ChangeRequests::on_join_ask(const port::View& view, port::Outbox& out) {
  std::erase_if(invited_, [&](const Asked& asked) { return attend(asked, view, out); });
}

void ChangeRequests::on_timer(port::Ticket ticket, const port::View& view, port::Outbox& out) {
  if (ticket != timer_) return;
  std::erase_if(invited_, [&](const Asked& asked) {
    if (view.now < asked.deadline) return attend(asked, view, out);
    refuse(asked.client,
           {ErrorCode::timed_out,
            "the node that is to join does not answer: check that kvnode runs there, that it is in no cluster yet, and "
            "that "
            "this is its peer address (listen.peer)"},
           out);
    return true;
  });
  invite(view, out);
}

void ChangeRequests::after_step(const port::View& view, port::Outbox& out) {
  if (auto forced = new_lineage_.take_outcome()) {
    auto& [client, result] = *forced;
    if (result)
      out.answer(client, forced_reply(result->before, result->ring, nameable(roster_, result->before, view.now),
                                      partition_bytes_));
    else
      refuse(client, std::move(result.error()), out);
  }
  for (topology::ChangeOutcome& outcome : changes_.conductor().take_outcomes()) {
    if (reconciler_.on_outcome(outcome, view, out)) continue;
    auto& [client, result] = outcome;
    const Ordered ordered = std::move(ordered_[client]);
    ordered_.erase(client);
    if (!result) {
      if (result.error().code == ErrorCode::not_ready && !stopping_)
        result.error().message = why_not_begun(roster_, changes_, view.now);
      refuse(client, std::move(result.error()), out);
      continue;
    }
    // What was given up leads back to where it began: there is nothing to forecast.
    const topology::Forecast forecast =
        result->before.settled()
            ? topology::forecast(result->before, result->ring, topology::away(view))
            : topology::Forecast{.begun = result->ring, .last = result->ring, .further_changes = 0, .moves_least = 0};
    const auto known = membership::everybody(roster_.membership, ordered.joiners);
    auto reply = change_reply(result->before, forecast, known, partition_bytes_);
    prepend_warnings(reply, ordered.warnings);
    out.answer(client, std::move(reply));
  }
}

}  // namespace starling::admin
