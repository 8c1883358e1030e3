#include "repair/resync.hpp"

namespace starling::repair {
namespace {

constexpr Duration resync_retry = 500ms;

}  // namespace

void Resync::begin(Purpose purpose, std::set<PartitionId> partitions, const Config& config) {
  *this = {};
  purpose_ = purpose;
  pull_ = transfer::Pull({purpose, config.page_bytes, config.page_bytes, config.patience});
  wanted_ = std::move(partitions);
}

Resync::Attempt Resync::plan(PartitionId partition, const Step& step) const {
  const ring::Ring& ring = step.view.ring;
  Attempt attempt{partition};
  for (const NodeId node : ring.preference_list(partition)) {
    const bool reachable = step.view.peers.reachable(node);
    const bool is_lost = !reachable && ring.find(node)->standing == ring::Standing::leaving;
    if (node == step.self || (purpose_ == Purpose::barrier ? ring.is_fenced(node) : is_lost)) continue;
    attempt.unanswered.insert(node);
    if (reachable) attempt.untried.push_back(node);
  }
  return attempt;
}

void Resync::advance(transfer::Pace& pace, Step& step) {
  if (const auto at = pull_.due(pace); at && *at <= step.view.now) pull_.on_timer(pace, step);
  if (!attempt_ && !idle() && step.view.now >= next_round_) attempt_ = plan(*wanted_.begin(), step);
  while (attempt_ && pull_.idle()) {
    const PartitionId partition = attempt_->partition;
    if (!attempt_->untried.empty()) {
      pull_.begin({attempt_->untried.back(), partition}, std::nullopt, step);
      return attempt_->untried.pop_back();
    }
    if (attempt_->unanswered.empty() || attempt_->has_complete_source)
      done_.push_back(wanted_.extract(partition).value());
    attempt_.reset();
    next_round_ = step.view.now + resync_retry;
    if (const auto next = wanted_.upper_bound(partition); next != wanted_.end()) attempt_ = plan(*next, step);
  }
}

std::optional<Instant> Resync::due(const transfer::Pace& pace) const {
  if (idle()) return std::nullopt;
  return pull_.idle() ? next_round_ : pull_.due(pace);
}

void Resync::on_peer_lost(NodeId peer) {
  if (pull_.peer() == peer) pull_.give_up();
}

bool Resync::on_storage(port::Ticket ticket, Result<storage::Answer>& answer, transfer::Pace& pace, Step& step) {
  return record(pull_.on_storage(ticket, answer, pace, step));
}

bool Resync::on_reply(NodeId from, wire::PullReply& reply, transfer::Pace& pace, Step& step) {
  if (!record(pull_.on_reply(from, reply, pace, step))) return false;
  if (reply.stale && purpose_ == Purpose::resync) attempt_->unanswered.erase(from);  // or both would wait forever
  return true;
}

bool Resync::record(transfer::Pull::Progress progress) {
  if (progress == transfer::Pull::Progress::done) {
    attempt_->unanswered.erase(pull_.peer());
    attempt_->has_complete_source |= purpose_ == Purpose::resync && pull_.old_keys_listed();
  }
  return progress != transfer::Pull::Progress::not_mine;
}

}  // namespace starling::repair
