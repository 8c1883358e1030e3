#include "health/report/garbage.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/words.hpp"
#include "ring/change.hpp"

namespace starling::health {
namespace {

struct GarbageWait {
  std::string word;
  std::string text;
};

std::string list_names(const std::vector<NodeId>& nodes, const port::StatusReply& status) {
  std::vector<std::string> names;
  for (const NodeId node : nodes) {
    const auto found = std::ranges::find(status.members, node, [](const auto& one) { return one.update.node; });
    names.push_back(found == status.members.end() || found->update.name.empty() ? to_string(node) : found->update.name);
  }
  return fmt::format("{}", fmt::join(names, ", "));
}

/// Returns why garbage waits for these members, which are down and not excluded.
GarbageWait wait_for_members(const std::vector<NodeId>& nodes, const ring::Ring& ring,
                             const port::StatusReply& status) {
  const std::string names = list_names(nodes, status);
  if (!ring.policy().allows(ring::Feature::exclusions))
    return {"member", names + " to return, because the upgrade is not finished"};
  if (!ring.settled()) return {"member", names + " to return, or the ring change to end"};
  const auto is_dispensable = [&](NodeId node) { return ring::can_exclude(ring, node); };
  if (status.partitions_below_quorum > 0 || !std::ranges::all_of(nodes, is_dispensable))
    return {"member", names + " to return, because the other replicas are no majority"};
  if (std::ranges::all_of(nodes, [&](NodeId node) { return ring.is_fenced(node); }))
    return {"member", fmt::format("the exclusion of {}, which needs all other replicas complete", names)};
  return {"member", names + " to return; if that will take hours, 'kvcli reclaim' frees them without waiting"};
}

}  // namespace

void add_garbage(const port::View& view, port::StatusReply& status) {
  const ring::Ring& ring = view.ring;
  std::vector<NodeId> down, awaited;
  for (const ring::Member& member : ring.members()) {
    if (view.peers.reachable(member.id)) continue;
    down.push_back(member.id);
    if (member.excluded())
      status.warnings.push_back(
          fmt::format("node '{}' is excluded, so that garbage can be reclaimed without it. When it "
                      "returns, it resyncs before it serves reads",
                      list_names({member.id}, status)));
    else
      awaited.push_back(member.id);
  }

  wire::Usage all, own;
  for (const port::MemberInfo& member : status.members) {
    if (!member.usage) continue;
    if (member.self) own = *member.usage;
    all.tombstones += member.usage->tombstones;
    all.expired += member.usage->expired;
    all.hints += member.usage->hints;
    if (member.usage->chunks.counted_ms > all.chunks.counted_ms) all.chunks = member.usage->chunks;
  }

  GarbageWait tombstones{"repair",
                         "the next anti-entropy round; records of retries and deletes stay two minutes longer"};
  GarbageWait expired{"sweep", "the next expiry sweep"};
  GarbageWait hints{"delivery", "delivery"};
  GarbageWait replaced{"readers", "readers, up to three hours; a disk that runs short or 'kvcli reclaim' ends that"};
  GarbageWait other{"commits", "commits that may be in flight, up to three hours"};
  if (!down.empty()) {
    const std::string names = list_names(down, status);
    tombstones.text = fmt::format("the next anti-entropy round; records of retries and deletes wait for {}", names);
    hints = {"member", fmt::format("their deletion; sloppy writes wait for {}", names)};
    other = {"member", names + " to return"};
    replaced = {"member", names + " to return, a disk to run short, or 'kvcli reclaim'"};
  }
  for (const port::LinkStatus& link : status.links) {
    const bool is_site = link.direction != port::LinkStatus::Direction::feed;
    const bool works = link.state == port::LinkStatus::State::running;
    if (link.is_consumer() && !link.suspended && !works)
      tombstones = {"link", link.title() + " to catch up; 'kvcli reclaim' suspends it, and frees them without waiting"};
    if (is_site && !works)
      expired = {"link",
                 fmt::format("{}, whose site may have extended them; if that site is lost for good, 'kvcli link "
                             "remove {}' frees them",
                             link.title(), link.name)};
  }
  const ring::Sites& sites = ring.policy().sites;
  if (const ClusterId home = sites.homes.others.site;
      sites.find_consumer(home) != nullptr && sites.find_link(home) == nullptr)
    expired = {"link",
               fmt::format("a link from site '{0}', which has taken over and may have extended them: add one, or "
                           "run 'kvcli link remove {0}'",
                           sites.name_of(home))};
  if (!ring.settled()) tombstones = expired = {"ring_change", "the ring change to end"};
  if (!awaited.empty()) tombstones = expired = hints = wait_for_members(awaited, ring, status);

  const auto add = [&](std::string kind, std::string_view title, std::uint64_t amount, std::uint64_t here,
                       const GarbageWait& wait) {
    const std::string number = kind.ends_with("_bytes") ? bytes_in_words(amount) : std::to_string(amount);
    status.garbage.push_back(
        {std::move(kind), amount, here, wait.word, fmt::format("{}: {}, waiting for {}", title, number, wait.text)});
  };
  add("tombstones", "Tombstones", all.tombstones, own.tombstones, tombstones);
  add("expired", "Expired keys and deleted atomic keys", all.expired, own.expired, expired);
  add("hints", "Hints", all.hints, own.hints, hints);
  add("replaced_chunk_bytes", "Replaced large values", all.chunks.replaced_bytes, own.chunks.replaced_bytes, replaced);
  add("other_chunk_bytes", "Other unreferenced chunks", all.chunks.other_bytes, own.chunks.other_bytes, other);
}

}  // namespace starling::health
