#include "sim/trial.hpp"

#include <fmt/format.h>
#include <malloc.h>

#include <algorithm>

#include "sim/check/query_rules.hpp"
#include "sim/check/story.hpp"
#include "sim/faults/faults.hpp"
#include "sim/monitors/availability.hpp"
#include "sim/monitors/conditions.hpp"
#include "sim/monitors/deliveries.hpp"
#include "sim/monitors/ledger.hpp"
#include "sim/monitors/moves.hpp"
#include "sim/pressure.hpp"
#include "sim/recovery.hpp"
#include "sim/scaling.hpp"
#include "sim/trial_cluster.hpp"
#include "sim/workloads/archivist.hpp"
#include "sim/workloads/atomic_workload.hpp"
#include "sim/workloads/clients.hpp"
#include "sim/workloads/collection_clients.hpp"
#include "sim/workloads/expiry_clients.hpp"
#include "sim/workloads/fetch_clients.hpp"
#include "sim/workloads/file_clients.hpp"
#include "sim/workloads/lost_votes.hpp"
#include "sim/workloads/maintenance.hpp"
#include "sim/workloads/pipeline_clients.hpp"
#include "sim/workloads/user_admins.hpp"
#include "sim/world/connection.hpp"
#include "sim/world/keys.hpp"
#include "sim/world/rings.hpp"

namespace starling::sim {

namespace {

constexpr Duration supervision_period = 1s;
constexpr Duration watch_every = 50ms;

void drop_since(Instant since, std::vector<Violation>& violations, const std::function<Instant(OpId)>& end_of) {
  std::erase_if(violations, [&](const Violation& one) {
    return std::ranges::any_of(one.ops, [&](OpId id) { return end_of(id) >= since; });
  });
}

class Trial {
 public:
  explicit Trial(const TrialConfig& config)
      : config_(config),
        setting_(setting_of(config)),
        world_(world_config_of(config, setting_)),
        spare_(world_.add_host().index()),
        forgetful_(world_.random().below(setting_.hosts)),
        reserves_(add_reserves(world_, config, setting_)),
        leaves_one_dead_(!config.maintenance && setting_.hosts >= can_miss_one && world_.random().chance(1, 4)),
        workload_(setting_.draw_workload(world_.random())),
        clients_(world_, workload_, history_) {}

  TrialResult run() {
    begin();
    break_things();
    recover();
    conclude();
    return std::move(result_);
  }

  std::map<std::size_t, Fault> faults() {
    begin();
    return draw();
  }

 private:
  /// The machine that may be lost is one of them, and a second one if all replicas find a place without both.
  std::vector<HostIndex> leavers() const {
    if (setting_.hosts < config_.replicas + 2) return {forgetful_};
    return {forgetful_, (forgetful_ + 1) % setting_.hosts};
  }

  void begin() {
    for (HostIndex host = 0; host < world_.hosts(); ++host) {
      Disk& disk = world_.host(host).disk();
      disk.on_committed = [this, host](const auto& command, const auto& answer) {
        ledger_.on_committed(command, answer);
        if (!ledger_.violations().empty() && ledger_.violations().back().rule == "one ring")
          lost_votes_.on_second_ring(host);
        moves_.on_committed(host, command, answer, world_.now());
        deliveries_.on_committed(host, command, answer, world_.now());
      };
      disk.on_opened = [this](Disk& opened) { ledger_.on_opened(opened); };
      world_.host(host).on_started = [this, host](const auto& boot) {
        moves_.on_started(host, boot, world_.now());
      };
      world_.host(host).on_ring_adopted = [this, host] { moves_.on_adopted(host, world_.now()); };
      if (config_.keeps_log) world_.host(host).on_notice = [this, host](const auto& notice) { log(host, notice); };
    }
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
    if (setting_.atomic && setting_.collections && config_.seed % 2 == 1) atomics_.use_items();
    poll();
  }

  void log(HostIndex host, const port::Notice& notice) {
    if (notice.severity == port::Severity::count) return;
    result_.log +=
        fmt::format("{:12.4f} s  n{} {}: {}\n", std::chrono::duration<double>(world_.now().since_start).count(), host,
                    port::name_of(notice.kind), notice.detail);
  }

  std::map<std::size_t, Fault> draw() {
    Random random = world_.random().fork();
    const Terrain terrain{.hosts = setting_.hosts,
                          .spare = spare_,
                          .forgetful = forgetful_,
                          .reserves = reserves_,
                          .leavers = leavers(),
                          .loses_state = setting_.loses_state,
                          .changes_replica_count = setting_.changes_replica_count,
                          .machines = config_.machines ? world_.config().machines : 0};
    std::vector<Fault> drawn = draw_faults(random, terrain, world_.now(), length_of(config_));
    std::map<std::size_t, Fault> chosen;
    for (std::size_t number = 0; number < drawn.size(); ++number)
      if ((!config_.only || config_.only->contains(number)) && drawn[number].begins < world_.now() + lasting())
        chosen.emplace(number, std::move(drawn[number]));
    return chosen;
  }

  Duration lasting() const { return config_.stop_after.value_or(length_of(config_)); }

  void break_things() {
    if (config_.maintenance)
      maintenance_.emplace(world_, conditions_, reserves_, plain_).start(world_.now() + lasting(), config_.machines);
    else
      result_.faults = draw();
    for (const auto& [number, fault] : result_.faults) schedule(fault);
    clients_.start(world_.now() + lasting() + setting_.goes_on);
    if (setting_.backups) archivist_.start(world_.now() + lasting() + setting_.goes_on);
    if (setting_.files) files_.start(world_.now() + lasting());
    if (setting_.atomic) atomics_.start(world_.now() + lasting() + setting_.goes_on);
    if (setting_.atomic && config_.seed % 2 == 0) pipelines_.start(world_.now() + lasting());
    if (setting_.expiry) expiring_.start(world_.now() + lasting(), config_.maintenance);
    if (setting_.collections) collections_.start(world_.now() + lasting(), config_.maintenance);
    if (config_.http) fetches_.start(world_.now() + lasting());
    admins_.start(world_.now() + lasting());
    watch();
    if (setting_.supervised) supervise();
    if (setting_.reclaims)
      keep_asking("repair.now", port::RepairNowRequest{.reclaim = true}, Random(~config_.seed * 59));
    if (regroups(config_, setting_) && !config_.maintenance)
      keep_asking("cluster.regroup", port::ChangeRequest{.kind = port::ChangeRequest::Kind::regroup, .timeout = 2s},
                  Random(~config_.seed * 107));
    files_.sweeps_urgently = setting_.reclaims && setting_.node.read.kind != QuorumLevel::Kind::one;
    world_.run_for(lasting());
    recovering_ = true;
  }

  /// For what goes wrong by itself, between two faults.
  void watch() {
    world_.agenda().after(watch_every, [this] {
      poll();
      watch();
    });
  }
  void poll() {
    conditions_.poll();
    availability_.poll(world_);
    if (maintenance_) maintenance_->poll();
  }

  /// Sends the request to some node every few seconds, until the faults end.
  void keep_asking(const char* method, const auto& request, Random random) {
    const HostIndex host = random.below(setting_.hosts);
    const Duration pause = 1ms * static_cast<int>(random.below(3000));
    world_.agenda().after(pause, [=, this] {
      if (recovering_) return;
      administer(world_.host(host), method, request);
      keep_asking(method, request, random);
    });
  }

  void supervise() {
    world_.agenda().after(supervision_period, [this] {
      if (recovering_) return;
      for (HostIndex host = 0; host < world_.hosts(); ++host)
        if (const auto& halted = world_.host(host).halted(); host != spare_ && halted && halted->failed)
          world_.host(host).start();
      supervise();
    });
  }

  void schedule(const Fault& fault) {
    const auto at = [this, &fault](Instant instant, const std::function<void(World&)>& act) {
      world_.agenda().at(instant, [this, &fault, act] {
        if (recovering_) return;
        poll();
        if (fault.kind == FaultKind::clone || (fault.kind == FaultKind::restore && !setting_.announces_restores))
          lost_votes_.on_copy(fault, result_.faults, atomics_);
        act(world_);
        conditions_.on_fault(fault.kind);
        poll();
      });
    };
    at(fault.begins, fault.begin);
    at(fault.ends, fault.end);
    ++result_.faults_by_kind[fault.kind];
  }

  /// Everything is put right, but for a node that is gone for good: its directory was wiped, or it was not to be saved.
  void recover() {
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
    go_on();
    files_.drain();
    atomics_.drain();
    Recovery recovery(world_, clients_, history_,
                      {.keys = workload_.keys,
                       .within = config_.recovery,
                       .convergence = config_.convergence,
                       .ring_changes = setting_.ring_changes});
    end_ = recovery.run();
    if (const auto ring = ring_of(world_)) result_.epoch = ring->epoch();
    result_.recovered_in = world_.now() - healed_at;
    result_.violations = recovery.violations();
    std::ranges::copy(end_.violations, std::back_inserter(result_.violations));
    if (!result_.violations.empty()) return;
    if (maintenance_) maintenance_->verify();
    files_.verify();
    expiring_.verify(config_.recovery, plain_);
    admins_.verify(config_.recovery);
    collections_.verify(config_.recovery, plain_);
    atomics_.verify(config_.recovery);
    if (config_.http) fetches_.verify(conditions_.clocks());
  }

  /// Clients do, and those that had stopped are started again, as a service manager would.
  void go_on() {
    for (const Instant end = world_.now() + setting_.goes_on; world_.now() < end; world_.run_for(supervision_period))
      world_.start_all();
  }

  void conclude() {
    ledger_.annotate(history_);
    deliveries_.annotate(history_);
    // Quorums that meet among three replicas also do among four or five.
    const bool lists_grow = setting_.ring_changes && setting_.hosts < config_.replicas;
    const std::size_t replicas = setting_.changes_replica_count || lists_grow ? 3 : config_.replicas;
    Verdict of_history;
    const Ending ending{.replicas = setting_.ring_changes ? replicas : std::min(replicas, setting_.hosts),
                        .losses = world_.losses(),
                        .moves = moves_.moves(history_.keys(), world_.losses()),
                        .holdings = std::move(end_.holdings),
                        .owings = std::move(end_.owings),
                        .at = end_.at,
                        .clocks = conditions_.clocks(),
                        .calm = conditions_.calm()};
    check_with_queries(history_, collections_.queries(), ending, of_history);
    atomics_.check({conditions_.clocks(), lost_votes_.atomic_keys()});
    std::vector<Violation> of_disks = ledger_.violations(), plain = of_history.take(), atomic = atomic_.take();
    std::vector<Violation> of_clients = plain_.take();
    std::vector<Violation>& all = result_.violations;
    if (const auto split = lost_votes_.excused_split()) {  // the cluster then waits for its operator
      result_.coverage.excuse("one ring", Exemption::unnoticed_rollback);
      all.clear();  // of the recovery
      std::erase_if(of_disks, [](const Violation& one) { return one.rule == "one ring"; });
      if (admins_.first_miss().value_or(end_.at) >= *split)  // users are part of the ring
        std::erase_if(of_clients, [](const Violation& one) { return one.rule == "users kept"; });
      drop_since(*split, plain, [this](OpId id) { return history_.ops[id].ended; });
      drop_since(*split, of_clients, [this](OpId id) { return history_.ops[id].ended; });
      drop_since(*split, atomic, [this](OpId id) { return atomics_.history()[id].ended(); });
    }
    // The causes before the consequences.
    all.insert(all.begin(), plain.begin(), plain.end());
    all.insert(all.begin(), of_disks.begin(), of_disks.end());
    std::ranges::move(of_clients, std::back_inserter(all));
    if (!all.empty()) result_.story = story_of(history_, all.front().key, faults_in_order());
    std::ranges::move(atomic, std::back_inserter(all));
    if (!all.empty() && result_.story.empty())
      result_.story = story_of(atomics_.history(), all.front().ops, faults_in_order());
    if (!all.empty() && maintenance_) result_.story += maintenance_->log();
    for (const Coverage& part : {ledger_.coverage(), of_history.coverage, plain_.coverage, atomic_.coverage})
      result_.coverage.add(part);
    result_.hosts = setting_.hosts;
    result_.seed = config_.seed;
    result_.trace = world_.trace().hash();
    result_.events = world_.agenda().done();
    result_.simulated = world_.now().since_start;
    result_.actors = ledger_.actors();
    result_.restored = archivist_.restored();
    result_.restored_large = archivist_.restored_large();
    for (HostIndex host = 0; host < world_.hosts(); ++host)
      result_.resyncs += world_.host(host).noticed(port::NoticeKind::resynced);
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
  Setting setting_;
  World world_;
  HostIndex spare_;
  HostIndex forgetful_;
  std::vector<HostIndex> reserves_;  ///< machines that may join
  bool leaves_one_dead_;
  Workload workload_;
  History history_;
  Ledger ledger_{world_.losses()};
  MoveWatch moves_;
  Deliveries deliveries_;
  Conditions conditions_{world_, moves_};
  Verdict plain_;   ///< its violations are told with the history of plain keys
  Verdict atomic_;  ///< and these with that of atomic keys
  Availability availability_{conditions_, plain_};
  Clients clients_;
  FileClients files_{world_, config_.seed, plain_};
  Archivist archivist_{world_, files_, history_, config_.seed};
  ExpiryClients expiring_{world_, clients_, config_.seed};
  CollectionClients collections_{world_, clients_, history_, config_.seed};
  FetchClients fetches_{world_, config_.seed, plain_};
  UserAdmins admins_{world_, config_.seed, plain_};
  AtomicWorkload atomics_{world_, config_.seed, atomic_};
  gateway::redis::Settings redis_{.pipeline_per_key = config_.seed % 8 == 0};
  PipelineClients pipelines_{world_, config_.seed, atomic_, redis_, redis_};
  Availability atomic_availability_{conditions_, atomic_};
  std::optional<Maintenance> maintenance_;
  LostVotes lost_votes_{world_, conditions_, moves_, forgetful_};
  Dump end_;
  TrialResult result_;
  bool recovering_{};
};

}  // namespace

Duration length_of(const TrialConfig& config) { return config.faults_for * setting_of(config).slowness; }

TrialResult run_trial(const TrialConfig& config) {
#ifdef __GLIBC__
  // By itself glibc gets fresh pages from the kernel for each large value, which takes half the time of such a run.
  mallopt(M_MMAP_MAX, 0);
  mallopt(M_TRIM_THRESHOLD, 1 << 30);
#endif
  if (config.scaling) return run_scaling(config);
  return config.pressure ? run_under_pressure(config) : Trial(config).run();
}

std::map<std::size_t, Fault> faults_of(const TrialConfig& config) { return Trial(config).faults(); }

}  // namespace starling::sim
