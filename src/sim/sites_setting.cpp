#include "sim/sites_setting.hpp"

#include <fmt/format.h>

#include <array>

#include "sim/trial_cluster.hpp"

namespace starling::sim {

namespace {

std::vector<Route> draw_links(Random& random, std::size_t sites) {
  if (sites == 2 && random.chance(1, 5)) return {{0, 1}};
  if (sites == 2) return {{0, 1}, {1, 0}};
  switch (random.below(8)) {
    case 0: return {{0, 1}, {1, 0}, {0, 2}};          // a pair with a standby
    case 1: return {{0, 1}, {1, 0}, {1, 2}, {2, 1}};  // a chain
    case 2: return {{0, 1}, {1, 2}, {2, 0}};          // a cycle
    default: return {{0, 1}, {0, 2}, {1, 0}, {1, 2}, {2, 0}, {2, 1}};
  }
}

}  // namespace

SitesSetting::SitesSetting(const TrialConfig& config) : trial(config) {
  Random random(~config.seed * 137);
  sites = random.chance(1, 3) ? 3 : 2;
  links = draw_links(random, sites);
  round_trip = 10ms * (1 << random.below(6));
  links_late = random.chance(1, 5);
  if (!links_late && random.chance(1, 5)) rolls_back = random.below(sites);
}

TrialConfig SitesSetting::config_of(SiteIndex site) const {
  constexpr std::array<std::size_t, 10> site_sizes{1, 1, 2, 3, 3, 3, 3, 3, 3, 4};
  TrialConfig config = trial;
  config.seed += site << 48;
  Random random(~config.seed * 139);
  config.hosts = trial.hosts.value_or(site_sizes.at(random.below(site_sizes.size())));
  if (site == 2 && !trial.hosts && random.chance(1, 2)) config.hosts = 1;  // for the sake of time
  if (rolls_back == site || (trial.ring_changes == RingChanges::by_seed && random.chance(1, 2)))
    config.ring_changes = RingChanges::never;
  config.feed |= random.chance(1, 4);
  config.data_model = true;
  return config;
}

Setting SitesSetting::setting_of(SiteIndex site) const {
  Setting setting = sim::setting_of(config_of(site));
  Random shared(~trial.seed * 149);
  setting.slowness = slowness;
  setting.goes_on = {};
  setting.shared_keys = Workload::draw(shared);
  setting.node.partitions = 2U << shared.below(sites == 2 ? 3 : 2);
  setting.node.transfer.rate = node::Config{}.transfer.rate;
  if (shared.chance(1, 3)) setting.node.link_suspend_after = 10s;
  setting.reclaims &= shared.chance(1, 2);
  setting.files = shared.chance(1, 3);
  setting.collections = trial.collections.value_or(shared.chance(1, 3));
  setting.expiry = shared.chance(2, 3) || trial.data_model;
  setting.atomic = (shared.chance(1, 5) || trial.data_model) && site == 0;
  setting.backups &= site == 1;
  if (rolls_back == site) {
    setting.rolls_back = true;
    setting.loses_state = setting.announces_restores = setting.backups = setting.atomic = false;
  }
  return setting;
}

std::string SitesSetting::text() const {
  std::string line = "nodes:";
  for (SiteIndex site = 0; site < sites; ++site) line += fmt::format(" {}", config_of(site).hosts.value_or(0));
  line += links_late ? "; late links:" : "; links:";
  for (const Route link : links) line += fmt::format(" {}>{}", link.from, link.to);
  return line + fmt::format("; round trip: {} ms", round_trip / 1ms);
}

}  // namespace starling::sim
