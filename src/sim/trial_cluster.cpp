#include "sim/trial_cluster.hpp"

#include "base/ensure.hpp"
#include "sim/faults/orders.hpp"

namespace starling::sim {

namespace {

std::size_t machines_of(const TrialConfig& config) {
  if (config.machines) return config.seed % 3 == 0 ? 4 : 3;
  return Random(~config.seed * 37).chance(1, 4) ? 2 + config.seed % 3 : 0;
}

void upgrade_founder(World& world) {
  world.host(0).kill();
  for (HostIndex host = 0; host < world.hosts(); ++host) world.host(host).pin_newest_release();
  world.host(0).start();
  world.run_for(10s);
  world.ask(0, port::PolicyRequest{.change = {.kind = ring::PolicyChange::Kind::finish_upgrade}, .timeout = {}});
  world.run_for(2s);
}

}  // namespace

Setting setting_of(const TrialConfig& config) {
  const auto hosts = config.machines && !config.hosts ? 6 + Random(~config.seed * 101).below(4) : config.hosts;
  Setting setting(config.seed, hosts, config.maintenance ? RingChanges::always : config.ring_changes, config.backups,
                  config.data_model || config.maintenance || config.http || config.feed);
  if (config.maintenance) setting.keep_to_majorities();
  setting.node.replicas = config.replicas;
  setting.loses_state |= config.lost_state;
  setting.collections = config.collections.value_or(setting.collections);
  return setting;
}

WorldConfig world_config_of(const TrialConfig& config, const Setting& setting) {
  return {.seed = config.seed,
          .hosts = setting.hosts,
          .machines = machines_of(config),
          .engine = config.engine,
          .sending = setting.sending,
          .cold = setting.cold,
          .node = setting.node,
          .schedule = config.schedule};
}

std::vector<HostIndex> add_reserves(World& world, const TrialConfig& config, const Setting& setting) {
  if (!setting.ring_changes) return {};
  std::vector<Address> seeds;
  for (HostIndex host = 0; host < setting.hosts; ++host) seeds.push_back(world.host(host).peer());
  const HostIndex eager = world.add_host(seeds).index();
  if (!config.machines) return {eager, world.add_host().index()};
  const std::vector both{eager, world.add_host(seeds).index()};
  for (const HostIndex host : both) {
    node::Config& node = world.host(host).config();
    node.machine = reserve_machine;
    node.node_count = 2;
    if (config.seed % 5 >= 3) node.init = node::InitMode::never;  // it waits for an operator
  }
  return both;
}

bool regroups(const TrialConfig& config, const Setting& setting) {
  return config.machines && setting.ring_changes && setting.node.speaks == wire::newest_version &&
         Random(~config.seed * 103).chance(1, 2);
}

void found_cluster(World& world, const TrialConfig& config, const Setting& setting) {
  if (regroups(config, setting)) world.host(0).config().speaks = ring::Feature::slices.since.protocol - 1;
  world.start_all();
  ensure(world.found(), "a cluster is not founded in fair weather");
  if (regroups(config, setting)) upgrade_founder(world);
}

}  // namespace starling::sim
