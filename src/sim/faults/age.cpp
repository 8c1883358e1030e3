#include "sim/faults/age.hpp"

#include <fmt/format.h>

#include "base/ensure.hpp"
#include "causal/site_actor.hpp"
#include "node/peer_book.hpp"
#include "sim/workloads/whole_backups.hpp"
#include "sim/world/rings.hpp"

namespace starling::sim {
namespace {

/// No host of a world has an address from this number on.
constexpr std::size_t first_former_host = 1000;

storage::MergePage draw_former_actors(PartitionId partition, ClusterId cluster, Random& random, std::size_t count) {
  causal::Seen seen;
  storage::ReapedDots reaped;
  for (std::size_t drawn = 0; drawn < count; ++drawn) {
    // The actors of release 0.6.0 do not tell their cluster.
    const ActorId actor =
        random.chance(1, 2) ? ActorId{random.nonzero()} : causal::actor_of_site(cluster, random.next());
    const std::uint64_t writes = 1 + random.below(1000);
    seen.join(actor, {writes, {}});
    for (const ring::KeyKind kind : {ring::KeyKind::client, ring::KeyKind::item, ring::KeyKind::atomic})
      if (random.chance(1, 3)) reaped.add_tombstone(kind, {actor, 1 + random.below(writes)});
  }
  return {.partition = partition, .rows = {}, .seen = std::move(seen), .reaped = Boxed(std::move(reaped))};
}

void restart_and_wait(World& world, Host& host) {
  host.kill();
  host.start();
  ensure(world.run_until([&] { return world.all_ready() && world.all_see_all(); }, 60s), "a node restarts");
}

/// Returns the backup of a lone node that has crashed a few times, and whose keys have all been replaced.
WholeBackup foreign_backup(Random& random) {
  World source(
      {.seed = random.next(), .hosts = 1, .engine = EngineKind::memory, .node = {.partitions = 1U << random.below(6)}});
  source.start_all();
  ensure(source.found(), "a lone node founds its cluster");
  add_former_actors(source, random, random.below(100));
  for (std::uint64_t lives = 2 + random.below(4); lives > 0; --lives) {
    restart_and_wait(source, source.host(0));
    for (int key = 0; key < 20; ++key)
      source.ask(0, port::PutRequest{.key = ring::Key::make(restored_bucket, std::to_string(key)).value(),
                                     .tombstone = random.chance(1, 4),
                                     .replace = true});
  }
  return back_up(source);
}

}  // namespace

void add_former_actors(World& world, Random& random, std::size_t count) {
  const ring::Ring ring = ring_of(world).value();
  for (std::uint32_t number = 0; number < ring.partitions(); ++number) {
    const PartitionId partition{static_cast<std::uint16_t>(number)};
    const storage::MergePage page = draw_former_actors(partition, ring.cluster(), random, count);
    for (HostIndex host = 0; host < world.hosts(); ++host)
      if (world.host(host).up() && ring.owns(world.host(host).id(), partition))
        world.host(host).disk().submit({}, page);
  }
  world.run_for(100ms);
}

void add_former_members(World& world, Random& random, std::size_t count) {
  std::vector<wire::MemberUpdate> former;
  while (former.size() < count)
    former.push_back({.node = {random.nonzero()},
                      .generation = {1},
                      .state = random.chance(1, 2) ? wire::MemberState::dead : wire::MemberState::left,
                      .name = fmt::format("former{}", former.size()),
                      .peer = World::address_of(first_former_host + former.size())});
  for (HostIndex host = 0; host < world.hosts(); ++host) {
    if (!world.host(host).up()) continue;
    std::vector<wire::MemberUpdate> book = former;
    const port::ClientReply known = world.ask(host, port::MembersRequest{}).value();
    for (const port::MemberInfo& member : std::get<port::MembersReply>(known).members)
      if (member.in_ring) book.push_back(member.update);
    world.host(host).disk().submit({}, storage::SaveRecord{node::book_record_name, node::encode_book(book)});
    world.run_for(5ms);
    restart_and_wait(world, world.host(host));
  }
}

void restore_foreign_keys(World& world, Random& random) {
  const WholeBackup saved = foreign_backup(random);
  if (random.chance(2, 3))
    return ensure(restore_into(world, saved).has_value(), "a backup is restored in fair weather");
  const auto is_selected = [](BytesView key) { return key.contains('1'); };
  ensure(restore_into(world, saved, {}, is_selected).has_value(), "so is a selection");
  world.run_for(1s);
  ensure(close_for_good(world).has_value(), "its history can be closed");
}

void make_old(World& world, Random random) {
  const bool restores = random.chance(1, 2) && allows(world, ring::Feature::baselines);
  if (!restores || random.chance(1, 2)) {
    add_former_actors(world, random, 100 + random.below(300));
    add_former_members(world, random, 100 + random.below(300));
  }
  if (restores) restore_foreign_keys(world, random);
  if (random.chance(1, 2)) world.run_for(12s);  // otherwise the first baselines meet the faults
}

}  // namespace starling::sim
