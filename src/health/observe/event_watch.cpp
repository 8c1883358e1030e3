#include "health/observe/event_watch.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>
#include <utility>
#include <vector>

#include "base/hash.hpp"
#include "base/printable.hpp"
#include "membership/node_names.hpp"

namespace starling::health {
namespace {

/// For so long after a restart, gossip tells a node what has happened in its absence.
constexpr Duration gossip_catch_up = 3s;
/// An overload that returns within this time is no new event, so that it cannot crowd out the others.
constexpr Duration overload_gap = 10min;

/// Returns what has happened to a member between two rings, or nothing. It is null in a ring that lacks it.
std::string_view member_change(const ring::Member* before, const ring::Member* after) {
  using enum ring::Standing;
  if (after == nullptr) return before->standing == joining ? "stopped joining" : "left the ring";
  if (before == nullptr) return after->standing == joining ? "began to join" : "joined the ring";
  if (before->standing != after->standing) {
    if (after->standing == leaving) return "began to leave the ring";
    return before->standing == joining ? "joined the ring" : "stopped leaving";
  }
  if (before->excluded() == after->excluded()) return {};
  return after->excluded() ? "got excluded, so that garbage can be reclaimed" : "returned from exclusion";
}

bool is_staying(NodeId node, const ring::Ring& ring) {
  const ring::Member* member = ring.find(node);
  return member != nullptr && member->standing != ring::Standing::leaving;
}

/// Adds what has happened to the links, or to the consumers.
template <class Entry>
void add_link_changes(const std::vector<Entry>& before, const std::vector<Entry>& after, std::string_view noun,
                      std::vector<std::string>& changes) {
  // A site can get another name, and a reader of the feed has no cluster.
  const auto identity = [](const Entry& entry) { return std::pair(entry.cluster, entry.cluster ? "" : entry.name); };
  const auto add = [&](const Entry& entry, std::string_view verb) {
    changes.push_back(fmt::format("the {} '{}' was {}", entry.cluster ? noun : "feed's consumer", entry.name, verb));
  };
  for (const Entry& entry : before)
    if (std::ranges::count(after, identity(entry), identity) == 0) add(entry, "removed");
  for (const Entry& entry : after) {
    const auto former = std::ranges::find(before, identity(entry), identity);
    if (former == before.end())
      add(entry, "added");
    else if (former->suspended != entry.suspended)
      add(entry, entry.suspended ? "suspended" : "resumed");
  }
}

std::vector<std::string> setting_changes(const ring::Ring& before, const ring::Ring& after) {
  std::vector<std::string> changes;
  if (before.replicas() != after.replicas())
    changes.push_back(fmt::format("the replica count was set to {}", after.replicas()));
  if (before.lineages().size() < after.lineages().size()) changes.emplace_back("the ring was changed by force");
  const ring::Policy& old = before.policy();
  const ring::Policy& policy = after.policy();
  if (old.upgrade != policy.upgrade)
    changes.push_back(fmt::format("the upgrade to {} was finished", ring::required_release(policy.upgrade).name));
  if (old.users != policy.users) changes.emplace_back("the users or their permissions were changed");
  add_link_changes(old.sites.links, policy.sites.links, "link from", changes);
  add_link_changes(old.sites.consumers, policy.sites.consumers, "link to", changes);
  if (old.sites.homes != policy.sites.homes) changes.emplace_back("the homes of atomic keys were changed");

  auto buckets = policy.buckets;
  for (const auto& [name, defaults] : old.buckets) buckets.try_emplace(name);
  for (auto& [name, defaults] : buckets) {
    const ring::BucketDefaults former = old.defaults_of(name);
    defaults.kind_change = former.kind_change;
    if (defaults != former) changes.push_back(fmt::format("the defaults of bucket '{}' were set", printable(name)));
  }
  return changes;
}

/// Returns "node 'n1'" or "nodes 'n1' and 'n2'", or nothing if a name is unknown.
std::optional<std::string> event_subject(const std::vector<NodeId>& nodes, const std::vector<membership::Named>& known,
                                         const ring::Ring& ring) {
  std::vector<std::string> names;
  for (const NodeId node : nodes) {
    const auto found = std::ranges::find(known, node, &membership::Named::node);
    if (found == known.end() || found->name.empty()) return std::nullopt;
    // After the loss of its disk, a node has a new id beside the one that leaves.
    const bool has_successor = !is_staying(node, ring) && std::ranges::any_of(known, [&](const auto& other) {
      return other.name == found->name && is_staying(other.node, ring);
    });
    names.push_back(fmt::format("'{}'{}", found->name, has_successor ? " (its former id)" : ""));
  }
  return (nodes.size() == 1 ? "node " : "nodes ") + membership::listed(std::move(names));
}

}  // namespace

void EventWatch::poll(const wire::Usage& usage, bool is_recovering, const port::View& view) {
  read_clock(view);
  if (time_ms_ == 0 || !roster_.is_member()) return;

  const wire::MemberUpdate& self = roster_.membership.self();
  const bool is_informed = self.generation.value <= 1 || view.now >= started_ + gossip_catch_up;
  if (is_informed) watch_majority(view);
  std::erase_if(members_, [&](const auto& member) { return view.ring.find(member.first) == nullptr; });
  if (!members_.contains(self.node)) {
    // The node may have waited long for its ring.
    time_ms_ -= std::min(time_ms_, static_cast<std::uint64_t>((view.now - started_) / 1ms));
    watch_member(self, true);
    read_clock(view);
  }
  for (const ring::Member& member : view.ring.members())
    if (const auto* heard = roster_.membership.find(member.id); heard != nullptr)
      watch_member(*heard, is_informed && members_[member.id].generation != Generation{});

  const auto report = [&](std::string_view what) { record_own(fmt::format("node '{}' {}", self.name, what)); };
  if (std::exchange(is_disk_full_, usage.disk_full) != usage.disk_full)
    report(usage.disk_full ? "ran out of disk space" : "had free disk space again");
  if (std::exchange(is_recovering_, is_recovering) != is_recovering)
    report(is_recovering ? "began to recover partitions from other replicas" : "finished its recovery");
  if (usage.overload.empty()) return;
  if (const auto last = std::exchange(overloaded_, view.now); !last || view.now >= *last + overload_gap)
    report(fmt::format("began to shed load: {} was the limit", usage.overload));
}

void EventWatch::watch_member(const wire::MemberUpdate& member, bool is_news) {
  Sighting& seen = members_[member.node];
  const bool is_up = member.state < wire::MemberState::dead;
  if (seen.generation == member.generation && seen.is_up == is_up) return;
  const Sighting before = std::exchange(seen, {member.generation, is_up});
  if (!is_news) return;

  const std::string name = name_of(roster_.membership, member.node);
  const std::uint64_t boot = hash_words(member.node.value, member.nonce);
  if (before.generation != member.generation)
    record(boot, fmt::format("{} started{}{}", name, member.release.empty() ? "" : " with release ", member.release));
  else if (before.outage != 0)
    record(before.outage + 1, name + " answered again");

  if (member.state == wire::MemberState::left) {
    record(boot + 1, name + " was stopped");
  } else if (member.state == wire::MemberState::dead && !is_in_minority_) {
    seen.outage = hash_words(boot, std::uint64_t{member.incarnation});
    record(seen.outage, name + " went down");
  }
}

/// A node that is cut off takes all others for dead. It reports its own isolation instead.
void EventWatch::watch_majority(const port::View& view) {
  std::vector<NodeId> missing = view.ring.voters();
  const std::size_t voters = missing.size();
  std::erase_if(missing, [&](NodeId node) { return view.peers.reachable(node) && !view.peers.suspected(node); });
  const auto is_down = [&](NodeId node) {
    const wire::MemberUpdate* member = roster_.membership.find(node);
    // A node that reaches nobody is slow to declare deaths, so a suspect without a connection counts too.
    return member != nullptr && member->state != wire::MemberState::alive && !view.peers.reachable(node);
  };
  const bool is_in_minority =
      2 * missing.size() >= voters && (is_in_minority_ || std::ranges::any_of(missing, is_down));
  if (std::exchange(is_in_minority_, is_in_minority) == is_in_minority) return;
  const std::string name = name_of(roster_.membership, roster_.self);
  record_own(is_in_minority ? fmt::format("{} lost contact with {}, and had no majority", name,
                                          names_of(roster_.membership, missing))
                            : name + " reached a majority again");
}

void EventWatch::on_ring(const ring::Ring& before, const port::View& view) {
  read_clock(view);
  if (time_ms_ == 0) return;
  const ring::Ring& ring = view.ring;
  // The members that have seen each of the rings in between know better when the changes happened.
  const bool has_skipped = ring.epoch().value != before.epoch().value + 1;
  if (has_skipped && ring.lineages().size() == before.lineages().size()) return;
  const auto id_of = [&](std::string_view change) { return hash_words(ring.epoch().value, hash64(change)); };

  std::set<NodeId> nodes = member_ids(before);
  nodes.merge(member_ids(ring));
  std::map<std::string_view, std::vector<NodeId>> changed;
  for (const NodeId node : nodes)
    if (const auto change = member_change(before.find(node), ring.find(node)); !change.empty())
      changed[change].push_back(node);
  for (const auto& [change, members] : changed) {
    // Until gossip names a new node, only the members that it has asked to join know it.
    const auto known = membership::everybody(roster_.membership, roster_.joiners.waiting(before, view.now));
    if (const auto subject = event_subject(members, known, ring))
      record(id_of(change), fmt::format("{} {}", *subject, change));
  }

  std::vector<std::string> others = setting_changes(before, ring);
  if (before.settled() && !ring.settled())
    others.push_back(fmt::format("replicas of {} partitions began to move", ring.moving_partitions().size()));
  if (!before.settled() && ring.settled()) others.emplace_back("the ring change ended");
  for (const std::string& change : others) record(id_of(change), change);
}

void EventWatch::on_backup_finished(const port::View& view) {
  read_clock(view);
  record_own("a backup was completed");
}

void EventWatch::read_clock(const port::View& view) {
  time_ms_ = view.time.earliest.unix_ms != 0 ? view.time.earliest.unix_ms : wall_.unix_ms;
}

void EventWatch::record(std::uint64_t id, std::string text) {
  // The increment keeps the order of events that are noticed together.
  log_.merge(std::array{wire::ClusterEvent{time_ms_++, id, std::move(text)}});
}

void EventWatch::record_own(const std::string& text) {
  record(hash_words(roster_.self.value, time_ms_, hash64(text)), text);
}

}  // namespace starling::health
