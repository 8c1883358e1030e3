// The functions of PutRequest that decide when and how a stored write is answered. put_request.cpp stores it.
#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/planted.hpp"
#include "causal/context_token.hpp"
#include "causal/visibility.hpp"
#include "coordinator/contexts.hpp"
#include "coordinator/put_request.hpp"

namespace starling::coordinator {

namespace {

/// How long a done write waits for further replicas to confirm that its siblings have expired.
constexpr Duration confirmation_timeout = 100ms;

}  // namespace

Instant PutRequest::answer_by(const Step& step) {
  if (!answer_by_) answer_by_ = step.view.now + std::min(confirmation_timeout, step.ttl() / 2);
  return *answer_by_;
}

void PutRequest::answer_when_decided(Step& step) {
  const Quorum& acks = set_->acks;
  const bool one_fewer = planted(Bug::write_by_one_fewer) && acks.votes() + 1 == acks.needed();
  const ClusterTime& time = step.view.time;
  // Just after a jump of its clock, this node asks the others for the time again.
  if (write_.confirm_by != 0 && !time.latest && step.view.now < answer_by(step)) return step.wake_after(time_poll);
  const bool too_late = write_.confirm_by != 0 && (!time.latest || time.has_passed(write_.confirm_by));
  if (too_late && !planted(Bug::late_touch_confirmed)) {
    leave_in_doubt(requester_, "the value may have expired before the touch was stored", holders(), step.out);
    answered_ = true;
  } else if (write_.repeat && write_.tombstone && acks.won_with(kept_places())) {
    answer(requester_, {.context = std::move(write_.context)}, step.out);  // like a delete with nothing to do
    answered_ = true;
  } else if (acks.won_with(kept_places()) || one_fewer) {
    answer_done(step);
  } else if (acks.lost_with(hopeful_places())) {
    if (!acks.lost_with(hopeful_places() | unknown_joiner_)) return retry_soon(step);
    leave_in_doubt(requester_,
                   fmt::format("the write is on {} of the {} nodes required; the others failed or are down",
                               holders().size(), acks.needed()),
                   holders(), step.out);
    answered_ = true;
  }
}

void PutRequest::answer_done(Step& step) {
  const std::uint32_t unconfirmed = expired_.unconfirmed(step.view.ring.preference_list(write_.partition));
  if (unconfirmed > 0 && !set_->acks.all_voted() && step.view.now < answer_by(step))
    return step.wake_after(answer_by(step) - step.view.now);
  siblings_ += unconfirmed;
  // With siblings that the client has not read the context would cover them, and its next put erase them.
  const bool keeps_others = (write_.flags & causal::touch_flag) != 0 || !dot_;
  const bool all_read = (siblings_ == (write_.tombstone ? 0 : 1) && !keeps_others) || planted(Bug::context_over_unread);
  causal::WriteIds written;
  if (names_replaced(step) && !write_.tombstone) written.add(request_);
  answer(
      requester_,
      {.siblings = siblings_,
       .context = all_read ? causal::seal_context(step.signing_secret(), write_.key.token, context_, written) : Bytes{},
       .acked = holders(),
       .stand_ins = stand_ins_ ? stand_ins_->keepers() : std::vector<NodeId>{}},
      step.out);
  answered_ = true;
}

std::uint32_t PutRequest::kept_places() const {
  return stand_ins_ ? set_->replicas.places_of(stand_ins_->kept_for()) : 0;
}

std::uint32_t PutRequest::hopeful_places() const {
  return stand_ins_ ? set_->replicas.places_of(stand_ins_->hoped_for()) : 0;
}

std::vector<NodeId> PutRequest::holders() const {
  std::vector<NodeId> nodes = acked_;
  if (stand_ins_) std::ranges::copy(stand_ins_->keepers(), std::back_inserter(nodes));
  return nodes;
}

}  // namespace starling::coordinator
