#include "topology/register.hpp"

#include "base/ensure.hpp"
#include "ring/change.hpp"

namespace starling::topology {

Result<> Register::resume(BytesView vote, BytesView incarnation, BytesView witnessed) {
  witnessed_.resume(witnessed);
  incarnation_.resume(incarnation);
  return acceptor_.resume(vote);
}

void Register::on_ring(const ring::Ring& ring) {
  if (ring_ && ring.epoch() <= ring_->epoch()) return;
  admitted_ = incarnation_.is_admitted_in(ring);
  superseded_ |= ring_ && incarnation_.is_named_in(*ring_) && !admitted_;
  ring_ = ring;
  acceptor_.vote_on(Epoch{ring.epoch().value + 1});
  proposer_.abandon();
}

void Register::propose(const ring::Ring& next, Instant now, port::Outbox& out) {
  ensure(ring_ && ring::may_follow(*ring_, next), "only what may follow is proposed");
  if (!frozen_) proposer_.propose(*ring_, next, now, out);
}

void Register::finish_pending(Instant now, port::Outbox& out) {
  if (proposing() || !is_pending() || !admitted_) return;
  if (const auto next = ring::decode_ring(acceptor_.accepted_ring()); next && ring::may_follow(*ring_, *next))
    propose(*next, now, out);
}

void Register::renew(port::Outbox& out) {
  proposer_.abandon();
  incarnation_.renew(random_, out);
  admitted_ = incarnation_.is_admitted_in(*ring_);
  if (admitted_) return;
  out.notice(port::NoticeKind::incarnation_renewed, port::Severity::warning, {},
             "this node may have forgotten votes: it votes on rings and atomic keys again once a majority of the other "
             "members has admitted it");
}

void Register::doubt_votes(port::Outbox& out) {
  if (ring_ && ring_->policy().allows(ring::Feature::incarnations)) return;
  proposer_.abandon();
  acceptor_.doubt(out);
}

void Register::recover_votes(Instant now, port::Outbox& out) {
  incarnation_.poll(out);
  if (!ring_ || proposing() || frozen_ || superseded_) return;
  if (!admitted_) return propose(ring::with_incarnation(*ring_, self_, incarnation()), now, out);
  if (acceptor_.in_doubt()) proposer_.recollect(*ring_, now, out);
}

void Register::on_recovered(port::Outbox& out) {
  if (!ring_->policy().allows(ring::Feature::incarnations)) incarnation_.reset(out);
}

void Register::set_frozen(bool frozen) {
  frozen_ = frozen;
  if (frozen) proposer_.abandon();
}

void Register::witness(NodeId peer, const wire::WitnessedVote& vote) {
  if (!ring_ || !ring_->policy().allows(ring::Feature::incarnations) || ring_->find(peer) == nullptr) return;
  if (peer != self_) witnessed_.add(peer, vote);
}

/// A proposer saves its ballot before it uses it, so our own promise is a witness too, and is durable at once.
wire::WitnessedVote Register::last_vote_of(NodeId peer) const {
  const wire::WitnessedVote last = witnessed_.last_of(peer);
  const ring::Member* member = ring_->find(peer);
  if (!ring_->policy().allows(ring::Feature::incarnations) || !member ||
      acceptor_.promised().node != ballot_owner(peer, member->incarnation))
    return last;
  return latest(last, {.epoch = {ring_->epoch().value + 1}, .promised = acceptor_.promised()});
}

/// Whether this is about the ring after ours. An older question is answered by the ring that settled it;
/// a newer one comes from a node that has the ring which we miss. A proposer that asks while we must not vote
/// asks again.
bool Register::voted_on(NodeId from, Epoch epoch, Instant now, port::Outbox& out) {
  if (!ring_) return false;
  if (epoch <= ring_->epoch())
    out.send(from, wire::RingIs::of(encode(*ring_)));
  else if (epoch.value > ring_->epoch().value + 1)
    out.send(from, wire::RingFetch{});
  else if (admitted_ && !frozen_ && !acceptor_.in_doubt())
    return true;
  else
    recover_votes(now, out);
  return false;
}

bool Register::may_follow(NodeId from, BytesView ring, port::Outbox& out) const {
  const auto next = ring::decode_ring(ring);
  if (next && ring::may_follow(*ring_, *next)) return true;
  out.notice(port::NoticeKind::message_malformed, port::Severity::warning, from,
             "a proposed ring that cannot follow the present one");
  return false;
}

void Register::on_message(NodeId from, const wire::PaxosPrepare& message, Instant now, port::Outbox& out) {
  witness(from, {message.epoch, message.ballot});
  if (voted_on(from, message.epoch, now, out)) pass_on(acceptor_.on_prepare(from, message, out), now, out);
}

void Register::on_message(NodeId from, const wire::PaxosAccept& message, Instant now, port::Outbox& out) {
  if (!voted_on(from, message.epoch, now, out) || !may_follow(from, message.ring, out)) return;
  pass_on(acceptor_.on_accept(from, message, out), now, out);
}

void Register::on_message(NodeId from, const wire::PaxosPromise& message, Instant now, port::Outbox& out) {
  if (message.promised == message.ballot) witness(from, {message.epoch, message.ballot, message.accepted});
  if (!proposing() || message.epoch.value != ring_->epoch().value + 1) return;
  if (message.accepted.round != 0 && !may_follow(from, message.ring, out)) return;
  proposer_.on_promise(from, message, now, out);
}

void Register::on_message(NodeId from, const wire::PaxosAccepted& message, Instant now, port::Outbox& out) {
  if (message.promised == message.ballot) witness(from, {message.epoch, message.ballot, message.ballot});
  proposer_.on_accepted(from, message, now, out);
}

void Register::on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, Instant now, port::Outbox& out) {
  incarnation_.on_stored(ticket, answer.has_value());
  witnessed_.on_stored(ticket, answer.has_value());
  pass_on(acceptor_.on_stored(ticket, answer), now, out);
}

/// Says what our acceptor answers to the proposer that asked it, which may be our own.
void Register::pass_on(std::optional<Acceptor::Reply> reply, Instant now, port::Outbox& out) {
  if (!reply) return;
  std::visit(
      [&](auto& answer) {
        if (reply->to == self_)
          on_message(self_, answer, now, out);
        else
          out.send(reply->to, std::move(answer));
      },
      reply->answer);
}

}  // namespace starling::topology
