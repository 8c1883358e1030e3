#include "repair/resync.hpp"

#include "base/ensure.hpp"
#include "flow/control.hpp"

namespace starling::repair {
namespace {

constexpr Duration resync_retry = 500ms;

}  // namespace

void Resync::begin(Purpose purpose, std::set<PartitionId> partitions, const Config& config) {
  ensure(purpose == Purpose::barrier || purpose == Purpose::resync, "gaps and transfers have their own pulls");
  // A pull under an earlier placement proves nothing about the present replicas. Its late answers match no request.
  *this = {};
  purpose_ = purpose;
  lanes_.assign(flow::stretch_max, {transfer::Pull({purpose, config.page_bytes, config.page_bytes, config.patience})});
  wanted_ = std::move(partitions);
}

Resync::Attempt Resync::plan(PartitionId partition, const Step& step) const {
  const ring::Ring& ring = step.view.ring;
  Attempt attempt{partition};
  for (const NodeId node : ring.preference_list(partition)) {
    const bool reachable = step.view.peers.reachable(node);
    const bool is_lost = !reachable && ring.find(node)->standing == ring::Standing::leaving;
    // A barrier does without the fenced members: the others are a majority, so between them they have every proposal
    // that was chosen before the fence. A resync does without a lost member, which would never answer.
    if (node == step.self || (purpose_ == Purpose::barrier ? ring.is_fenced(node) : is_lost)) continue;
    // Any other unreachable replica may hold the only copy of a write, so it counts as unanswered.
    attempt.unanswered.insert(node);
    if (reachable) attempt.untried.push_back(node);
  }
  return attempt;
}

void Resync::advance(transfer::Pace& pace, Step& step) {
  if (idle()) return;
  const auto is_busy = [](const Lane& lane) { return lane.attempt.has_value(); };
  // Rounds do not overlap, so no partition has two attempts at once.
  if (std::ranges::none_of(lanes_, is_busy) && step.view.now >= next_round_) round_ = wanted_;
  for (std::size_t index = 0; index < lanes_.size(); ++index) {
    Lane& lane = lanes_[index];
    if (const auto at = lane.pull.due(pace); at && *at <= step.view.now) lane.pull.on_timer(pace, step);
    advance(lane, step);
    while (!lane.attempt && index < open_lanes_ && !round_.empty()) {
      lane.attempt = plan(round_.extract(round_.begin()).value(), step);
      advance(lane, step);
    }
  }
}

void Resync::advance(Lane& lane, Step& step) {
  if (!lane.attempt || !lane.pull.idle()) return;
  Attempt& attempt = *lane.attempt;
  ensure(wanted_.contains(attempt.partition), "a partition is finished only once");
  if (!attempt.untried.empty()) {
    open_lanes_ = std::max<std::size_t>(open_lanes_, flow::stretch(step.view, attempt.untried.back()));
    lane.pull.begin({attempt.untried.back(), attempt.partition}, std::nullopt, step);
    return attempt.untried.pop_back();
  }
  // Answers do not carry over to the next round: an attempt either suffices by itself, or is repeated as a whole.
  ensure(purpose_ == Purpose::resync || !attempt.has_complete_source, "no single replica completes a barrier");
  if (attempt.unanswered.empty() || attempt.has_complete_source)
    done_.push_back(wanted_.extract(attempt.partition).value());
  lane.attempt.reset();
  next_round_ = step.view.now + resync_retry;
}

std::optional<Instant> Resync::due(const transfer::Pace& pace) const {
  if (idle()) return std::nullopt;
  if (std::ranges::all_of(lanes_, &transfer::Pull::idle, &Lane::pull)) return next_round_;
  std::optional<Instant> due;
  for (const Lane& lane : lanes_)
    if (const auto at = lane.pull.due(pace)) due = std::min(*at, due.value_or(*at));
  return due;
}

void Resync::on_peer_lost(NodeId peer) {
  for (Lane& lane : lanes_)
    if (lane.pull.peer() == peer) lane.pull.give_up();
}

bool Resync::on_storage(port::Ticket ticket, Result<storage::Answer>& answer, transfer::Pace& pace, Step& step) {
  return std::ranges::any_of(
      lanes_, [&](Lane& lane) { return record(lane, lane.pull.on_storage(ticket, answer, pace, step)); });
}

bool Resync::on_reply(NodeId from, wire::PullReply& reply, transfer::Pace& pace, Step& step) {
  return std::ranges::any_of(lanes_, [&](Lane& lane) {
    if (!record(lane, lane.pull.on_reply(from, reply, pace, step))) return false;
    if (reply.stale && purpose_ == Purpose::resync) lane.attempt->unanswered.erase(from);  // or both would wait forever
    return true;
  });
}

bool Resync::record(Lane& lane, transfer::Pull::Progress progress) const {
  ensure(progress == transfer::Pull::Progress::not_mine || lane.attempt.has_value(), "every pull has an attempt");
  // A pull is done when its last page is committed. One that fails or times out leaves its replica unanswered.
  if (progress == transfer::Pull::Progress::done) {
    lane.attempt->unanswered.erase(lane.pull.peer());
    // Without a list of old atomic keys for every page, proposals that were swept elsewhere could survive here.
    lane.attempt->has_complete_source |= purpose_ == Purpose::resync && lane.pull.old_keys_listed();
  }
  return progress != transfer::Pull::Progress::not_mine;
}

}  // namespace starling::repair
