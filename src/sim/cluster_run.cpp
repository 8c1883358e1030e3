#include "sim/cluster_run.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "sim/faults/age.hpp"
#include "sim/trial_cluster.hpp"
#include "sim/world/connection.hpp"
#include "sim/world/rings.hpp"

namespace starling::sim {

namespace {

constexpr Duration supervision_period = 1s;
constexpr Duration watch_every = 50ms;

}  // namespace

ClusterRun::ClusterRun(const TrialConfig& config, Setting setting, WorldConfig world, History& history,
                       TrialResult& result)
    : config_(config),
      setting_(std::move(setting)),
      history_(history),
      result_(result),
      world_(std::move(world)),
      spare_(world_.add_host().index()),
      forgetful_(world_.random().below(setting_.hosts)),
      reserves_(add_reserves(world_, config, setting_)),
      leaves_one_dead_(!config.maintenance && setting_.hosts >= can_miss_one && world_.random().chance(1, 4) &&
                       !setting_.rolls_back),
      workload_(setting_.draw_workload(world_.random())),
      recovery_(world_, clients_, history_,
                {.keys = workload_.keys,
                 .within = config.recovery,
                 .convergence = config.convergence,
                 .ring_changes = setting_.ring_changes}) {}

void ClusterRun::watch_host(HostIndex host) {
  Disk& disk = world_.host(host).disk();
  disk.on_committed = [this, host](const auto& command, const auto& answer) {
    ledger_.on_committed(command, answer);
    if (!ledger_.violations().empty() && ledger_.violations().back().rule == "one ring")
      lost_votes_.on_second_ring(host);
    moves_.on_committed(host, command, answer, world_.now());
    deliveries_.on_committed(host, command, answer, world_.now());
    if (config_.sites && answer) count_link_paths(command, *answer, result_.paths);
    journal_.on_committed(host, moves_.ring_of(host));
  };
  disk.on_opened = [this](Disk& opened) { ledger_.on_opened(opened); };
  world_.host(host).on_started = [this, host](const auto& boot) { moves_.on_started(host, boot, world_.now()); };
  world_.host(host).on_ring_adopted = [this, host] { moves_.on_adopted(host, world_.now()); };
  if (config_.keeps_log) world_.host(host).on_notice = std::bind_front(&Journal::on_notice, &journal_, host);
}

void ClusterRun::found() {
  for (HostIndex host = 0; host < world_.hosts(); ++host) {
    watch_host(host);
    if (config_.sites) world_.host(host).pin_newest_release();
    if ((config_.seed + host) % 3 == 0) world_.host(host).disk().shrink_change_cache();
  }
  world_.on_rolled_back = [this] {
    ledger_.forget_rings();
    conditions_.on_rolled_back();
  };
  conditions_.watch();
  clients_.on_attempt_over = [this](OpId id) {
    poll();
    availability_.judge(history_.ops[id], id);
  };
  atomics_.on_attempt_over = [this](OpId id) {
    poll();
    const AtomicOp& op = atomics_.history()[id];
    atomic_availability_.judge(op, id, atomics_.token_of(op.key));
  };
  collections_.find_disturbance = [this](const Op& op) { return availability_.find_disturbance(op); };
  files_.was_prompt = [this](Instant since) { return conditions_.prompt(since); };
  if (setting_.announces_restores) world_.host(forgetful_).disk().announce_restores();
  world_.retire(spare_);
  for (const HostIndex reserve : reserves_) world_.retire(reserve);
  found_cluster(world_, config_, setting_);
  if (config_.aged) {
    poll();  // or the monitors would miss the restarts
    make_old(world_, Random(~config_.seed * 163));
  }
  if (setting_.atomic && setting_.collections && config_.seed % 2 == 1) atomics_.use_items();
  poll();
}

Terrain ClusterRun::terrain() const {
  // The machine that may be lost can leave, and a second one if all replicas find a place without both.
  std::vector<HostIndex> leavers{forgetful_};
  if (setting_.hosts >= config_.replicas + 2) leavers.push_back((forgetful_ + 1) % setting_.hosts);
  return {.hosts = setting_.hosts,
          .spare = spare_,
          .forgetful = forgetful_,
          .reserves = reserves_,
          .leavers = leavers,
          .loses_state = setting_.loses_state,
          .changes_replica_count = setting_.changes_replica_count,
          .machines = config_.machines ? world_.config().machines : 0,
          .keeps_state = setting_.rolls_back};
}

std::vector<Fault> ClusterRun::draw_faults(Duration length) {
  Random random = world_.random().fork();
  std::vector<Fault> faults = sim::draw_faults(random, terrain(), world_.now(), length);
  for (Fault& fault : faults) fault.site = world_.config().site;
  return faults;
}

std::optional<Fault> ClusterRun::build_fault(const FaultSpec& spec) const {
  std::optional<Fault> fault = sim::build_fault(spec, terrain(), world_.now());
  if (fault) fault->site = world_.config().site;
  return fault;
}

void ClusterRun::start(Instant until) {
  if (config_.machines && config_.seed % 2 == 1) world_.seed_with_aliases();
  if (config_.maintenance) maintenance_.emplace(world_, conditions_, reserves_, plain_).start(until, config_.machines);
  for (const auto& [number, fault] : result_.faults)
    if (fault.site == world_.config().site) schedule(faults_[number] = fault);
  clients_.start(until + setting_.goes_on);
  if (setting_.backups) archivist_.start(until + setting_.goes_on);
  if (setting_.files) files_.start(until);
  if (setting_.atomic) atomics_.start(until + setting_.goes_on);
  if (setting_.atomic && config_.seed % 2 == 0) pipelines_.start(until);
  if (setting_.expiry) expiring_.start(until, config_.maintenance);
  if (setting_.collections) collections_.start(until, config_.maintenance);
  if (config_.http) fetches_.start(until);
  if (config_.feed) feed_.start(until);
  if (!setting_.rolls_back) admins_.start(until);
  keep_polling();
  if (setting_.supervised) supervise();
  if (setting_.reclaims) keep_asking("repair.now", port::RepairNowRequest{.reclaim = true}, Random(~config_.seed * 59));
  if (config_.erasure)
    keep_asking("cluster.erase", port::RepairNowRequest{.erase = true}, Random(~config_.seed * 179), 30s);
  if (regroups(config_, setting_) && !config_.maintenance)
    keep_asking("cluster.regroup", port::ChangeRequest{.kind = port::ChangeRequest::Kind::regroup, .timeout = 2s},
                Random(~config_.seed * 107));
  files_.sweeps_urgently = setting_.reclaims && setting_.node.read.kind != QuorumLevel::Kind::one;
}

void ClusterRun::keep_polling() {
  world_.agenda().after(watch_every, [this] {
    poll();
    keep_polling();
  });
}

void ClusterRun::poll() {
  conditions_.poll();
  availability_.poll(world_);
  if (maintenance_) maintenance_->poll();
}

void ClusterRun::keep_asking(const char* method, const port::ClientRequest& request, Random random,
                             Duration pause_max) {
  const HostIndex host = random.below(setting_.hosts);
  const Duration pause = 1ms * static_cast<int>(random.below(pause_max / 1ms));
  world_.agenda().after(pause, [=, this] {
    if (recovering_) return;
    administer(world_.host(host), method, request);
    keep_asking(method, request, random, pause_max);
  });
}

void ClusterRun::supervise() {
  world_.agenda().after(supervision_period, [this] {
    if (recovering_) return;
    for (HostIndex host = 0; host < world_.hosts(); ++host)
      if (const auto& halted = world_.host(host).halted(); host != spare_ && halted && halted->failed)
        world_.host(host).start();
    supervise();
  });
}

void ClusterRun::schedule(const Fault& fault) {
  const auto at = [this, &fault](Instant instant, const std::function<void(World&)>& act) {
    world_.agenda().at(instant, [this, &fault, act] {
      if (recovering_) return;
      poll();
      if (fault.kind == FaultKind::clone || (fault.kind == FaultKind::restore && !setting_.announces_restores))
        lost_votes_.on_copy(fault, faults_, atomics_);
      act(world_);
      conditions_.on_fault(fault.kind);
      poll();
    });
  };
  at(fault.begins, fault.begin);
  at(fault.ends, fault.end);
  ++result_.faults_by_kind[fault.kind];
}

void ClusterRun::heal() {
  recovering_ = true;
  const Instant healed_at = world_.now();
  world_.retire(spare_);
  world_.host(forgetful_).disk().ail(Ailment::none);
  world_.scrub(forgetful_);
  const bool wiped = std::ranges::any_of(world_.losses(), &Loss::silent);
  if (wiped || leaves_one_dead_) {
    world_.retire(forgetful_);
    world_.note({.host = forgetful_, .until = healed_at, .shows = healed_at, .silent = true});
  }
  for (const HostIndex reserve : reserves_)
    if (reserve != forgetful_ && world_.host(reserve).has_run() && !maintenance_) world_.put_to_use(reserve);
  conditions_.poll();
  end_faults(world_);
  conditions_.poll();
}

void ClusterRun::reunite() {
  // Clients go on, and nodes that stop are started again, as a service manager would.
  for (const Instant end = world_.now() + setting_.goes_on; world_.now() < end; world_.run_for(supervision_period))
    world_.start_all();
  files_.drain();
  atomics_.drain();
  // The link commands need a majority of the members, and only a node that serves can tell that it is lost.
  const auto serves = [this](HostIndex host) { return world_.host(host).ready(); };
  const auto any_serves = [&] { return std::ranges::any_of(std::views::iota(HostIndex{0}, world_.hosts()), serves); };
  if (config_.sites && !setting_.ring_changes) world_.run_until(any_serves, config_.recovery);
  if (!recovery_.reunite()) return report(recovery_.violations(), result_.violations);
  if (lost_votes_.has_split()) world_.run_until([this] { return recovery_.resolve_two_rings(); }, config_.recovery);
}

Dump ClusterRun::recover() {
  Dump end = recovery_.run([this] {
    if (config_.feed) feed_.verify(config_.recovery, conditions_.clocks());
  });
  if (const auto ring = ring_of(world_)) result_.epoch = ring->epoch();
  report(recovery_.violations(), result_.violations);
  report(std::exchange(end.violations, {}), result_.violations);
  return end;
}

void ClusterRun::verify(const std::vector<World*>& other_sites) {
  if (maintenance_) maintenance_->verify();
  files_.verify();
  expiring_.verify(config_.recovery, other_sites, plain_);
  admins_.verify(config_.recovery);
  collections_.verify(config_.recovery, other_sites, plain_);
  atomics_.verify(config_.recovery);
  if (config_.http) fetches_.verify(conditions_.clocks());
  if (config_.feed) feed_.verify(config_.recovery, conditions_.clocks());
}

void ClusterRun::describe(Ending& ending, Queries& queries) {
  ledger_.annotate(history_);
  deliveries_.annotate(history_, world_.config().site);
  // Quorums that meet among three replicas also do among four or five.
  const bool lists_grow = setting_.ring_changes && setting_.hosts < config_.replicas;
  const std::size_t replicas = setting_.changes_replica_count || lists_grow ? 3 : config_.replicas;
  ending.sites.emplace_back(setting_.ring_changes ? replicas : std::min(replicas, setting_.hosts), world_.losses(),
                            moves_.moves(history_.keys(), world_.losses()), conditions_.calm());
  ending.clocks.add(conditions_.clocks());
  std::ranges::copy(collections_.queries(), std::back_inserter(queries));
}

void ClusterRun::conclude(Findings& findings) {
  atomics_.check({conditions_.clocks(), lost_votes_.atomic_keys()});
  report(ledger_.violations(), findings.of_disks);
  std::vector<Violation> of_plain = plain_.take();
  // A majority that has forgotten a removal confirms the old list of users, also if it makes no ring of its own.
  if (admins_.removed().were_all_unaware() && admins_.removed().first_intrusion() >= lost_votes_.since()) {
    std::erase_if(of_plain, [](const Violation& one) { return one.rule == "revocation"; });
    plain_.coverage.excuse("revocation", Exemption::unnoticed_rollback);
  }
  report(std::move(of_plain), findings.of_clients);
  report(atomic_.take(), findings.of_atomic_keys);
  for (const Coverage& part : {ledger_.coverage(), plain_.coverage, atomic_.coverage}) result_.coverage.add(part);
  result_.hosts += setting_.hosts;
  result_.trace ^= world_.trace().hash();
  result_.actors += ledger_.actors();
  result_.restored += archivist_.restored();
  result_.restored_large += archivist_.restored_large();
  for (HostIndex host = 0; host < world_.hosts(); ++host) {
    result_.resyncs += world_.host(host).noticed(port::NoticeKind::resynced);
    if (config_.sites) count_link_paths(world_.host(host), result_.paths);
  }
}

void ClusterRun::excuse_split(Findings& findings, const Ending& ending) {
  const auto split = lost_votes_.excused_split();
  if (!split) return;
  // The cluster then waits for its operator, so it does not recover.
  result_.coverage.excuse("one ring", Exemption::unnoticed_rollback);
  const SiteIndex site = world_.config().site;
  const auto drop = [site](std::vector<Violation>& violations, const auto& is_excused) {
    std::erase_if(violations, [&](const Violation& one) { return one.site.value_or(site) == site && is_excused(one); });
  };
  const auto is_later = [&](const Violation& one) {
    return std::ranges::any_of(one.ops, [&](OpId id) {
      const Op& op = history_.ops[id];
      return op.ended >= *split && ending.linkage.leads({site, op.site});
    });
  };
  // Users are part of the ring. The majority that has lost a removal serves the user even before it makes its own ring.
  const auto is_later_about_users = [&](const Violation& one) {
    return one.rule == "one policy" ||
           (one.rule == "users kept" && admins_.first_miss().value_or(ending.at) >= *split) ||
           (one.rule == "revocation" && admins_.removed().first_intrusion() >= lost_votes_.since());
  };
  drop(result_.violations, [](const Violation&) { return true; });
  drop(findings.of_disks, [](const Violation& one) { return one.rule == "one ring"; });
  drop(findings.of_history, is_later);
  drop(findings.of_clients, is_later);
  drop(findings.of_clients, is_later_about_users);
  drop(findings.of_atomic_keys, [&](const Violation& one) {
    return std::ranges::any_of(one.ops, [&](OpId id) { return atomics_.history()[id].ended() >= *split; });
  });
}

void ClusterRun::report(std::vector<Violation> found, std::vector<Violation>& to) const {
  for (Violation& one : found) {
    one.site = world_.config().site;
    if (config_.sites) one.what = fmt::format("site {}: {}", world_.config().site, one.what);
    to.push_back(std::move(one));
  }
}

}  // namespace starling::sim
