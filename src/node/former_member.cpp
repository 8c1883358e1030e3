#include "node/former_member.hpp"

#include <algorithm>
#include <utility>

#include "base/node_files.hpp"
#include "node/rooms.hpp"

namespace starling::node {

namespace {

/// Returns the addresses of the members and seeds to ask for a join.
std::vector<Address> addresses(const Cluster& cluster) {
  std::vector<Address> addresses = cluster.config.seeds;
  for (const auto& contact : cluster.roster.contacts()) addresses.push_back(contact.peer);
  return addresses;
}

/// Returns whether a member has this node's name and address, and so has run in its place while its disk was away.
bool has_stand_in(const Cluster& cluster) {
  const auto& gossip = cluster.roster.membership;
  return std::ranges::any_of(cluster.ring().members(), [&](const ring::Member& member) {
    const wire::MemberUpdate* known = gossip.find(member.id);
    return known != nullptr && known->name == gossip.self().name && known->peer == gossip.self().peer;
  });
}

/// Deletes the partitions that were handed over, since no later delete will reach this disk.
bool has_erased_files(Cluster& cluster, Instant now, port::Outbox& out) {
  cluster.transfer.forgo_grace();
  return cluster.transfer.leftovers().kept() == 0 && cluster.erasure.erase_before_exit(cluster.view(now), out);
}

}  // namespace

/// Members that have not learnt the ring without this node still need its vote.
bool FormerMember::is_leave_known(const Cluster& cluster, Instant now, port::Outbox& out) {
  constexpr Duration ask_again = 500ms;
  const ring::Ring& ring = cluster.ring();
  if (!ring.policy().allows(ring::Feature::epoch_reports)) return true;  // older members cannot tell
  left_in_ = left_in_.value_or(ring.epoch());
  if (2 * cluster.epochs.unaware(*left_in_, ring).size() < ring.members().size()) return true;
  if (now >= next_question_) {
    cluster.epochs.ask(*left_in_, cluster.view(now), out);
    next_question_ = now + ask_again;
  }
  return false;
}

bool FormerMember::has_handed_over(const Cluster& cluster, Instant now, port::Outbox& out) {
  const transfer::Leftovers& leftovers = cluster.transfer.leftovers();
  if (!leftovers.known_by_now() || leftovers.not_handed_over() > 0 || !cluster.handoff.owes_nothing()) return false;
  return cluster.fenced || is_leave_known(cluster, now, out);
}

void FormerMember::after_step(Rooms& rooms, Cluster& cluster, Instant now, port::Outbox& out) {
  was_member_ = was_member_ || rooms.life == Rooms::Life::ready;  // only members become ready
  if (!cluster.stranger()) {
    told_to_ask_.reset();
    left_in_.reset();
    return;
  }
  const transfer::Leftovers& leftovers = cluster.transfer.leftovers();
  if (!leftovers.known_by_now()) return;
  if (was_member_ && has_stand_in(cluster)) was_member_ = false;
  if (was_member_ || cluster.fenced || cluster.config.surplus) {
    if (rooms.life == Rooms::Life::stopping || !has_handed_over(cluster, now, out)) return;
    if (!cluster.fenced && !has_erased_files(cluster, now, out)) return;
    out.notice(port::NoticeKind::leaving, port::Severity::info, {},
               cluster.fenced ? with_node_files("was removed by force, and has handed over its data: it can only come "
                                                "back as a new node, without its files")
                              : "is no longer a member, and has handed over its data");
    return rooms.stop(now, out);
  }
  cluster.transfer.forgo_grace();
  if (leftovers.kept() > 0) return;
  if (auto known = addresses(cluster); told_to_ask_ != known) {
    told_to_ask_ = known;
    rooms.founding.ask_to_join(std::move(known), false, now, out);
  }
}

std::string FormerMember::waits_for(const Cluster& cluster) const {
  if (cluster.fenced)
    return with_node_files(
        "it is no longer a member: it was removed by force, and stops after handing over its data. Delete its files "
        "then, and it can join as a new node");
  if (cluster.transfer.leftovers().kept() > 0 || !cluster.transfer.leftovers().known())
    return "it is no longer a member, and is handing over its data; then it can join again";
  if (has_stand_in(cluster)) return "it takes its place back from the node that ran here with another data directory";
  return "it is no longer a member: run 'kvcli cluster join' on a member to add it again";
}

std::optional<port::Problem> FormerMember::handover_problem(const Cluster& cluster) const {
  if (!was_member_ || !cluster.stranger()) return std::nullopt;
  return port::Problem{"this node has left the cluster, and exits after handing over its data",
                       "start any nodes that are down; otherwise just wait"};
}

}  // namespace starling::node
