#include "sim/trial.hpp"

#include <fmt/format.h>
#include <malloc.h>

#include <algorithm>

#include "base/ensure.hpp"
#include "sim/archivist.hpp"
#include "sim/atomic_workload.hpp"
#include "sim/availability.hpp"
#include "sim/check/story.hpp"
#include "sim/clients.hpp"
#include "sim/conditions.hpp"
#include "sim/expiry_clients.hpp"
#include "sim/faults.hpp"
#include "sim/file_clients.hpp"
#include "sim/ledger.hpp"
#include "sim/moves.hpp"
#include "sim/recovery.hpp"
#include "sim/rings.hpp"
#include "sim/user_admins.hpp"

namespace starling::sim {

namespace {

constexpr Duration supervision_period = 1s;
constexpr Duration watch_every = 50ms;
constexpr std::size_t replicas = 3;
constexpr std::size_t leavers_max = 2;

Setting setting_of(const TrialConfig& config) {
  return {config.seed, config.hosts, config.ring_changes, config.backups, config.data_model};
}

class Trial {
 public:
  explicit Trial(const TrialConfig& config)
      : config_(config),
        setting_(setting_of(config)),
        world_({.seed = config.seed,
                .hosts = setting_.hosts,
                .machines = Random(~config.seed * 37).chance(1, 4) ? 2 + config.seed % 3 : 0,
                .engine = config.engine,
                .sending = setting_.sending,
                .node = setting_.node}),
        spare_(world_.add_host().index()),
        forgetful_(world_.random().below(setting_.hosts)),
        reserves_(add_reserves()),
        leaves_one_dead_(setting_.hosts >= can_miss_one && world_.random().chance(1, 4)),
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
  /// One that asks to join as soon as it is put to use, and one that waits to be invited.
  std::vector<HostIndex> add_reserves() {
    if (!setting_.ring_changes) return {};
    std::vector<Address> seeds;
    for (HostIndex host = 0; host < setting_.hosts; ++host) seeds.push_back(world_.host(host).peer());
    const HostIndex eager = world_.add_host(std::move(seeds)).index();
    return {eager, world_.add_host().index()};
  }

  /// The machine that may be lost is one of them, so that all replicas find a place without them.
  std::vector<HostIndex> leavers() const {
    std::vector<HostIndex> leavers;
    for (std::size_t more = 0; replicas + more < setting_.hosts && more < leavers_max; ++more)
      leavers.push_back((forgetful_ + more) % setting_.hosts);
    return leavers;
  }

  void begin() {
    for (HostIndex host = 0; host < world_.hosts(); ++host) {
      Disk& disk = world_.host(host).disk();
      disk.on_committed = [this, host](const auto& command, const auto& answer) {
        ledger_.on_committed(command, answer);
        moves_.on_committed(host, command, answer, world_.now());
      };
      disk.on_opened = [this](Disk& opened) { ledger_.on_opened(opened); };
      world_.host(host).on_started = [this, host](const auto& boot) {
        moves_.on_started(host, boot, world_.now());
      };
      world_.host(host).on_ring_adopted = [this, host] { moves_.on_adopted(host, world_.now()); };
    }
    conditions_.watch();
    clients_.on_attempt_over = [this](OpId id, const Attempt& attempt) {
      poll();
      availability_.judge(history_.ops[id], id, attempt);
    };
    atomics_.on_attempt_over = [this](OpId id) {
      poll();
      atomic_availability_.judge(atomics_.history()[id], id);
    };
    if (setting_.announces_restores) world_.host(forgetful_).disk().announce_restores();
    world_.retire(spare_);
    for (const HostIndex reserve : reserves_) world_.retire(reserve);
    world_.start_all();
    ensure(world_.found(), "a cluster is not founded in fair weather");
  }

  std::map<std::size_t, Fault> draw() {
    Random random = world_.random().fork();
    const Terrain terrain{
        .hosts = setting_.hosts, .spare = spare_, .forgetful = forgetful_, .reserves = reserves_, .leavers = leavers()};
    std::vector<Fault> drawn = draw_faults(random, terrain, world_.now(), length_of(config_));
    std::map<std::size_t, Fault> chosen;
    for (std::size_t number = 0; number < drawn.size(); ++number)
      if ((!config_.only || config_.only->contains(number)) && drawn[number].begins < world_.now() + lasting())
        chosen.emplace(number, std::move(drawn[number]));
    return chosen;
  }

  Duration lasting() const { return config_.stop_after.value_or(length_of(config_)); }

  void break_things() {
    result_.faults = draw();
    for (const auto& [number, fault] : result_.faults) schedule(fault);
    clients_.start(world_.now() + lasting() + setting_.goes_on);
    if (setting_.backups) archivist_.start(world_.now() + lasting() + setting_.goes_on);
    if (setting_.files) files_.start(world_.now() + lasting());
    if (setting_.atomic) atomics_.start(world_.now() + lasting() + setting_.goes_on);
    if (setting_.expiry) expiring_.start(world_.now() + lasting());
    admins_.start(world_.now() + lasting());
    watch();
    if (setting_.supervised) supervise();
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
    const auto at = [this, kind = fault.kind](Instant instant, const std::function<void(World&)>& act, bool begins) {
      world_.agenda().at(instant, [this, kind, act, begins] {
        if (recovering_) return;
        poll();
        act(world_);
        conditions_.on_fault(kind, begins);
        poll();
      });
    };
    at(fault.begins, fault.begin, true);
    at(fault.ends, fault.end, false);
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
      if (reserve != forgetful_ && world_.host(reserve).has_run()) world_.put_to_use(reserve);
    conditions_.poll();
    end_faults(world_);
    conditions_.on_healed();
    go_on();
    files_.drain();
    atomics_.drain();
    Recovery recovery(world_, clients_, history_,
                      {.keys = workload_.keys,
                       .client = workload_.clients,
                       .within = config_.recovery,
                       .convergence = config_.convergence,
                       .ring_changes = setting_.ring_changes});
    end_ = recovery.run();
    if (const auto ring = ring_of(world_)) result_.epoch = ring->epoch();
    result_.recovered_in = world_.now() - healed_at;
    result_.violations = recovery.violations();
    result_.violations.insert(result_.violations.end(), end_.violations.begin(), end_.violations.end());
    if (result_.violations.empty()) result_.violations = files_.verify();
    if (result_.violations.empty()) expiry_violations_ = expiring_.verify(ledger_, config_.recovery);
    if (result_.violations.empty()) result_.violations = admins_.verify(config_.recovery);
    if (result_.violations.empty()) atomics_.verify(config_.recovery);
  }

  /// Clients do, and those that had stopped are started again, as a service manager would.
  void go_on() {
    for (const Instant end = world_.now() + setting_.goes_on; world_.now() < end; world_.run_for(supervision_period))
      world_.start_all();
  }

  void conclude() {
    for (const auto& [key, value] : ledger_.reissued())
      if (const auto put = history_.writer_of(History::key_of(key.key()).value_or(0), value))
        history_.ops[*put].reissued = true;
    const auto found =
        check(history_, {.replicas = setting_.ring_changes ? replicas : std::min(replicas, setting_.hosts),
                         .losses = world_.losses(),
                         .moves = moves_.moves(workload_.keys, world_.losses()),
                         .holdings = std::move(end_.holdings),
                         .owings = std::move(end_.owings)});
    // The causes before the consequences.
    result_.violations.insert(result_.violations.begin(), found.begin(), found.end());
    result_.violations.insert(result_.violations.begin(), ledger_.violations().begin(), ledger_.violations().end());
    const auto unserved = availability_.take();
    result_.violations.insert(result_.violations.end(), unserved.begin(), unserved.end());
    result_.judged = availability_.judged();
    if (!result_.violations.empty())
      result_.story = story_of(history_, result_.violations.front().key, faults_in_order());
    conclude_atomic();
    if (result_.violations.empty() && !expiry_violations_.empty())
      result_.story = story_of(expiring_.history(), expiry_violations_.front().key, faults_in_order());
    std::ranges::move(expiry_violations_, std::back_inserter(result_.violations));
    result_.seed = config_.seed;
    result_.trace = world_.trace().hash();
    result_.events = world_.agenda().done();
    result_.simulated = world_.now().since_start;
    result_.actors = ledger_.actors();
    result_.restored = archivist_.restored();
    result_.restored_large = archivist_.restored_large();
    for (const Op& op : history_.ops) {
      result_.done += op.outcome == Outcome::done ? 1 : 0;
      result_.refused += op.outcome == Outcome::refused ? 1 : 0;
      result_.in_doubt += op.outcome == Outcome::in_doubt ? 1 : 0;
      result_.stood_in += op.stood_in ? 1 : 0;
    }
  }

  void conclude_atomic() {
    const AtomicTolerance tolerance = atomic_tolerance();
    auto found = atomics_.check(tolerance);
    std::ranges::move(atomic_availability_.take(), std::back_inserter(found));
    if (result_.violations.empty() && !found.empty())
      result_.story = story_of(atomics_.history(), found.front().ops, faults_in_order());
    result_.violations.insert(result_.violations.end(), found.begin(), found.end());
    result_.judged += atomic_availability_.judged();
    for (const AtomicOp& op : atomics_.history())
      result_.linearized += op.outcome() == Outcome::done && op.ended() <= tolerance.judged_until ? 1 : 0;
  }

  /// Returns whether another fault may cut off or restart the nodes that would expose a rollback or a copy.
  bool may_go_unnoticed(const Fault& copy) const {
    return std::ranges::any_of(result_.faults, [&](const auto& entry) {
      using enum FaultKind;
      const Fault& other = entry.second;
      if (&other == &copy || other.kind == duplication || other.kind == reordering || other.kind == drift) return false;
      return other.begins <= copy.ends + Grace{}.noticed && other.ends + Grace{}.settled >= copy.begins;
    });
  }

  /// Excuses what docs/guarantees.md says voids linearizability.
  AtomicTolerance atomic_tolerance() {
    const Ending clocks = judge_clocks(world_);
    AtomicTolerance tolerance{.early = deadline_rounding, .late = clocks.clock_error};
    if (clocks.wrong_clocks) tolerance.early = tolerance.late = AtomicTolerance::unbounded;
    for (const auto& [number, fault] : result_.faults) {
      if (fault.kind == FaultKind::clone && may_go_unnoticed(fault))
        tolerance.judged_until = std::min(tolerance.judged_until, fault.begins);
      if (fault.kind == FaultKind::restore && !setting_.announces_restores && may_go_unnoticed(fault))
        tolerance.judged_until = std::min(tolerance.judged_until, fault.ends);
    }
    return tolerance;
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
  Conditions conditions_{world_, moves_};
  Availability availability_{conditions_};
  Clients clients_;
  FileClients files_{world_, config_.seed};
  Archivist archivist_{world_, files_, config_.seed};
  ExpiryClients expiring_{world_, config_.seed};
  std::vector<Violation> expiry_violations_;
  UserAdmins admins_{world_, config_.seed};
  AtomicWorkload atomics_{world_, config_.seed};
  Availability atomic_availability_{conditions_};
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
  return Trial(config).run();
}

std::map<std::size_t, Fault> faults_of(const TrialConfig& config) { return Trial(config).faults(); }

}  // namespace starling::sim
