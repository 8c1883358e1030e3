#include "sim/scaling.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "sim/check/story.hpp"
#include "sim/monitors/deliveries.hpp"
#include "sim/monitors/ledger.hpp"
#include "sim/monitors/moves.hpp"
#include "sim/recovery.hpp"
#include "sim/workloads/atomic_workload.hpp"
#include "sim/workloads/orchestrator.hpp"
#include "sim/world/rings.hpp"

namespace starling::sim {
namespace {

class Scaling {
 public:
  explicit Scaling(const TrialConfig& config) : config_(config) {
    const auto init = random_.chance(1, 2) ? node::InitMode::automatic : node::InitMode::never;
    for (HostIndex host = 0; host < hosts; ++host) {
      world_.host(host).config().init = init;
      observe(world_.host(host));
    }
  }

  TrialResult run() {
    want(first_hosts());
    if (random_.chance(1, 4)) world_.host(random_.below(3)).misses = crash_while_founding();
    if (await_wanted()) disturb();
    if (result_.violations.empty() && await_wanted()) verify();
    result_.seed = config_.seed;
    result_.hosts = orchestrator_.wanted().size();
    result_.trace = world_.trace().hash();
    result_.events = world_.agenda().done();
    result_.simulated = world_.now().since_start;
    for (const Op& op : history_.ops)
      ++(op.outcome == Outcome::done      ? result_.done
         : op.outcome == Outcome::refused ? result_.refused
                                          : result_.in_doubt);
    return std::move(result_);
  }

 private:
  static constexpr std::size_t hosts = 7;
  static constexpr std::size_t keys = 12;

  static node::Config small_node() {
    node::Config node;
    node.partitions = 16;
    return node;
  }
  Duration up_to(Duration most) { return Duration(random_.below(most.count())); }

  void log(const std::string& line) {
    if (!config_.keeps_log) return;
    result_.log +=
        fmt::format("{:12.4f} s  {}\n", std::chrono::duration<double>(world_.now().since_start).count(), line);
  }

  void observe(Host& host) {
    const HostIndex index = host.index();
    host.disk().on_committed = [this, index](const auto& command, const auto& answer) {
      ledger_.on_committed(command, answer);
      moves_.on_committed(index, command, answer, world_.now());
      deliveries_.on_committed(index, command, answer, world_.now());
    };
    host.disk().on_opened = [this](Disk& disk) { ledger_.on_opened(disk); };
    host.on_started = [this, index](const auto& boot) { moves_.on_started(index, boot, world_.now()); };
    host.on_ring_adopted = [this, index] { moves_.on_adopted(index, world_.now()); };
    host.on_notice = [this, index](const port::Notice& notice) {
      if (notice.severity != port::Severity::count)
        log(fmt::format("n{} {}: {}", index, port::name_of(notice.kind), notice.detail));
    };
  }

  std::function<bool(const wire::Message&)> crash_while_founding() {
    return [this, is_done = false](const wire::Message& message) mutable {
      if (std::holds_alternative<wire::FoundingPropose>(message) && !std::exchange(is_done, true))
        for (int crashes = 0; crashes < 2; ++crashes) world_.agenda().after(up_to(2ms), [this] { crash(); });
      return false;
    };
  }

  /// As a StatefulSet has them.
  std::set<HostIndex> first_hosts() {
    std::set<HostIndex> first;
    for (const std::size_t count = 3 + random_.below(hosts - 2); first.size() < count;) first.insert(first.size());
    return first;
  }

  /// Keeps host 0, so that the reconciler always knows a member.
  std::set<HostIndex> any_hosts() {
    std::set<HostIndex> any{0};
    for (const std::size_t count = 3 + random_.below(3); any.size() < count;) any.insert(random_.below(hosts));
    return any;
  }

  void want(std::set<HostIndex> wanted) {
    log(fmt::format("wanted: {}", wanted));
    previous_ = orchestrator_.wanted().empty() ? wanted : orchestrator_.wanted();
    orchestrator_.want(std::move(wanted));
  }

  void crash() {
    const HostIndex host = random_.below(hosts);
    log(fmt::format("n{} crashes", host));
    world_.host(host).kill();
  }

  void disturb() {
    const Instant end = world_.now() + 2 * config_.faults_for;
    clients_.start(end);
    if (has_atomics_) atomics_.start(end);
    const bool by_number = random_.chance(2, 3);
    for (const Duration pace = 500ms + up_to(5s); world_.now() < end; world_.run_for(up_to(pace))) {
      const HostIndex one = random_.below(hosts), other = (one + 1 + random_.below(hosts - 1)) % hosts;
      switch (random_.below(8)) {
        case 0:
        case 1: want(by_number ? first_hosts() : any_hosts()); break;
        case 2: want(previous_); break;
        case 3: world_.cut(one, other); break;
        case 4: world_.network().links().mend_all(); break;
        default: crash();
      }
    }
    world_.network().links().mend_all();
    atomics_.drain();
  }

  bool has_wanted_ring() {
    const auto ring = newest_ring(world_);
    const auto is_member = [&](HostIndex host) { return ring->find(world_.host(host).id()) != nullptr; };
    if (ring) result_.epoch = ring->epoch();
    return ring && ring->settled() && ring->members().size() == orchestrator_.wanted().size() &&
           std::ranges::all_of(orchestrator_.wanted(), is_member);
  }

  /// A node that has just stopped may still be joined on its last request, so the result has to last for a while.
  bool await_wanted() {
    const Instant end = world_.now() + 5 * config_.recovery;
    const Duration lasting = history_.ops.empty() ? 1s : 12s;
    for (Instant since = world_.now(); world_.now() < end; world_.run_for(500ms)) {
      if (kills_early_) orchestrator_.follow_advice();
      if (!orchestrator_.is_done() || !world_.all_ready() || !has_wanted_ring()) since = world_.now();
      if (world_.now() >= since + lasting) return true;
    }
    result_.violations.push_back(
        {"liveness",
         fmt::format("the members are not {}: {}", orchestrator_.wanted(), orchestrator_.last_reply().message),
         {}});
    return false;
  }

  void verify() {
    // These nodes have the default interval of anti-entropy, which mends what a crash has kept from a third replica,
    // and reaps the tombstones.
    const Duration within = config_.recovery + world_.config().node.repair.interval;
    Recovery recovery(world_, clients_, history_, {keys, within, Convergence::by_itself});
    Dump end = recovery.run();
    if (recovery.violations().empty()) atomics_.verify(within);
    atomics_.check({});
    ledger_.annotate(history_);
    deliveries_.annotate(history_);
    Verdict plain;
    check(history_,
          {.moves = moves_.moves(history_.keys(), {}),
           .holdings = std::move(end.holdings),
           .owings = std::move(end.owings),
           .at = end.at},
          plain);
    result_.violations = plain.take();
    for (const Coverage& part : {ledger_.coverage(), plain.coverage, atomic_.coverage}) result_.coverage.add(part);
    if (!result_.violations.empty()) result_.story = story_of(history_, result_.violations.front().key, {});
    for (const auto& more : {ledger_.violations(), recovery.violations(), end.violations, atomic_.take()})
      std::ranges::copy(more, std::back_inserter(result_.violations));
  }

  TrialConfig config_;
  World world_{{.seed = config_.seed,
                .hosts = hosts,
                .spare = hosts,
                .engine = config_.engine,
                .node = small_node(),
                .schedule = config_.schedule}};
  Random random_ = world_.random().fork();
  bool kills_early_ = config_.seed % 3 == 0;
  bool has_atomics_ = config_.seed % 4 == 1;
  Orchestrator orchestrator_{world_, kills_early_ ? up_to(6s) : 24h};
  std::set<HostIndex> previous_;
  History history_;
  Ledger ledger_{world_.losses()};
  MoveWatch moves_;
  Deliveries deliveries_;
  /// A write to one replica cannot outlast a node that is killed for good.
  Clients clients_{
      world_, {.keys = keys, .moves_on = true, .think_max = 400ms, .weak_percent = kills_early_ ? 0U : 20U}, history_};
  Verdict atomic_;
  AtomicWorkload atomics_{world_, config_.seed, atomic_};
  TrialResult result_;
};

}  // namespace

TrialResult run_scaling(const TrialConfig& config) { return Scaling(config).run(); }

}  // namespace starling::sim
