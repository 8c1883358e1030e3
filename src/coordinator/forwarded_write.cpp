#include "coordinator/forwarded_write.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "base/error_table.hpp"
#include "base/planted.hpp"
#include "base/request_name.hpp"
#include "coordinator/own_zone.hpp"
#include "coordinator/reachability.hpp"
#include "coordinator/retries.hpp"

namespace starling::coordinator {

namespace {

constexpr Duration hang_check_period = 50ms;

/// The time that a replica is given ends before ours: if the write is then in doubt, its answer names
/// who has acknowledged, and must still have time to come back.
Duration time_for_replica(Duration ttl) {
  constexpr Duration way_back_max = 200ms;
  return ttl - std::min(ttl / 10, way_back_max);
}

/// This node's own writes do not count, since they may wait for its disk.
bool has_full_window(NodeId replica, const Step& step) {
  const flow::Gate* gate = step.view.flow != nullptr ? step.view.flow->replica(replica) : nullptr;
  return gate != nullptr && !gate->admits_replication(step.view.now);
}

}  // namespace

Progress ForwardedWrite::begin(Step& step) {
  auto set = write_set(step.view.ring, write_.partition, step.self, write_.w);
  // Who may stand in, the replica decides; without any replica there is nobody to issue the write's dot.
  auto enough = set ? enough_reachable(set->replicas, write_.sloppy ? Quorum(set->replicas.size(), 1) : set->acks, step)
                    : std::unexpected(set.error());
  if (!enough && awaits_joiner(write_.partition, step)) {
    step.wake_after(step.config.ring_retry);
    return Progress::waiting;
  }
  if (!enough) {
    refuse(client_, std::move(enough.error()), step.out);
    return Progress::finished;
  }
  replicas_ = set->replicas;
  if (const OwnZone zone(step.view.ring, step.self); zone.named()) {
    replicas_->put_last([&](NodeId node) { return zone.is_remote(node); });
    // A replica that lacks rows would report too few siblings.
    const auto pending = step.view.ring.newcomer(write_.partition);
    replicas_->put_last([&](NodeId node) { return node == pending || step.view.is_behind(node); });
  }
  replicas_->put_last([&](NodeId node) { return has_full_window(node, step); });
  replicas_->put_last([&](NodeId node) { return step.view.has_slow_disk(node); });
  if (!planted(Bug::suspect_asked_first))
    replicas_->put_last([&](NodeId node) { return step.view.peers.suspected(node); });
  if (const flow::Control* flow = step.view.flow)
    replicas_->put_last([&](NodeId node) { return flow->hangs(node, step.view.now); });
  if (step.config.disk_full) replicas_->put_last([&](NodeId node) { return node == step.self; });
  // Only a write with an id can be retried.
  if (write_.client_request == 0 && !write_.tombstone && step.view.flow != nullptr &&
      step.view.ring.policy().allows(ring::Feature::forwarded_retries))
    write_.client_request = single_write | hash_words(step.self.value, step.number, write_.hlc) >> 12;
  next_ = 0;
  rings_differ_ = false;
  if (const auto progress = forward(step)) return *progress;
  refuse(client_, {ErrorCode::not_ready, "this node has just started, and no other replica can be reached yet"},
         step.out);
  return Progress::finished;
}

std::optional<Progress> ForwardedWrite::forward(Step& step) {
  const ReplicaSet& replicas = *replicas_;
  target_ = {};
  const auto may_take_it = [&](NodeId node) {
    if (node == step.self) return step.config.may_issue;
    // An older replica would take a repeat for a new write.
    return step.reachable(node) && (!write_.repeat || step.view.peers.supports(node, ring::Feature::retry_records));
  };
  while (next_ < replicas.size() && !may_take_it(replicas[next_])) ++next_;
  if (next_ == replicas.size()) return std::nullopt;
  // A full disk here would only refuse, while the others will soon go by the same ring.
  if (replicas[next_] == step.self && step.config.disk_full && rings_differ_) return std::nullopt;
  if (replicas[next_] == step.self) return Progress::next_stage;
  target_ = replicas[next_++];
  if (may_retry(step)) step.wake_after(hang_check_period);
  step.out.notice(port::NoticeKind::request_forwarded);
  step.out.send(target_, wire::ForwardWrite{.request = step.request(),
                                            .epoch = step.view.ring.version(write_.partition),
                                            .partition = write_.partition,
                                            .key = write_.key.bytes,
                                            .tombstone = write_.tombstone,
                                            .value = write_.value,
                                            .context = write_.context,
                                            .w = write_.w,
                                            .client_request = write_.client_request,
                                            .hlc = write_.hlc,
                                            .sloppy = write_.sloppy,
                                            .ttl = time_for_replica(step.ttl()),
                                            .flags = write_.flags,
                                            .expires = write_.expires,
                                            .confirm_by = write_.confirm_by,
                                            .base = write_.base,
                                            .recorded = write_.recorded,
                                            .repeat = write_.repeat});
  return Progress::waiting;
}

Progress ForwardedWrite::on_message(NodeId from, wire::ForwardReply reply, Step& step) {
  if (from != target_) return Progress::waiting;
  auto& error = reply.result.error;
  if (error && !meaning_of(error->code).may_have_happened) return settle_refusal(std::move(*error), step);
  if (!error)
    answer(client_, std::move(reply.result), step.out);
  else
    leave_in_doubt(client_, std::move(error->message), std::move(reply.result.acked), step.out);
  return Progress::finished;
}

Progress ForwardedWrite::settle_refusal(Error error, Step& step) {
  rings_differ_ = rings_differ_ || error.code == ErrorCode::stale_ring;
  // A third replica would only add to an overload.
  const bool is_overloaded = error.code == ErrorCode::overloaded && std::exchange(met_overload_, true);
  if (meaning_of(error.code).elsewhere && !is_overloaded) {
    if (const auto progress = forward(step)) return *progress;
    if (rings_differ_) {
      step.wake_after(step.config.ring_retry);
      return Progress::waiting;
    }
  }
  refuse(client_, std::move(error), step.out);
  return Progress::finished;
}

bool ForwardedWrite::is_ours(const Step& step) const {
  return step.config.may_issue && step.view.ring.owns(step.self, write_.partition);
}

bool ForwardedWrite::may_retry(const Step& step) const {
  return step.view.flow != nullptr && std::holds_alternative<port::ClientToken>(client_) &&
         step.view.ring.policy().allows(ring::Feature::forwarded_retries) &&
         (write_.tombstone || single_use_id(write_) != 0);
}

Progress ForwardedWrite::on_late(Step& step) {
  // Nobody has it, and by now we or the others may have learned of the newer ring.
  if (!target_) return Progress::next_stage;
  if (!may_retry(step)) return Progress::waiting;
  flow::Control& flow = *step.view.flow;
  const auto could_take_it = [&](NodeId node) {
    return node != target_ && step.reachable(node) && !flow.hangs(node, step.view.now);
  };
  if (flow.hangs(target_, step.view.now) && std::ranges::any_of(replicas_->nodes(), could_take_it))
    return Progress::next_stage;
  flow.probe(target_, step.view.now, step.out);
  step.wake_after(hang_check_period);
  return Progress::waiting;
}

Progress ForwardedWrite::on_peer_lost(NodeId peer, Step& step) {
  if (peer != target_) return Progress::waiting;
  if (planted(Bug::forwarded_twice) && forward(step)) return Progress::waiting;
  if (may_retry(step)) return Progress::next_stage;
  leave_in_doubt(client_, "the connection to the coordinating replica broke", {}, step.out);
  return Progress::finished;
}

void ForwardedWrite::on_deadline(Step& step) {
  if (!target_) return refuse(client_, ring_unsettled(), step.out);
  leave_in_doubt(client_, "the coordinating replica has not answered in time", {}, step.out);
}

}  // namespace starling::coordinator
