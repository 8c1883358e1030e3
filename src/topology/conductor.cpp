#include "topology/conductor.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

#include "base/ensure.hpp"
#include "base/planted.hpp"
#include "ring/change.hpp"

namespace starling::topology {

namespace {

/// Reports go to so many of those who would carry the change on, and to those that ask.
constexpr std::size_t audience = 3;
/// Impaired members report once a second. Until then a new member would take them for healthy.
constexpr Duration health_reports_time = 1500ms;

bool says_the_same(const wire::ChangeReport& a, const wire::ChangeReport& b) {
  wire::ChangeReport as_a = b;
  as_a.reply_wanted = a.reply_wanted;
  return a == as_a;
}

std::vector<NodeId> reachable_voters(const port::View& view) {
  std::vector<NodeId> voters = view.ring.voters();
  std::erase_if(voters, [&](NodeId node) { return !view.peers.reachable(node); });
  return voters;
}

bool has_majority(std::span<const NodeId> list, const std::set<NodeId>& away) {
  const auto there = std::ranges::count_if(list, [&](NodeId node) { return !away.contains(node); });
  return static_cast<std::size_t>(there) >= list.size() / 2 + 1;
}

/// Returns the absent members whose absence costs a partition its majority only once the change has begun.
std::set<NodeId> needed_for_majorities(const ring::Ring& begun, const std::set<NodeId>& absent,
                                       const std::set<NodeId>& unknown = {}) {
  std::set<NodeId> certain = absent;
  for (const NodeId node : unknown) certain.erase(node);
  std::set<NodeId> needed;
  for (const PartitionId partition : begun.moving_partitions()) {
    const auto [present, next] = begun.write_lists(partition);
    if (!has_majority(present, certain) || has_majority(next, absent)) continue;
    std::ranges::copy_if(next, std::inserter(needed, needed.end()), [&](NodeId node) { return absent.contains(node); });
  }
  return needed;
}

std::set<NodeId> newcomers_of(const ring::Ring& ring) {
  std::set<NodeId> newcomers;
  for (const PartitionId partition : ring.moving_partitions())
    if (const auto node = ring.newcomer(partition)) newcomers.insert(*node);
  return newcomers;
}

/// No node but us knows of an order before it is proposed.
std::unexpected<Error> too_late(bool proposed) {
  return proposed
             ? fail(ErrorCode::in_doubt,
                    "it has not begun yet, and may still do so; 'kvcli cluster status' shows what it waits for")
             : fail(
                   ErrorCode::not_ready,
                   "the ring cannot be changed just now; 'kvcli cluster status' shows why. Retry later, or use --wait");
}

}  // namespace

// --- What happens -----------------------------------------------------------------------------

void Conductor::on_ring(const Situation& now, port::Outbox& out) {
  const ring::Ring& ring = now.view.ring;
  if (!ring_) member_since_ = now.view.now;
  if (!ring_ || !ring::same_placement(*ring_, ring)) {
    placed_at_ = ring.epoch();
    since_ = now.view.now;
    ready_since_.reset();
    awaited_.clear();
    held_up_until_ = {};
  }
  settle_orders(now);
  ring_ = ring;
  balancing_ = {.away = {}, .begun = ring.settled() ? rebalance(ring, {}) : std::nullopt, .waits_for = {}};
  unbalanced_ = balancing_.begun.has_value();
  report(now, out);
  judge(now, out);
}

void Conductor::on_report(NodeId from, const wire::ChangeReport& told, const Situation& now, port::Outbox& out) {
  // Those who are about to come report too, and it is not known here for certain who they are.
  if (!now.view.ring.find(from) && !reports_.contains(from) && reports_.size() >= ring::members_max) return;
  reports_[from] = told;
  if (told.reply_wanted) {
    listeners_[from] = now.view.now + config_.listener_for;
    out.send(from, now.own);
  }
  judge(now, out);
}

void Conductor::on_peer_lost(NodeId peer) { reports_.erase(peer); }

void Conductor::on_timer(port::Ticket ticket, const Situation& now, port::Outbox& out) {
  if (ticket != timer_) return;
  armed_ = false;
  look(now, out);
}

void Conductor::look(const Situation& now, port::Outbox& out) {
  if (!ring_) return;
  report(now, out);
  judge(now, out);
}

void Conductor::change(port::ClientToken client, Intent intent, Instant deadline, const Situation& now,
                       port::Outbox& out, OrderCheck check, std::optional<ring::Requester> requester) {
  orders_.push_back({.client = client,
                     .intent = std::move(intent),
                     .deadline = deadline,
                     .check = std::move(check),
                     .requester = std::move(requester)});
  judge(now, out);
}

void Conductor::abort(port::ClientToken client, Instant deadline, const Situation& now, port::Outbox& out,
                      std::optional<ring::Requester> requester) {
  const ring::Ring& ring = now.view.ring;
  if (ring.stage() == ring::Stage::read_old) {
    orders_.push_back(
        {.client = client, .abort = true, .intent = {}, .deadline = deadline, .requester = std::move(requester)});
    return judge(now, out);
  }
  auto error =
      ring.settled()
          ? fail(ErrorCode::invalid, "there is nothing to abort: no change is under way")
          : fail(ErrorCode::invalid,
                 "it is too late to abort: reads go to the new owners already. Let the change finish, and then "
                 "begin the opposite one");
  outcomes_.push_back({client, std::unexpected(std::move(error.error()))});
}

void Conductor::withdraw_orders(const Error& why) {
  std::erase_if(orders_, [&](const Order& order) {
    const bool is_unknown = !order.abort && !order.proposed;
    if (is_unknown) outcomes_.push_back({order.client, std::unexpected(why)});
    return is_unknown;
  });
}

// --- What follows from it ---------------------------------------------------------------------

void Conductor::judge(const Situation& now, port::Outbox& out) {
  give_up_late_orders(now.view.now);
  refuse_unauthorised_orders(now.view.ring.policy());
  if (!votes_.proposing() && now.view.ring.find(self_)) {
    awaited_.clear();
    if (auto next = next_ring(now)) votes_.propose(*next, now.view.now, out);
    if (awaited_.empty() && now.view.now < held_up_until_) awaited_ = held_up_by_;
  }
  arm(now, out);
}

void Conductor::refuse_unauthorised_orders(const ring::Policy& policy) {
  std::erase_if(orders_, [&](const Order& order) {
    const auto allowed = ring::check_administrator(policy, order.requester);
    if (!allowed) outcomes_.push_back({order.client, std::unexpected(allowed.error())});
    return !allowed;
  });
}

void Conductor::give_up_late_orders(Instant now) {
  std::erase_if(orders_, [&](const Order& order) {
    if (now < order.deadline) return false;
    outcomes_.push_back({order.client, order.delay ? fail(ErrorCode::unavailable, order.delay->message)
                                                   : too_late(bool(order.proposed))});
    if (!order.proposed) {
      held_up_by_ = awaited_;
      held_up_until_ = now + config_.order_again;
    }
    return true;
  });
}

std::optional<ring::Ring> Conductor::next_ring(const Situation& now) {
  const ring::Ring& ring = now.view.ring;
  if (ring.settled()) return beginning(now);
  const auto aborted = std::ranges::find_if(orders_, &Order::abort);
  if (ring.stage() == ring::Stage::read_old && (aborted != orders_.end() || now.joiner_lost))
    return ring::abort_change(ring);
  const bool ready = ring.stage() == ring::Stage::read_old ? newcomers_hold(now) : sealed(now);
  if (!ready) {
    ready_since_.reset();
    return std::nullopt;
  }
  if (!our_turn(now)) return std::nullopt;
  return ring.stage() == ring::Stage::read_old ? ring::read_from_new(ring) : ring::settle(ring);
}

std::optional<ring::Ring> Conductor::beginning(const Situation& now) {
  joiner_since_ = now.joiners.empty() ? std::nullopt : std::optional(joiner_since_.value_or(now.view.now));
  if (!orders_.empty()) return begin_ordered(now);
  Intent intent{.come = now.joiners, .go = now.replaced, .swap = !now.replaced.empty(), .relabelled = now.relabelled};
  std::erase_if(intent.come, [&](const ring::Member& joiner) { return now.view.ring.find(joiner.id) != nullptr; });
  if (!intent.come.empty()) {
    if (now.view.now < *joiner_since_ + config_.gather) return std::nullopt;
    auto begun = begin(now.view.ring, intent, away(now.view));
    return begun && may_begin(*begun, now) ? std::optional(*std::move(begun)) : std::nullopt;
  }
  if (!unbalanced_ || now.view.now < member_since_ + health_reports_time) return std::nullopt;
  const auto& [without, begun, waits_for] = balancing(now);
  if (begun) return our_turn(now) && may_begin(*begun, now) ? begun : std::nullopt;
  ready_since_.reset();
  awaited_ = waits_for;
  return std::nullopt;
}

const Conductor::Balancing& Conductor::balancing(const Situation& now) {
  const ring::Ring& ring = now.view.ring;
  auto without = away(now.view);
  if (balancing_.away == without) return balancing_;
  balancing_ = {.away = without, .begun = rebalance(ring, without), .waits_for = {}};
  if (balancing_.begun) return balancing_;
  for (const NodeId node : newcomers_of(*rebalance(ring, {})))
    if (without.contains(node)) balancing_.waits_for.insert(node);
  return balancing_;
}

/// One after the other; what cannot be is told at once.
std::optional<ring::Ring> Conductor::begin_ordered(const Situation& now) {
  while (!orders_.empty()) {
    Order& order = orders_.front();
    auto begun = order.abort ? fail(ErrorCode::invalid, "the change is over: there is nothing to abort any more")
                             : begin(now.view.ring, order.intent, away(now.view));
    if (begun) {
      order.delay.reset();
      if (!may_begin(*begun, now)) return std::nullopt;
      // A ring that was proposed may be decided, so it is too late to refuse it.
      const auto safe =
          order.check && order.proposed != begun->epoch() ? order.check(*begun, now.view.now) : Result<>();
      if (safe) {
        order.proposed = begun->epoch();
        return *std::move(begun);
      }
      if (safe.error().code == ErrorCode::not_ready) {
        order.delay = safe.error();
        return std::nullopt;
      }
      begun = std::unexpected(safe.error());
    }
    outcomes_.push_back({order.client, std::unexpected(std::move(begun.error()))});
    orders_.erase(orders_.begin());
  }
  return std::nullopt;
}

/// A member that is to get partitions must be there, and must not hold any of its own that others may still need. And
/// writes need a majority of the next lists from the beginning: where one of the present list is there, one of these
/// must be.
bool Conductor::may_begin(const ring::Ring& begun, const Situation& now) {
  const ring::Ring& ring = now.view.ring;
  for (const NodeId node : newcomers_of(begun)) {
    if (ring.find(node) == nullptr) continue;
    const wire::ChangeReport* told = node == self_ ? &now.own : report_of(node, ring.epoch());
    if (told == nullptr || told->leftovers > 0 || !(node == self_ || now.view.peers.reachable(node)))
      awaited_.insert(node);
  }
  auto without = away(now.view);
  awaited_.merge(needed_for_majorities(begun, without));
  // A recovery waits for all other replicas, so the removal of a dead one must not wait for it.
  if (std::ranges::none_of(without, [&](NodeId node) { return fulfils(begun, {.come = {}, .go = {node}}); })) {
    without.insert(now.impaired.begin(), now.impaired.end());
    awaited_.merge(needed_for_majorities(begun, without, now.unknown));
  }
  return awaited_.empty();
}

bool Conductor::newcomers_hold(const Situation& now) {
  if (planted(Bug::newcomer_not_awaited)) return true;
  const ring::Ring& ring = now.view.ring;
  std::set<NodeId> lacking;
  for (const PartitionId partition : ring.moving_partitions())
    for (const NodeId node : ring.fetchers(partition)) {
      const wire::ChangeReport* told = node == self_ ? &now.own : report_of(node, ring.epoch());
      if (told == nullptr || told->arriving > 0) lacking.insert(node);
    }
  bool enough = true;
  for (const PartitionId partition : ring.moving_partitions()) {
    const auto fetchers = ring.fetchers(partition);
    const auto left = std::ranges::count_if(fetchers, [&](NodeId node) { return lacking.contains(node); });
    const auto needed = fetchers.size() / 2 + 1;  // of those who stay a majority, and of one newcomer that one
    enough = enough && fetchers.size() - static_cast<std::size_t>(left) >= needed;
  }
  if (!enough) awaited_ = std::move(lacking);
  return enough;
}

/// No quorum of the old lists that goes by the stage before can be left, nor anybody be that would have to be told
/// that it has ended and can be.
bool Conductor::sealed(const Situation& now) {
  if (planted(Bug::seal_skipped)) return true;
  const ring::Ring& ring = now.view.ring;
  bool sealed = true;
  for (const PartitionId partition : ring.moving_partitions()) {
    const auto old = ring.write_lists(partition)[0];
    const std::size_t reads = old.size() / 2 + 1;
    std::size_t told = 0;
    bool all_told = true;
    for (const NodeId node : old) {
      const bool knows = at_least(node, placed_at_, now);
      told += knows ? 1 : 0;
      all_told = all_told && (knows || !now.view.peers.reachable(node));
      if (!knows) awaited_.insert(node);
    }
    sealed = sealed && all_told && told >= old.size() - reads + 1;
  }
  if (sealed) awaited_.clear();
  return sealed;
}

bool Conductor::at_least(NodeId node, Epoch epoch, const Situation& now) const {
  if (node == self_) return now.own.epoch >= epoch;
  const auto told = reports_.find(node);
  return told != reports_.end() && told->second.epoch >= epoch;
}

/// The one with the smallest id that can be reached begins; should it stop, the next one does.
bool Conductor::our_turn(const Situation& now) {
  if (!ready_since_) ready_since_ = now.view.now;
  const auto voters = reachable_voters(now.view);
  const auto before_us = std::ranges::count_if(voters, [&](NodeId node) { return node < self_; });
  return now.view.now >= *ready_since_ + before_us * config_.takeover;
}

const wire::ChangeReport* Conductor::report_of(NodeId node, Epoch epoch) const {
  const auto told = reports_.find(node);
  if (told == reports_.end() || told->second.epoch < placed_at_ || told->second.epoch > epoch) return nullptr;
  return &told->second;
}

void Conductor::settle_orders(const Situation& now) {
  const ring::Ring& ring = now.view.ring;
  std::erase_if(orders_, [&](const Order& order) {
    const bool done =
        order.abort ? ring.settled() && ring_ && ring_->stage() == ring::Stage::read_old : fulfils(ring, order.intent);
    if (done) outcomes_.push_back({order.client, ChangeBegun{ring_ ? *ring_ : ring, ring}});
    return done;
  });
}

// --- Reports ----------------------------------------------------------------------------------

void Conductor::report(const Situation& now, port::Outbox& out) {
  const bool old_news = reported_ && says_the_same(*reported_, now.own) && now.view.now < report_again_;
  const bool asks = !awaited_.empty();
  if (old_news && !asks) return;
  reported_ = now.own;
  report_again_ = now.view.now + config_.report_again;
  std::erase_if(listeners_, [&](const auto& entry) { return entry.second <= now.view.now; });
  std::set<NodeId> to;
  for (const NodeId node : reachable_voters(now.view))
    if (to.size() < audience && node != self_) to.insert(node);
  for (const auto& [node, until] : listeners_) to.insert(node);
  for (const NodeId node : to)
    if (!awaited_.contains(node)) out.send(node, now.own);
  wire::ChangeReport asking = now.own;
  asking.reply_wanted = true;
  for (const NodeId node : awaited_)
    if (node != self_) out.send(node, asking);
}

void Conductor::listen(const Situation& now, port::Outbox& out) {
  wire::ChangeReport asking = now.own;
  asking.reply_wanted = true;
  for (const ring::Member& member : now.view.ring.members())
    if (member.id != self_ && now.view.peers.reachable(member.id)) out.send(member.id, asking);
}

bool Conductor::busy(const Situation& now) const {
  return !now.view.ring.settled() || !orders_.empty() || !now.joiners.empty() || unbalanced_ ||
         now.view.now < held_up_until_;
}

void Conductor::arm(const Situation& now, port::Outbox& out) {
  if (armed_ || !busy(now)) return;
  armed_ = true;
  timer_ = tickets_.next();
  out.arm(timer_, now.view.now + config_.period);
}

}  // namespace starling::topology
