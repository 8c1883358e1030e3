#include "coordinator/join_request.hpp"

#include <utility>

#include "base/ensure.hpp"
#include "coordinator/reachability.hpp"
#include "storage/commands.hpp"

namespace starling::coordinator {

Progress JoinRequest::begin(Step& step) {
  const auto refused = [&](Error error) {
    refuse(client_, std::move(error), step.out);
    return Progress::finished;
  };
  auto set = write_set(step.view.ring, write_.partition, step.self, write_.w);
  if (!set) return refused(std::move(set.error()));
  if (auto enough = enough_reachable(set->replicas, set->acks, step); !enough)
    return refused(std::move(enough.error()));
  // The count starts anew, so all W votes are of one version of the partition. Merging twice changes nothing.
  set_ = *set;
  version_ = step.view.ring.version(write_.partition);
  rings_differ_ = false;
  for (std::uint32_t place = 0; place < set_->replicas.size(); ++place) {
    const NodeId node = set_->replicas[place];
    if (node == step.self)
      step.out.store(step.ticket(), storage::Merge{write_.partition, write_.key, write_.value});
    else if (!step.reachable(node))
      set_->acks.no(place);
    else
      step.out.send(node, wire::MergeRequest{.request = step.request(),
                                             .epoch = version_,
                                             .partition = write_.partition,
                                             .key = write_.key.bytes,
                                             .object = write_.value,
                                             .ttl = step.ttl()});
  }
  return Progress::waiting;
}

Progress JoinRequest::on_ring(Step& step) const {
  return step.view.ring.version(write_.partition) == version_ ? Progress::waiting : Progress::next_stage;
}

Progress JoinRequest::on_peer_lost(NodeId peer, Step& step) {
  return on_vote(peer, Error{ErrorCode::connection_lost, "the connection to a replica broke"}, step);
}

Progress JoinRequest::on_vote(NodeId voter, const std::optional<Error>& error, Step& step) {
  ensure(set_ && !set_->acks.won(), "a join ends with its quorum");
  const auto place = set_->replicas.place_of(voter);
  if (!place) return Progress::waiting;
  if (error && error->code == ErrorCode::stale_ring) {
    rings_differ_ = true;
    step.wake_after(step.config.ring_retry);
    return Progress::waiting;
  }
  if (error) {
    set_->acks.no(*place);
    refusal_ = error;
  } else {
    set_->acks.yes(*place);
  }
  if (set_->acks.won()) {
    step.out.answer(client_, port::PutReply{.siblings = write_.client_request != 0 && !write_.tombstone ? 1U : 0U});
    return Progress::finished;
  }
  if (!set_->acks.lost()) return Progress::waiting;
  refuse(client_, refusal_ ? *std::move(refusal_) : Error{ErrorCode::unavailable, "too few replicas can be reached"},
         step.out);
  return Progress::finished;
}

void JoinRequest::on_deadline(Step& step) {
  refuse(client_, {ErrorCode::timed_out, "too few replicas have taken it in time"}, step.out);
}

}  // namespace starling::coordinator
