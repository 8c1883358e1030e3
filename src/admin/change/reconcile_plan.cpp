#include "admin/change/reconcile_plan.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "admin/change/change_status.hpp"
#include "admin/plan/machine_changes.hpp"
#include "admin/plan/placement.hpp"
#include "admin/plan/placement_status.hpp"
#include "admin/plan/takeover.hpp"
#include "base/ensure.hpp"
#include "health/judge/agreement.hpp"
#include "health/observe/machines.hpp"
#include "membership/node_names.hpp"
#include "ring/balance.hpp"

namespace starling::admin {
namespace {

/// Each rule returns the step, or nothing if the next rule decides.
class Planner {
 public:
  Planner(const health::Roster& roster, const RingChanges& changes, const port::ChangeRequest& request,
          PartitionSize size, Instant now)
      : roster_(roster), changes_(changes), ring_(roster.ring()), request_(request), size_(size), now_(now) {
    const auto known = membership::everybody(roster.membership, joiners_);
    const health::Machines machines(roster, now);
    for (const port::NodeName& name : request.nodes) {
      const std::vector<NodeId> of_machine = machines.find_wanted(name, request.nodes);
      if (of_machine.empty()) want(name, find_nodes(name, known));
      for (const NodeId node : of_machine) want(name, {node});
    }
    for (const ring::Member& member : ring_.members())
      if (!wanted_.contains(member.id) && !request.keep_surplus)
        (roster.membership.reachable(member.id) ? surplus_ : surplus_down_).push_back(member.id);
  }

  ReconcileStep plan() const {
    if (!named_twice_.empty())
      return blocked("'" + named_twice_ + "' is named twice, perhaps in place of another node");
    for (const auto rule : {&Planner::check_knowledge, &Planner::follow_change, &Planner::join, &Planner::leave,
                            &Planner::await_others, &Planner::record_machines})
      if (Step step = (this->*rule)()) return step->reply.changed || !is_degraded() ? *std::move(step) : degraded();
    if (is_degraded()) return degraded();
    return {{State::reconciled, "the members are " + names(health::member_ids(ring_)) + warning_on(ring_)}};
  }

 private:
  using Step = std::optional<ReconcileStep>;
  using State = port::ReconcileReply::State;

  static ReconcileStep waiting(std::string why) { return {{State::waiting, std::move(why)}}; }
  static ReconcileStep blocked(std::string why) { return {{State::blocked, std::move(why)}}; }
  static std::string warning_on(const ring::Ring& ring) {
    const auto warning = domain_loss_warning(ring);
    return warning ? ". Warning: " + *warning : "";
  }

  /// Records one wanted node. `meant` has several ids if the node has had several data directories.
  void want(const port::NodeName& name, const std::vector<NodeId>& meant) {
    for (const NodeId node : meant)
      if (!wanted_.insert(node).second) named_twice_ = name.words;
    // A joiner with the name of a member takes over from it, which needs no order.
    if (std::ranges::any_of(meant, [&](NodeId node) { return ring_.find(node) != nullptr; })) return;
    const auto joiner = std::ranges::find_first_of(joiners_, meant, {}, &wire::JoinAsk::node);
    if (joiner != joiners_.end() && topology::may_join(*joiner, ring_))
      candidates_.insert(joiner->node);
    else
      missing_.push_back("'" + name.words + "'");
  }

  std::string names(const auto& nodes) const {
    std::vector<std::string> all;
    std::ranges::transform(nodes, std::back_inserter(all), node_namer(roster_, now_));
    return membership::listed(std::move(all));
  }

  bool is_named(NodeId node) const {
    const wire::MemberUpdate* known = roster_.membership.find(node);
    return node == roster_.self || (known != nullptr && !known->name.empty());
  }

  bool is_degraded() const {
    return std::ranges::any_of(surplus_down_,
                               [&](NodeId node) { return ring_.find(node)->standing != ring::Standing::joining; });
  }

  ReconcileStep degraded() const {
    return blocked(fmt::format(
        "the cluster is degraded, because {} stopped without handing over the data. To undo that, scale back up: start "
        "each such node with its data, and let it leave while it runs. Only if its disk is lost, use 'kvcli cluster "
        "remove'",
        names(surplus_down_)));
  }

  /// A later ring needs a majority of this one's voters, one of whom would have reported it.
  Step check_knowledge() const {
    if (auto agreed = check_agreement(roster_, now_); !agreed) return blocked(agreed.error().message);
    const auto voters = ring_.voters();
    const health::Impairments impairments = roster_.impairments(now_);
    std::vector<NodeId> silent;
    for (const NodeId voter : voters) {
      const wire::Reach* report = roster_.reaches.report_of(voter, now_);
      if (report == nullptr || impairments.down.contains(voter) || impairments.unknown.contains(voter))
        silent.push_back(voter);
      else if (report->ring_pending || report->epoch > ring_.epoch())
        return waiting("the members are deciding on a new ring");
    }
    if (2 * silent.size() >= voters.size())
      return blocked("a majority of the members is needed, and there is no answer from " + names(silent));
    if (!std::ranges::all_of(surplus_, [&](NodeId node) { return is_named(node); }))
      return waiting("this node does not know the names of all members yet");
    return std::nullopt;
  }

  Step follow_change() const {
    if (ring_.settled()) return std::nullopt;
    // No read has relied on a joining node yet, and every write is also on the former replicas.
    for (const NodeId node : surplus_down_)
      if (ring_.stage() == ring::Stage::read_old && ring_.find(node)->standing == ring::Standing::joining &&
          (is_named(node) || (missing_.empty() && now_ >= changes_.conductor().since() + 10s)))
        return ReconcileStep{
            {State::waiting, announce("abort the join of " + names(std::vector{node})), true}, {}, true};
    return moving();
  }

  ReconcileStep moving() const {
    port::StatusReply status;
    add_change(roster_, changes_, now_, status);
    if (!status.problems.empty()) return blocked(topology::as_message(status.problems.front()));
    return waiting("partitions are moving; 'kvcli status' shows the progress");
  }

  Step join() const {
    if (const auto all = takeovers(roster_, now_); !all.empty()) {
      const Takeover& takeover = all.front();
      if (takeover.obstacle) return blocked(topology::as_message(*takeover.obstacle));
      return waiting(takeover.successor.name + " has an empty data directory, and takes over its former place");
    }
    topology::Intent intent;
    const auto starting = starting_machines(roster_, now_);
    for (const wire::JoinAsk& ask : joiners_) {
      if (!candidates_.contains(ask.node)) continue;
      if (starting.contains(ask.machine)) return waiting(still_starting(ask.machine));
      intent.come.push_back(member_of(ask));
    }
    if (!intent.empty()) intent.relabelled = new_machines(roster_);
    const auto held = held_joins(roster_, intent, now_);
    if (!intent.empty() && held.empty()) return begin(std::move(intent), announce("add " + names(candidates_)));
    if (!missing_.empty())
      return waiting(
          fmt::format("no node with the name or peer address {} asks to join: start it, with seeds in this cluster and "
                      "the same cluster.installation, and check that it is in no other cluster",
                      membership::listed(missing_)));
    return held.empty() ? Step() : blocked(topology::as_message(held.front().problem));
  }

  Step leave() const {
    ensure(missing_.empty() && candidates_.empty(), "nobody leaves until all wanted nodes are members");
    topology::Intent intent{.come = {}, .go = surplus_};
    std::erase_if(intent.go, [&](NodeId node) { return ring_.find(node)->standing == ring::Standing::leaving; });
    if (intent.empty()) return std::nullopt;
    const std::size_t wanted = ring_.members().size() - surplus_.size() - surplus_down_.size();
    if (wanted < ring_.replicas())
      return blocked(
          fmt::format("each key has {} replicas, which need as many nodes. Keep them, or first run 'kvcli "
                      "cluster replicas {} --wait'",
                      ring_.replicas(), wanted));
    // A wanted member may still be leaving on an earlier order, and has to return first.
    if (members_staying(ring_, intent) < wanted) return moving();
    if (loses_machines())
      return blocked(fmt::format(
          "without {}, keys would be on fewer machines. To accept that, use 'kvcli cluster leave'", names(intent.go)));
    return begin(intent, announce("decommission " + names(intent.go)));
  }

  /// Judges by where the nodes run now, which the ring records only in the last step.
  bool loses_machines() const {
    topology::Intent intent{.come = {}, .go = surplus_down_, .relabelled = changed_labels(roster_)};
    const std::size_t before = machines_per_key(ring_, intent);
    intent.go.insert(intent.go.end(), surplus_.begin(), surplus_.end());
    return machines_per_key(ring_, intent) < before;
  }

  Step await_others() const {
    if (changes_.conductor().moves_partitions() || members_staying(ring_, {}) < ring_.members().size()) return moving();
    for (const wire::MemberUpdate& known : roster_.membership.members())
      if (ring_.find(known.node) == nullptr && known.state == wire::MemberState::alive &&
          roster_.membership.reachable(known.node) &&
          std::ranges::count(joiners_, known.node, &wire::JoinAsk::node) == 0)
        return waiting(known.name + " has left, and is handing over its last data");
    return std::nullopt;
  }

  /// A scheduler moves nodes between machines. Zones and weights are left to the operator: applied halfway through a
  /// rolling restart, they would move much data twice.
  Step record_machines() const {
    topology::Intent intent;
    for (const ring::Member& configured : changed_labels(roster_))
      if (const ring::Member& recorded = *ring_.find(configured.id); recorded.machine != configured.machine)
        intent.relabelled.emplace_back(recorded).machine = configured.machine;
    if (intent.empty() || !roster_.impairments(now_).members().empty()) return std::nullopt;
    return begin(intent, announce("record the new machines of its members"));
  }

  ReconcileStep begin(topology::Intent intent, const std::string& message) const {
    intent.awaits_leavers = true;
    const auto away = topology::away(roster_.view(now_));
    const auto begun = topology::begin(ring_, intent, away);
    if (!begun) return blocked(begun.error().message);
    if (const auto safe = ChangeCheck(roster_, intent, size_, {})(*begun, now_); !safe) {
      const std::string& why = safe.error().message;
      return safe.error().code == ErrorCode::not_ready ? waiting(why) : blocked(why);
    }
    const auto zones = [](const ring::Ring& one) { return ring::zones_spanned(one.parts().present, one.members()); };
    const ring::Ring last = topology::series_from(*begun, {}).back();
    if (!intent.go.empty() && zones(last) < zones(ring_))
      return blocked(fmt::format("without {}, keys would be in fewer zones. To accept that, use 'kvcli cluster leave'",
                                 names(intent.go)));
    return {{State::waiting, message + warning_on(last), true}, std::move(intent)};
  }

  std::string announce(const std::string& action) const {
    return (request_.dry_run ? "the cluster would " : "the cluster has begun to ") + action;
  }

  const health::Roster& roster_;
  const RingChanges& changes_;
  const ring::Ring& ring_;
  const port::ChangeRequest& request_;
  PartitionSize size_;
  Instant now_;
  std::vector<wire::JoinAsk> joiners_ = roster_.waiting(now_);
  std::set<NodeId> wanted_;
  std::set<NodeId> candidates_;       ///< wanted, and asking to join
  std::vector<std::string> missing_;  ///< wanted, and neither members nor asking
  std::string named_twice_;
  std::vector<NodeId> surplus_, surplus_down_;
};

}  // namespace

ReconcileStep plan_step(const health::Roster& roster, const RingChanges& changes, const port::ChangeRequest& request,
                        PartitionSize size, Instant now) {
  return Planner(roster, changes, request, size, now).plan();
}

}  // namespace starling::admin
