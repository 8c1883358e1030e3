#include "sim/setting.hpp"

#include <algorithm>

namespace starling::sim {

namespace {

/// So quick that even a short partition ends with everybody dead for the others.
constexpr membership::Profile quick{.probe_period = 200ms,
                                    .probe_timeout = 100ms,
                                    .suspicion_multiplier = 2,
                                    .suspicion_max_multiplier = 3,
                                    .gossip_period = 50ms,
                                    .push_pull_period = 5s};

/// Enough for all to be found again, and for some requests after that.
constexpr Duration went_on = 15s;

/// Most users run three nodes.
constexpr std::size_t sizes[] = {1, 2, 2, 3, 3, 3, 3, 3, 3, 3, 3, 3, 4, 4, 5, 5, 5, 5, 6, 7};

}  // namespace

Setting::Setting(std::uint64_t seed, std::optional<std::size_t> founders, RingChanges wanted, bool always_backups,
                 bool data_model)
    : hosts(founders.value_or(sizes[Random(~seed * 41).below(std::size(sizes))])) {
  // The rarest failures need lost state where the two other nodes are the only majority.
  loses_state = hosts == 3 && Random(~seed * 79).chance(1, 3);
  data_model |= loses_state;
  Random random(~seed);
  if (random.chance(1, 6)) slowness = 4;
  if (random.chance(1, 2)) node.gossip = membership::Profile::local();
  if (random.chance(1, 4)) node.gossip = quick;
  supervised = random.chance(1, 2);
  ring_changes = random.chance(1, 3);
  if (wanted != RingChanges::by_seed) ring_changes = wanted == RingChanges::always;
  node.partitions = 16;
  node.repair.interval = 10s;
  node.repair.settle = 1s;
  if (ring_changes) draw_changes(random);
  changes_replica_count = ring_changes && Random(~seed * 83).chance(1, 3);
  if (random.chance(1, 3) && !data_model) node.speaks = wire::oldest_version;
  if (!ring_changes && random.chance(1, 4)) goes_on = went_on;
  if (Random(~seed * 5).chance(1, 3)) sending = storage::Sending::before_sync;
  cold = Random(~seed * 71).chance(1, 3);
  if (Random(~seed * 43).chance(1, 5)) node.read = {QuorumLevel::Kind::one};
  backups = always_backups || Random(~seed * 3).chance(1, 4);
  atomic = data_model || Random(~seed * 19).chance(1, 3);
  announces_restores = Random(~seed * 31).chance(1, 2);
  reclaims = Random(~seed * 53).chance(1, 3);
  if (Random(~seed * 61).chance(1, 3)) node.users_stale_after = 5s;
  expiry = data_model || (Random(~seed * 23).chance(1, 2) && node.speaks == wire::newest_version);
  collections = Random(~seed * 73).chance(1, node.speaks == wire::newest_version ? 2 : 4);
  // Throttled transfers are made for a few small keys.
  files = (always_backups || Random(~seed * 13).chance(1, 3)) && node.transfer.rate == node::Config{}.transfer.rate;
}

void Setting::draw_changes(Random& random) {
  // Few partitions and a key in each, so that whatever moves is read and written meanwhile.
  node.partitions = 2U << random.below(4);
  if (random.chance(1, 2)) {
    node.transfer.rate = 400U << random.below(6);  // a partition has some hundred bytes
    node.transfer.quiet_page_bytes = node.transfer.page_bytes = 64U << random.below(4);
    node.transfer.drop_rows = 1;
  }
  if (random.chance(1, 2)) {
    node.repair.interval = 25s;
    node.repair.settle = 5s;
    node.handoff_period = 15s;
  }
  if (random.chance(1, 2)) loyal_percent = static_cast<std::uint32_t>(random.below(101));
}

Workload Setting::draw_workload(Random& random) const {
  Workload load = Workload::draw(random);
  if (only_majorities_) load.weak_percent = load.sloppy_percent = 0;
  load.think_max *= slowness;
  load.loyal_percent = loyal_percent;
  load.settled_percent = std::max(load.settled_percent, loyal_percent);
  if (ring_changes) load.keys = std::max<std::size_t>(load.keys, *node.partitions);
  if (ring_changes) load.large_per_mille = 0;  // its transfers are made for keys of a hundred bytes
  if (shared_keys) {
    load.keys = shared_keys->keys;
    load.counters = shared_keys->counters;
    load.moves_on = shared_keys->moves_on;
    load.large_per_mille = 0;
    load.think_max = std::max<Duration>(3 * load.think_max, 300ms);
  }
  return load;
}

}  // namespace starling::sim
