#pragma once

#include <vector>

#include "health/observe/last_seen.hpp"
#include "health/observe/reaches.hpp"
#include "membership/membership.hpp"
#include "topology/joiners.hpp"
#include "topology/ring_book.hpp"
#include "topology/voter_watch.hpp"

namespace starling::health {

/// This node's knowledge of the other nodes. Judgements and plans are functions of it, and cannot change anything
/// through it. It refers to its sources, so it is always current.
struct Roster {
  NodeId self;
  const topology::RingBook& book;            ///< who is a member
  const membership::Membership& membership;  ///< who is reachable, and under which name
  const Reaches& reaches;                    ///< the members' reports on themselves
  const topology::VoterWatch& voters;        ///< who may not vote
  const topology::Joiners& joiners;          ///< who asks to join
  const LastSeen& sightings;

  const ring::Ring& ring() const { return *book.ring(); }
  /// Returns false once this node has left the ring or was removed.
  bool is_member() const { return ring().find(self) != nullptr; }
  Impairments impairments(Instant now) const { return reaches.impairments(view(now)); }
  /// Returns a view that has only the ring and the peers.
  port::View view(Instant now) const { return {ring(), membership, now}; }
  std::vector<wire::JoinAsk> waiting(Instant now) const { return joiners.waiting(ring(), now); }
  /// Returns the known peer addresses of the members.
  std::vector<wire::FoundingPropose::Contact> contacts() const;
};

std::set<NodeId> member_ids(const ring::Ring& ring);

}  // namespace starling::health
