#include "sim/trial.hpp"

#include <fmt/format.h>
#include <malloc.h>

#include <algorithm>
#include <deque>

#include "sim/check/query_rules.hpp"
#include "sim/check/story.hpp"
#include "sim/cluster_run.hpp"
#include "sim/erasure_check.hpp"
#include "sim/link_run.hpp"
#include "sim/pressure.hpp"
#include "sim/scaling.hpp"
#include "sim/trial_cluster.hpp"
#include "sim/young_size.hpp"

namespace starling::sim {

namespace {

bool draws_faults(const TrialConfig& config) { return !config.maintenance && !config.pressure && !config.scaling; }

class Trial {
 public:
  explicit Trial(const TrialConfig& config) : config_(config) {
    result_.seed = config.seed;
    config.sites ? found_sites() : found_alone();
  }

  TrialResult run() {
    if (draws_faults(config_)) result_.faults = draw();
    if (!is_sound()) return std::move(result_);
    break_things();
    recover();
    const bool has_recovered = is_sound();
    conclude();
    count();
    if (config_.erasure && has_recovered && is_sound()) demand_erasure();
    if (config_.aged && has_recovered && is_sound()) demand_young_size();
    return std::move(result_);
  }

  std::map<std::size_t, Fault> draw() {
    std::vector<Fault> drawn = links_ ? links_->draw_faults(length_of(config_)) : std::vector<Fault>();
    for (ClusterRun& cluster : clusters_)
      std::ranges::move(cluster.draw_faults(length_of(config_)), std::back_inserter(drawn));
    for (Fault& fault : drawn) name_site(fault);
    if (config_.faults) drawn = build_faults();  // after the draw, which the seed's later choices follow
    std::ranges::stable_sort(drawn, {}, &Fault::begins);
    std::map<std::size_t, Fault> chosen;
    for (std::size_t number = 0; number < drawn.size(); ++number) {
      Fault& fault = drawn[number];
      if (config_.only && !config_.only->contains(number)) continue;
      if (fault.begins < world().now() + lasting())
        chosen.emplace(number, std::move(fault));
      else if (config_.faults)
        refuse_scenario(fmt::format("fault {} begins after the faults' end at {} ms: move it, or omit it with --only",
                                    number, lasting() / 1ms));
    }
    if (config_.faults && config_.only && !config_.only->empty() && *config_.only->rbegin() >= drawn.size())
      refuse_scenario(fmt::format("there is no fault {}", *config_.only->rbegin()));
    return chosen;
  }

  std::vector<FaultSpec> fault_specs() {
    std::vector<FaultSpec> specs;
    for (const auto& [number, fault] : draw()) specs.push_back(spec_of(fault, world().now()));
    return specs;
  }

 private:
  std::optional<Fault> build_fault(const FaultSpec& spec) {
    if (is_site_fault(spec.kind)) return links_ ? links_->build_fault(spec) : std::nullopt;
    return spec.site < clusters_.size() ? clusters_[spec.site].build_fault(spec) : std::nullopt;
  }

  std::vector<Fault> build_faults() {
    std::vector<Fault> faults;
    for (const FaultSpec& spec : *config_.faults) {
      std::optional<Fault> fault = build_fault(spec);
      if (fault) name_site(*fault);
      const std::string description = fault ? spec_of(*fault, world().now()).description : "";
      if (fault && (spec.description.empty() || spec.description == description))
        faults.push_back(*std::move(fault));
      else
        refuse_scenario(fmt::format("the fault '{}' {}: correct its numbers", to_text(spec),
                                    fault ? "would be '" + description + "'" : "cannot happen in this cluster"));
    }
    return faults;
  }

  void refuse_scenario(std::string why) { result_.violations.push_back({"scenario", std::move(why)}); }

  void name_site(Fault& fault) const {
    if (links_) fault.what = fmt::format("site {}: {}", fault.site, fault.what);
  }

  /// Any world runs all of them.
  World& world() { return clusters_.front().world(); }
  Duration lasting() const { return config_.stop_after.value_or(length_of(config_)); }
  bool is_sound() const { return result_.violations.empty(); }

  void found_alone() {
    const Setting setting = setting_of(config_);
    clusters_.emplace_back(config_, setting, world_config_of(config_, setting), history_, result_).found();
  }

  void found_sites() {
    const SitesSetting sites(config_);
    for (SiteIndex site = 0; site < sites.sites; ++site) {
      const TrialConfig config = sites.config_of(site);
      const Setting setting = sites.setting_of(site);
      ClusterRun& cluster = clusters_.emplace_back(config, setting, worlds_.next_site(world_config_of(config, setting)),
                                                   history_, result_);
      worlds_.wan().attach(cluster.world());
      cluster.files().share_with(clusters_.front().files());
      cluster.found();
    }
    links_.emplace(sites, worlds_, result_.violations);
  }

  void break_things() {
    for (ClusterRun& cluster : clusters_) cluster.start(world().now() + lasting());
    if (links_) links_->start(world().now() + lasting());
    world().run_for(lasting());
  }

  /// Each step is taken only if those before it have succeeded.
  void recover() {
    const Instant healed_at = world().now();
    worlds_.mend_all();
    for (ClusterRun& cluster : clusters_) cluster.heal();
    for (ClusterRun& cluster : clusters_) cluster.reunite();
    // The recovery of a cluster writes every key, which would hide a difference between sites.
    if (links_ && is_sound() && links_->resume()) exchange();
    for (ClusterRun& cluster : clusters_)
      if (is_sound()) end_ = cluster.recover();
    if (links_ && is_sound()) exchange();
    result_.recovered_in = world().now() - healed_at;
    if (!is_sound()) return;
    for (ClusterRun& cluster : clusters_) {
      std::vector<World*> other_sites;
      for (ClusterRun& other : clusters_)
        if (&other != &cluster) other_sites.push_back(&other.world());
      cluster.verify(other_sites);
    }
    if (links_) links_->verify();
  }

  void exchange() {
    end_ = links_->exchange(history_.keys());
    std::ranges::copy(end_.violations, std::back_inserter(result_.violations));
  }

  void conclude() {
    Ending ending{.holdings = end_.holdings, .owings = end_.owings, .at = end_.at, .linkage = worlds_.linkage()};
    Queries queries;
    for (ClusterRun& cluster : clusters_) cluster.describe(ending, queries);
    for (SiteIndex site = 0; site < clusters_.size(); ++site) {
      Clocks& clocks = ending.site_clocks.emplace_back();
      for (SiteIndex other = 0; other < clusters_.size(); ++other)
        if (ending.linkage.leads({other, site})) clocks.add(clusters_[other].clocks());
    }
    Verdict verdict;
    check_with_queries(history_, queries, ending, verdict);
    result_.coverage.add(verdict.coverage);
    Findings findings{.of_history = verdict.take()};
    for (ClusterRun& cluster : clusters_) cluster.conclude(findings);
    for (ClusterRun& cluster : clusters_) cluster.excuse_split(findings, ending);

    // The causes before the consequences.
    std::vector<Violation>& all = result_.violations;
    all.insert(all.begin(), findings.of_history.begin(), findings.of_history.end());
    all.insert(all.begin(), findings.of_disks.begin(), findings.of_disks.end());
    std::ranges::move(findings.of_clients, std::back_inserter(all));
    if (!all.empty()) result_.story = story_of(history_, all.front().key, faults_in_order()) + rows_of(all.front().key);
    std::ranges::move(findings.of_atomic_keys, std::back_inserter(all));
    if (!all.empty() && result_.story.empty())
      result_.story = story_of(clusters_.front().atomic_history(), all.front().ops, faults_in_order());
    if (links_) check_homes(ending.clocks);
    if (!all.empty()) result_.story += links_ ? links_->text() : clusters_.front().operators_log();
  }

  void check_homes(const Clocks& clocks) {
    std::vector<Instant> votes_lost;
    for (const ClusterRun& cluster : clusters_) votes_lost.push_back(cluster.lost_votes().since());
    Verdict verdict;
    const std::string story = links_->check(clocks, votes_lost, faults_in_order(), verdict);
    if (is_sound()) result_.story = story;
    result_.coverage.add(verdict.coverage);
    std::ranges::move(verdict.take(), std::back_inserter(result_.violations));
  }

  void demand_erasure() {
    Random random(~config_.seed * 173);
    const ErasurePlan plan{.is_ordered = random.chance(3, 4), .faults = static_cast<int>(random.below(6))};
    if (auto violation = check_erasure(world(), plan, clusters_.front().has_lost_data(), result_.coverage))
      result_.violations.push_back(*std::move(violation));
  }

  void demand_young_size() {
    std::vector<World*> worlds;
    for (ClusterRun& cluster : clusters_) worlds.push_back(&cluster.world());
    const bool has_lost_data =
        !worlds_.linkage().rollbacks.empty() || std::ranges::any_of(clusters_, &ClusterRun::has_lost_data);
    if (auto violation = check_young_size(worlds, has_lost_data, result_.coverage))
      result_.violations.push_back(*std::move(violation));
  }

  std::string rows_of(std::size_t key) const {
    std::string rows;
    for (const Holding& held : end_.holdings)
      if (held.key == key) rows += fmt::format("  {} holds {}\n", host_label(held.site, held.host), text_of(held.object));
    return rows;
  }

  void count() {
    if (links_) links_->count(result_.paths);
    result_.events = world().agenda().done();
    result_.simulated = world().now().since_start;
    for (const Op& op : history_.ops) {
      result_.done += op.outcome == Outcome::done ? 1 : 0;
      result_.refused += op.outcome == Outcome::refused ? 1 : 0;
      result_.in_doubt += op.outcome == Outcome::in_doubt ? 1 : 0;
      result_.stood_in += op.stood_in ? 1 : 0;
    }
  }

  std::vector<Fault> faults_in_order() const {
    std::vector<Fault> faults;
    for (const auto& [number, fault] : result_.faults) faults.push_back(fault);
    return faults;
  }

  TrialConfig config_;
  History history_;
  TrialResult result_;
  LinkedWorlds worlds_{config_.seed};
  std::deque<ClusterRun> clusters_;
  std::optional<LinkRun> links_;
  Dump end_;
};

}  // namespace

Duration length_of(const TrialConfig& config) {
  return config.faults_for * (config.sites ? SitesSetting::slowness : setting_of(config).slowness);
}

TrialResult run_trial(const TrialConfig& config) {
#ifdef __GLIBC__
  // By itself glibc gets fresh pages from the kernel for each large value, which takes half the time of such a run.
  mallopt(M_MMAP_MAX, 0);
  mallopt(M_TRIM_THRESHOLD, 1 << 30);
#endif
  if (config.faults && !config.faults->empty() && !draws_faults(config))
    return {.seed = config.seed, .violations = {{"scenario", "pressure, scaling and maintenance take no faults"}}};
  TrialResult result = config.scaling    ? run_scaling(config)
                       : config.pressure ? run_under_pressure(config)
                                         : Trial(config).run();
  result.schedule = config.schedule;
  return result;
}

std::map<std::size_t, Fault> faults_of(const TrialConfig& config) {
  return draws_faults(config) ? Trial(config).draw() : std::map<std::size_t, Fault>();
}

std::vector<FaultSpec> fault_specs_of(const TrialConfig& config) {
  return draws_faults(config) ? Trial(config).fault_specs() : std::vector<FaultSpec>();
}

}  // namespace starling::sim
