// The faults of a seed last seconds, and seldom fall inside a Paxos round. A storm brings hundreds of brief ones to
// the replicas of a single partition.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <cstdlib>

#include "sim/check/checker.hpp"
#include "sim/check/story.hpp"
#include "sim/mutants.hpp"
#include "sim/workloads/atomic_workload.hpp"

using namespace starling;
using namespace starling::sim;

namespace {

class Storm {
 public:
  explicit Storm(std::uint64_t seed)
      : seed_(seed), random_(seed), world_(config_of(seed)), workload_(world_, seed, verdict_) {}

  /// Returns the first violation with its history, or nothing.
  std::string run() {
    world_.start_all();
    REQUIRE(world_.found());
    world_.host(0).disk().announce_restores();
    if (upgrades(seed_)) upgrade();
    world_.run_for(2s);
    const Instant end = world_.now() + 4s;
    workload_.start(end);
    if (seed_ % 4 == 3) world_.agenda().after(up_to(2s), [this] { replace_a_node(); });
    for (; world_.now() < end; world_.run_for(up_to(30ms))) strike();
    workload_.drain();
    workload_.check({{.uncertainty = 2s}});
    const auto violations = verdict_.take();
    if (violations.empty()) return {};
    const Violation& first = violations.front();
    return fmt::format("{}: {}\n{}", first.rule, first.what, story_of(workload_.history(), first.ops, {}));
  }

  auto answers() const { return std::ranges::count(workload_.history(), Outcome::done, &AtomicOp::outcome); }

 private:
  static std::uint32_t replicas_of(std::uint64_t seed) { return seed % 5 < 2 ? 5 : 3; }
  static bool upgrades(std::uint64_t seed) { return seed % 7 == 0; }

  static WorldConfig config_of(std::uint64_t seed) {
    WorldConfig config{.seed = seed, .hosts = replicas_of(seed) + 1, .spare = 1, .engine = EngineKind::memory};
    if (seed % 3 == 0) config.sending = storage::Sending::before_sync;
    if (upgrades(seed)) config.node.speaks = ring::Feature::policy.since.protocol;
    config.node.replicas = replicas_of(seed);
    config.node.partitions = 1;
    config.node.repair.interval = 200ms;
    config.node.repair.settle = 10ms;
    return config;
  }

  Duration up_to(Duration most) { return Duration(1 + random_.below(most.count())); }

  void strike() {
    const HostIndex a = random_.below(replicas_);
    const HostIndex b = (a + 1 + random_.below(replicas_ - 1)) % replicas_;
    Links& links = world_.network().links();
    const auto drawn = random_.below(100);
    if (drawn < 45) {
      const Duration delay = up_to(20ms);
      links.slow_down(a, b, delay);
      world_.agenda().after(up_to(100ms), [=, &links] { links.speed_up(a, b, delay); });
    } else if (drawn < 80) {
      world_.host(a).disk().stall(up_to(30ms));
    } else if (drawn < 90) {
      world_.network().break_connections(a);
    } else if (drawn < 96) {
      start_duel();
    } else if (seed_ % 4 == 1) {
      world_.host(a).kill();
      world_.host(a).start();
    } else if (seed_ % 4 == 2 && drawn < 98) {
      roll_back_later();
    }
  }

  /// Cuts one link, so that the replicas at its ends may both propose.
  void start_duel() {
    if (std::exchange(duelling_, true)) return;
    const HostIndex a = random_.below(replicas_);
    const HostIndex b = (a + 1) % replicas_;
    world_.network().break_connections(a);
    world_.network().break_connections(b);
    world_.cut(a, b);
    world_.agenda().after(up_to(1s), [=, this] {
      world_.network().links().unblock(a, b);
      world_.network().links().unblock(b, a);
    });
    world_.agenda().after(1500ms, [this] { duelling_ = false; });
  }

  /// The storm begins with the registers of 0.4.0.
  void upgrade() {
    for (HostIndex host = 0; host < world_.hosts(); ++host) {
      world_.host(host).kill();
      world_.host(host).install(wire::newest_version);
    }
    world_.start_all();
    world_.agenda().after(2s + up_to(4s), [this] {
      world_.host(1).ask(port::PolicyRequest{{.kind = ring::PolicyChange::Kind::finish_upgrade}}, [](const auto&) {});
    });
  }

  void roll_back_later() {
    Host& host = world_.host(0);
    world_.agenda().after(up_to(300ms), [&host, copy = host.disk().copy()] {
      host.kill();
      host.disk().restore(copy);
      host.start();
    });
  }

  void replace_a_node() {
    world_.put_to_use(replicas_);
    const Address fresh = world_.host(replicas_).peer();
    const port::ChangeRequest request{
        .kind = port::ChangeRequest::Kind::replace, .nodes = {{"n1", {}}, {to_string(fresh), fresh}}, .timeout = 10s};
    world_.host(0).ask(request, [](const auto&) {});
  }

  std::uint64_t seed_;
  std::size_t replicas_{replicas_of(seed_)};
  Random random_;
  World world_;
  Verdict verdict_;
  AtomicWorkload workload_;
  bool duelling_{};
};

}  // namespace

TEST_CASE("atomic keys stay linearizable among rival proposers, crashes, rollbacks and a ring change") {
  const char* wanted = std::getenv("STARLING_STORMS");
  const int storms = wanted == nullptr ? 100 : std::atoi(wanted);
  std::int64_t answers = 0;
  for (int seed = 1; seed <= storms; ++seed) {
    Storm storm(seed);
    const std::string violation = storm.run();
    CHECK_MESSAGE(violation.empty(), "storm " << seed << ": " << violation);
    answers += storm.answers();
  }
  CHECK(answers > 100 * storms);
}

TEST_CASE("storms find planted bugs of Paxos without a script") {
  for (const Bug bug :
       {Bug::accept_unguarded, Bug::own_accept_unguarded, Bug::comparison_not_rewritten, Bug::receipt_ignored}) {
    CAPTURE(bug);
    plant(bug);
    bool found = false;
    for (int seed = 1; seed <= 500 && !found; ++seed) found = Storm(seed).run().starts_with("linearizability");
    plant(Bug::none);
    CHECK(found);
  }
}
