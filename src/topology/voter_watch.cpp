#include "topology/voter_watch.hpp"

#include "base/planted.hpp"

namespace starling::topology {

namespace {

constexpr Duration voter_report_lifetime = 5s;

}  // namespace

void VoterWatch::report(NodeId peer, bool reply_wanted, port::Outbox& out) const {
  if (peer == self_ || planted(Bug::rings_not_compared)) return;
  out.send(peer,
           wire::VoterReport{book_.epoch(), book_.hash(), votes_.admitted(), votes_.last_vote_of(peer), reply_wanted});
}

void VoterWatch::ask_all(port::Outbox& out) const {
  for (const ring::Member& member : book_.ring()->members()) report(member.id, true, out);
}

void VoterWatch::on_message(NodeId from, const wire::VoterReport& theirs, Instant now, port::Outbox& out) {
  book_.compare(from, theirs.epoch, theirs.ring_hash, out);
  book_.on_epoch_seen(from, theirs.epoch, now, out);
  // A vote is stored before it is sent. If a peer has seen one that the disk lacks, the disk was rolled back.
  rolled_back_ |= votes_.has_forgotten(theirs.last_vote) && !planted(Bug::ring_vote_not_witnessed);
  // Admission is relative to a ring, so a report about another epoch says nothing.
  if (!theirs.admitted && theirs.epoch == book_.epoch() && book_.ring()->find(from) != nullptr)
    unadmitted_until_[from] = now + voter_report_lifetime;
  if (!theirs.reply_wanted) return;
  report(from, false, out);
  // The sender must not vote on an epoch that is known to be decided.
  if (theirs.epoch < book_.epoch()) book_.on_message(from, wire::RingFetch{}, out);
}

void VoterWatch::poll(const port::View& view, port::Outbox& out) const {
  if (votes_.admitted() && book_.conflicts().empty()) return;
  for (const ring::Member& member : view.ring.members())
    if (view.peers.reachable(member.id)) report(member.id, false, out);
}

Obstacles VoterWatch::obstacles(Instant now) const {
  Obstacles found{.conflicts = book_.conflicts()};
  if (!votes_.admitted()) found.unadmitted.insert(self_);
  for (const auto& [node, until] : unadmitted_until_)
    if (now < until) found.unadmitted.insert(node);
  return found;
}

}  // namespace starling::topology
