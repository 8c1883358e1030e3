#include "coordinator/put_request.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "base/error_table.hpp"
#include "base/planted.hpp"
#include "causal/retry.hpp"
#include "causal/visibility.hpp"
#include "coordinator/contexts.hpp"
#include "coordinator/reachability.hpp"
#include "ring/stand_ins.hpp"
#include "wire/object_bytes.hpp"

namespace starling::coordinator {

namespace {

/// Returns false during a rolling upgrade: an older replica recognises a retry only by the id as the client sent it.
bool all_bind_requests(const ReplicaSet& replicas, const Step& step) {
  for (std::uint32_t place = 0; place < replicas.size(); ++place) {
    const NodeId node = replicas[place];
    if (node != step.self && !step.view.peers.supports(node, ring::Feature::bound_request_ids) && step.reachable(node))
      return false;
  }
  return true;
}

}  // namespace

/// Strictly, or with those that may stand in for the others.
Result<void> PutRequest::enough(std::uint32_t reachable, const Step& step) const {
  if (set_->acks.suffice(reachable)) return {};
  auto enough = enough_reachable(set_->replicas, set_->acks, step);
  if (!stand_ins_) return enough;
  const auto others = stand_ins_->reachable(step);
  auto places = reachable;
  std::uint32_t left = others;
  for (std::uint32_t place = 0; place < set_->replicas.size() && left > 0; ++place) {
    if ((places & Quorum::bit(place)) != 0) continue;
    places |= Quorum::bit(place);
    --left;
  }
  if (!set_->acks.in_want(places)) return {};
  return fail(ErrorCode::unavailable,
              fmt::format("{}, and {} other nodes as fallbacks", enough.error().message, others));
}

Result<> PutRequest::choose_replicas(const Step& step) {
  auto set = write_set(step.view.ring, write_.partition, step.self, write_.w);
  if (!set) return std::unexpected(std::move(set.error()));
  set_ = *set;
  version_ = step.view.ring.version(write_.partition);
  return {};
}

Progress PutRequest::begin(Step& step) {
  auto seen = open_context(write_.key.token, write_.context, step);
  if (!seen) {
    refuse(requester_, std::move(seen.error()), step.out);
    return Progress::finished;
  }
  if (write_.sloppy) stand_ins_.emplace(ring::stand_ins_of(step.view.ring, write_.partition));
  auto possible = choose_replicas(step);
  const std::uint32_t reachable = possible ? reachable_places(set_->replicas, step) : 0;
  if (possible) possible = enough(reachable, step);
  if (!possible && awaits_joiner(write_.partition, step)) {
    set_.reset();
    step.wake_after(step.config.ring_retry);
    return Progress::waiting;
  }
  if (!possible) {
    refuse(requester_, std::move(possible.error()), step.out);
    return Progress::finished;
  }
  ensure(set_->replicas.contains(step.self), "a put at a node that is no replica");
  if (waits_at_gate(step)) return Progress::waiting;
  causal::Sibling sibling{.tombstone = write_.tombstone,
                          .flags = write_.flags,
                          .hlc = write_.hlc,
                          .request = write_.client_request,
                          .value = std::move(write_.value),
                          .expires = write_.expires};
  if (!write_.context.empty() && !causal::reads_first(write_.flags) && all_bind_requests(set_->replicas, step))
    causal::bind_request(sibling, write_.context);
  request_ = sibling.request;
  const bool names = names_replaced(step);
  if (names) sibling.replaces = causal::ids_in_context(write_.context);
  // A touch reports the values that it found, however short their new life is.
  const std::uint64_t now = causal::is_touch(sibling) ? 0 : step.view.time.earliest.unix_ms;
  hinted_ = unreachable(reachable);
  skip_lagging(step);
  std::erase_if(hinted_, [&](NodeId node) { return step.view.ring.is_fenced(node); });
  step.out.store(step.ticket(), storage::Put{.partition = write_.partition,
                                             .key = write_.key,
                                             .context = std::move(*seen),
                                             .sibling = std::move(sibling),
                                             .siblings_max = step.config.siblings_max,
                                             .hinted = hinted_,
                                             .now = now,
                                             .base = std::move(write_.base),
                                             .recorded = write_.recorded,
                                             .repeat = write_.repeat,
                                             .names_replaced = names});
  return Progress::waiting;
}

bool PutRequest::waits_at_gate(Step& step) {
  flow::Control* flow = step.view.flow;
  if (flow == nullptr) return false;
  const std::uint64_t work = flow::write_overhead + write_.value.size() + write_.base.size();
  const auto suffice = [this](std::uint32_t places) { return set_->acks.suffice(places); };
  const auto callback = [&] { return step.turn_callback(); };
  if (!flow->admit_write({work, step.began, step.deadline}, set_->replicas.nodes(), suffice, callback, step.view)) {
    set_.reset();
    return true;
  }
  reservation_ = flow->reserve(set_->replicas.nodes(), work);
  return false;
}

Progress PutRequest::on_turn(const Result<>& turn, Step& step) {
  if (turn) return on_late(step);
  refuse(requester_, turn.error(), step.out);
  return Progress::finished;
}

void PutRequest::skip_lagging(const Step& step) {
  if (step.view.flow == nullptr) return;
  for (std::uint32_t place = 0; place < set_->replicas.size(); ++place) {
    const NodeId node = set_->replicas[place];
    if (!step.view.flow->lags(node, step.view.now) || !step.reachable(node)) continue;
    if (set_->acks.in_want(reachable_places(set_->replicas, step) & ~skipped_ & ~Quorum::bit(place))) continue;
    skipped_ |= Quorum::bit(place);
    hinted_.push_back(node);
  }
}

std::vector<NodeId> PutRequest::unreachable(std::uint32_t reachable) const {
  std::vector<NodeId> nodes;
  for (std::uint32_t place = 0; place < set_->replicas.size(); ++place)
    if ((reachable & Quorum::bit(place)) == 0) nodes.push_back(set_->replicas[place]);
  return nodes;
}

Progress PutRequest::on_storage(Result<storage::Answer>&& answer, Step& step) {
  if (committed_) return on_merged(answer.has_value(), step);
  if (!answer) {
    if (meaning_of(answer.error().code).may_have_happened)
      leave_in_doubt(requester_, "the commit failed: " + answer.error().message, {}, step.out);
    else
      refuse(requester_, std::move(answer.error()), step.out);
    return Progress::finished;
  }
  if (auto* unsynced = std::get_if<storage::UnsyncedPut>(&*answer)) return on_unsynced(std::move(*unsynced), step);
  auto* put = std::get_if<storage::PutAnswer>(&*answer);
  ensure(put != nullptr, "storage answered a put with something else");
  committed_ = true;
  siblings_ = put->siblings;
  if (write_.repeat) siblings_ = 1;  // as after the attempt that took effect
  expired_.set_count(write_.repeat ? 0 : put->expired);
  if (put->complete) expired_.confirm(step.self);
  if (!put->dropped) dot_ = put->dot;
  for (const NodeId early : acked_) record_ack(early, step);
  context_ = std::move(put->context);
  object_ = std::move(put->object);
  acked_.reserve(set_->replicas.size());
  acked_.insert(acked_.begin(), step.self);
  if (rings_differ_ || step.view.ring.version(write_.partition) != version_)
    replicate_anew(step);
  else if (sent_)
    set_->acks.yes(*set_->replicas.place_of(step.self));
  else
    replicate(step);
  sent_ = true;
  return conclude(step);
}

/// Under another ring the write waits for its commit.
Progress PutRequest::on_unsynced(storage::UnsyncedPut&& put, Step& step) {
  if (planted(Bug::unsynced_put_counted))
    return on_storage(storage::PutAnswer{.siblings = 2, .object = put.object}, step);
  if (step.view.ring.version(write_.partition) != version_) return Progress::waiting;
  object_ = std::move(put.object);
  sent_ = true;
  replicate(step);
  return Progress::waiting;
}

/// It has been put once more where it was put in the first place: under a later version of the partition.
Progress PutRequest::on_merged(bool merged, Step& step) {
  const auto place = set_->replicas.place_of(step.self);
  if (!place) return Progress::waiting;
  const bool news = merged ? set_->acks.yes(*place) : set_->acks.no(*place);
  if (merged && news) acked_.push_back(step.self);
  return conclude(step);
}

/// To the replicas as the ring has them now: that may have changed since the write began.
void PutRequest::replicate_anew(Step& step) {
  rings_differ_ = false;
  skipped_ = unknown_joiner_ = 0;
  const Epoch before = version_;
  if (auto chosen = choose_replicas(step); !chosen) return;  // The list has become shorter than W: as before, then.
  forget_acks_of_former_owners(before);
  replicate(step);
}

/// To the chosen replicas that have not got it.
void PutRequest::replicate(Step& step) {
  reservation_.release();
  const std::uint32_t reachable = reachable_places(set_->replicas, step);
  for (std::uint32_t place = 0; place < set_->replicas.size(); ++place) {
    const NodeId node = set_->replicas[place];
    const bool is_down = (reachable & Quorum::bit(place)) == 0;
    if (has_acked(node)) {
      set_->acks.yes(place);
    } else if (node == step.self) {
      if (committed_) step.out.store(step.ticket(), storage::Merge{write_.partition, write_.key, object_});
    } else if (is_down && awaits_joiner(write_.partition, step) && !enough(reachable, step)) {
      retry_soon(step);
    } else if (is_down || object_.size() > wire::object_bytes_max || (skipped_ & Quorum::bit(place)) != 0) {
      set_->acks.no(place);  // what is too large for a message goes by a hint, in parts
      if (is_down && awaits_joiner(write_.partition, step) && step.view.ring.newcomer(write_.partition) == node)
        unknown_joiner_ = Quorum::bit(place);
    } else {
      step.out.send(node, wire::MergeRequest{.request = step.request(),
                                             .epoch = version_,
                                             .partition = write_.partition,
                                             .key = write_.key.bytes,
                                             .object = object_,
                                             .ttl = step.ttl()});
    }
  }
}

/// A node that owns the partition no more may have thrown it away, and may own it again later. The versions of
/// one change follow each other, so nothing can have happened between two that do; and none, if there is one version.
void PutRequest::forget_acks_of_former_owners(Epoch before) {
  const bool nothing_between = version_ == before || version_.value == before.value + 1;
  std::erase_if(acked_, [&](NodeId node) { return !nothing_between || !set_->replicas.contains(node); });
}

/// As soon as too few replicas are left, another node stands in for each that is not there.
void PutRequest::enlist_stand_ins(Step& step) {
  if (!stand_ins_ || !set_->acks.lost() || object_.size() > wire::object_bytes_max) return;
  for (std::uint32_t place = 0; place < set_->replicas.size(); ++place) {
    if (!set_->acks.said_no(place)) continue;
    if (const auto stand_in = stand_ins_->enlist(set_->replicas[place], step))
      step.out.send(*stand_in, wire::StandInRequest{.request = step.request(),
                                                    .epoch = version_,
                                                    .partition = write_.partition,
                                                    .key = write_.key.bytes,
                                                    .object = Bytes(object_),
                                                    .target = set_->replicas[place],
                                                    .ttl = step.ttl()});
  }
}

Progress PutRequest::on_message(NodeId from, const wire::MergeReply& reply, Step& step) {
  if (reply.confirms_deadlines) expired_.confirm(from);
  // A joiner is not ready until it has saved its first ring.
  const bool behind_or_ahead =
      reply.error &&
      (reply.error->code == ErrorCode::stale_ring ||
       (reply.error->code == ErrorCode::not_ready && step.view.ring.newcomer(write_.partition) == from));
  if (!behind_or_ahead || answered_ || !sent_) return on_vote(from, !reply.error, step);
  retry_soon(step);
  return Progress::waiting;
}

void PutRequest::retry_soon(Step& step) {
  rings_differ_ = true;
  step.wake_after(step.config.ring_retry);
}

Progress PutRequest::on_peer_lost(NodeId peer, Step& step) { return on_vote(peer, false, step); }

void PutRequest::record_ack(NodeId replica, Step& step) const {
  if (dot_) step.last_acks[replica] = {{write_.partition, dot_->actor, dot_->n}, version_};
}

Progress PutRequest::on_vote(NodeId voter, bool yes, Step& step) {
  if (!sent_ || voter == step.self) return Progress::waiting;
  if (const auto place = set_->replicas.place_of(voter)) {
    const bool news = yes ? set_->acks.yes(*place) : set_->acks.no(*place);
    if (yes && news) acked_.push_back(voter);
    if (yes && news) record_ack(voter, step);
  } else if (!stand_ins_ || !stand_ins_->on_answer(voter, yes)) {
    return Progress::waiting;
  }
  return conclude(step);
}

/// Once answered nobody waits for others: what they lack they get by hints and transfer.
Progress PutRequest::on_ring(Step& step) {
  if (!committed_ || answered_ || step.view.ring.version(write_.partition) == version_) return Progress::waiting;
  replicate_anew(step);
  return conclude(step);
}

Progress PutRequest::on_late(Step& step) {
  if (!set_) {  // it has waited for a joiner, or at a gate
    if (step.view.ring.owns(step.self, write_.partition)) return begin(step);
    refuse(requester_, ring_unsettled(), step.out);
    return Progress::finished;
  }
  if (!committed_ || answered_) return Progress::waiting;
  if (rings_differ_) replicate_anew(step);
  return conclude(step);
}

void PutRequest::on_deadline(Step& step) {
  if (!set_) return refuse(requester_, ring_unsettled(), step.out);
  if (!answered_)
    leave_in_doubt(requester_,
                   committed_
                       ? fmt::format("{} of {} nodes acknowledged in time", holders().size(), set_->acks.needed())
                       : "the first replica has not committed in time",
                   holders(), step.out);
  if (!committed_ && planted(Bug::late_commit_unowed)) return;
  // Storage keeps the order: what has not committed yet may still do so, before these.
  hint_those_without(step);
}

Progress PutRequest::conclude(Step& step) {
  if (!committed_) return Progress::waiting;
  if (!answered_) enlist_stand_ins(step);
  if (!answered_) answer_when_decided(step);
  if (!answered_) return Progress::waiting;
  object_.clear();
  if (!set_->acks.all_voted()) return Progress::answered;
  hint_those_without(step);
  return Progress::finished;
}

void PutRequest::hint_those_without(Step& step) {
  for (std::uint32_t place = 0; place < set_->replicas.size(); ++place) {
    const NodeId target = set_->replicas[place];
    if (target == step.self || has_acked(target) || std::ranges::find(hinted_, target) != hinted_.end()) continue;
    if (!step.view.ring.is_fenced(target))
      step.out.store(step.ticket(), storage::KeepHint{target, write_.partition, write_.key});
  }
}

bool PutRequest::has_acked(NodeId node) const { return std::ranges::find(acked_, node) != acked_.end(); }

}  // namespace starling::coordinator
