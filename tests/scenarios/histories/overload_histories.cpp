// For each remedy of flow control, a load that collapses without it.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <ranges>

#include "base/ensure.hpp"
#include "base/transfer_time.hpp"
#include "histories.hpp"
#include "sim/pressure.hpp"
#include "sim/workloads/open_load.hpp"

namespace starling::sim {
namespace {

struct Overloaded {
  explicit Overloaded(OpenLoad::Config config, EngineKind engine = EngineKind::memory, std::uint64_t seed = 1)
      : world({.seed = seed, .hosts = 3, .engine = engine, .node = {}}), load(world, std::move(config)) {
    world.start_all();
    ensure(world.found(), "the cluster is founded");
    world.run_for(5s);
    load.config().timeout = 2s;
    load.config().hosts = {0, 1, 2};
  }

  /// Makes the event loops good for so many requests a second.
  void limit_loops(std::uint64_t capacity) {
    const std::uint64_t before = world.host(0).loop_units();
    load.offer(capacity / 3, 3s);
    const auto units = static_cast<Duration::rep>(world.host(0).loop_units() - before);
    for (HostIndex host = 0; host < world.hosts(); ++host) world.host(host).limit_loop(Duration(1s) / units);
  }

  void limit_disks(std::uint64_t rate) {
    for (HostIndex host = 0; host < world.hosts(); ++host) world.host(host).disk().speed().rate = rate;
  }

  /// Writes all keys, and has the further load read them over narrow links.
  void read_over_links(std::uint64_t rate) {
    load.offer(load.config().keys, 2s);
    load.drain();
    load.config().reads = true;
    limit_links(rate);
  }

  /// Also gives them a round trip of 160 ms.
  void limit_links(std::uint64_t rate) {
    for (HostIndex from = 0; from < world.hosts(); ++from)
      for (HostIndex to = 0; to < world.hosts(); ++to) {
        world.network().links().slow_down(from, to, 80ms);
        world.network().links().limit(from, to, rate);
      }
  }

  /// Offers ten times the capacity. Half of the capacity must succeed, nearly all other requests must be refused as
  /// overloaded, and all must succeed again 5 s after the load has fallen.
  void check_with_capacity(std::uint64_t capacity, Verdict& verdict, std::uint64_t successes_per_timeout = 4) {
    constexpr std::uint64_t seconds = 8;
    load.offer(capacity / 3, 3s);
    load.offer(10 * capacity, 6s);
    const Instant from = world.now();
    load.offer(10 * capacity, 1s * seconds);
    const Instant to = world.now();
    load.offer(capacity / 3, 7s);
    load.drain();
    std::uint64_t done = 0, timed_out = 0, failed_later = 0;
    for (const OpenLoad::Request& request : load.requests()) {
      if (request.began >= to + 5s && !request.is_done()) ++failed_later;
      if (request.began < from || request.began >= to) continue;
      if (request.is_done()) ++done;
      if (request.error && request.error->code != ErrorCode::overloaded) ++timed_out;
    }
    const std::string outcome = fmt::format("{} of {} succeed, {} time out, and {} fail after the overload", done,
                                            capacity * seconds, timed_out, failed_later);
    if (done < capacity * seconds / 2 || failed_later != 0) verdict.report("goodput", 0, outcome);
    if (timed_out > done / successes_per_timeout) verdict.report("refusals", 0, outcome);
    successes = done;
    timeouts = timed_out;
  }

  World world;
  OpenLoad load;
  std::uint64_t successes{}, timeouts{};  ///< of the last check
};

std::vector<Violation> hot_atomic_keys() {
  Verdict verdict;
  Overloaded cluster({.value_bytes = 8, .atomic = true, .keys = 4});
  cluster.limit_disks(100'000);
  cluster.check_with_capacity(400, verdict);
  return verdict.take();
}

std::vector<Violation> large_values_on_slow_disks() {
  Verdict verdict;
  for (const bool atomic : {false, true}) {
    // One run has only 32 requests that can succeed, so the runs are judged together.
    constexpr std::uint64_t runs = 30;
    std::uint64_t successes = 0, timeouts = 0;
    for (std::uint64_t seed = 1; seed <= runs; ++seed) {
      Overloaded cluster({.value_bytes = 125'000, .atomic = atomic}, EngineKind::log, seed);
      cluster.load.config().timeout = (1500ms + transfer_time(125'000)) * 9 / 10;  // the libraries' default
      cluster.limit_disks(500'000);
      Verdict alone;
      cluster.check_with_capacity(4, alone);
      for (const Violation& violation : alone.take())
        if (violation.rule == "goodput") verdict.report("goodput", 0, violation.what);
      successes += cluster.successes;
      timeouts += cluster.timeouts;
    }
    if (timeouts > successes / 4)
      verdict.report("refusals", 0, fmt::format("{} succeed, and {} time out", successes, timeouts));
  }
  return verdict.take();
}

std::vector<Violation> large_atomic_replies() {
  Verdict verdict;
  Overloaded cluster({.value_bytes = 16'000, .atomic = true, .keys = 301});
  cluster.read_over_links(160'000);
  // Six links carry ten values each, and a third of the reads needs none.
  cluster.check_with_capacity(90, verdict, /*successes_per_timeout=*/10);

  // The entry has admitted many reads when the links become narrow.
  Overloaded narrowed({.value_bytes = 16'000, .atomic = true, .keys = 301});
  narrowed.read_over_links(100'000'000);
  narrowed.load.offer(3000, 3s);
  narrowed.limit_links(160'000);
  narrowed.load.offer(3000, 1s);
  for (const HostIndex from : {0U, 1U, 2U})
    for (const HostIndex to : {0U, 1U, 2U})
      if (const Instant busy_until = narrowed.world.network().links().busy_until(from, to);
          busy_until > narrowed.world.now() + 2s)
        verdict.report("bounded queues", 0, fmt::format("the link from n{} to n{} is 2 s behind", from, to));
  return verdict.take();
}

/// The quorums do not need that link, so the entry admits all writes.
std::vector<Violation> writes_beside_a_narrow_link() {
  Overloaded cluster({.value_bytes = 4000});
  cluster.world.network().links().limit(0, 1, 160'000);
  cluster.load.offer(600, 10s);
  const Duration backlog = cluster.world.network().links().busy_until(0, 1) - cluster.world.now();
  if (backlog <= 2s) return {};
  return {{"bounded queues", fmt::format("the link is {} ms behind", backlog / 1ms)}};
}

std::vector<Violation> reads_on_slow_cpus() {
  constexpr std::uint64_t capacity = 600;
  Verdict verdict;
  for (const bool atomic : {false, true}) {
    Overloaded cluster({.value_bytes = 256, .atomic = atomic});
    cluster.load.config().reads = true;
    cluster.limit_loops(capacity);
    cluster.check_with_capacity(capacity, verdict);
  }
  return verdict.take();
}

std::vector<Violation> batches_on_slow_cpus() {
  Verdict verdict;
  for (const bool reads : {false, true}) {
    Overloaded cluster({.value_bytes = 8, .shape = OpenLoad::Shape::batch, .reads = reads, .batch_keys = 100});
    cluster.limit_loops(12);
    cluster.check_with_capacity(12, verdict);
  }
  return verdict.take();
}

std::vector<Violation> watches_on_slow_cpus() {
  Verdict verdict;
  Overloaded cluster({.value_bytes = 256, .shape = OpenLoad::Shape::collection, .watches = true, .keys = 301});
  cluster.load.offer(301, 2s);
  cluster.load.config().reads = true;
  cluster.limit_loops(60);
  cluster.check_with_capacity(60, verdict);
  return verdict.take();
}

/// The disks are idle, but each commit takes 100 ms.
std::vector<Violation> bursts_on_slow_syncs() {
  Verdict verdict;
  for (const bool atomic : {false, true}) {
    Overloaded cluster({.value_bytes = 100, .atomic = atomic});
    for (const HostIndex host : {0U, 1U, 2U}) cluster.world.host(host).disk().speed().commit_min = 100ms;
    cluster.load.offer(10, 1s);
    cluster.load.offer(atomic ? 50'000 : 500'000, 20ms);
    cluster.load.drain();
    if (const auto failed = std::ranges::count(cluster.load.requests(), false, &OpenLoad::Request::is_done))
      verdict.report("refusals", 0, fmt::format("{} of {} writes fail", failed, cluster.load.requests().size()));
  }
  return verdict.take();
}

/// The round trip is longer than the ceiling of the hedge delay.
std::vector<Violation> reads_over_long_links() {
  Overloaded cluster({.value_bytes = 8, .reads = true});
  for (const HostIndex from : {0U, 1U, 2U})
    for (const HostIndex to : {0U, 1U, 2U}) cluster.world.network().links().slow_down(from, to, 140ms);
  cluster.load.offer(300, 15s);
  const std::uint64_t before = cluster.world.host(0).noticed(port::NoticeKind::read_hedged);
  cluster.load.offer(300, 10s);
  const std::uint64_t hedged = cluster.world.host(0).noticed(port::NoticeKind::read_hedged) - before;
  if (hedged <= 100) return {};
  return {{"goodput", fmt::format("{} of a node's 1,000 reads are hedged", hedged)}};
}

/// Gossip and health checks wait in the same loop.
std::vector<Violation> writes_on_a_slow_cpu() {
  World world({.seed = 1, .hosts = 1, .engine = EngineKind::memory, .node = {}});
  world.start_all();
  ensure(world.found(), "the cluster is founded");
  world.host(0).limit_loop(100us);
  OpenLoad load(world, {.hosts = {0}, .value_bytes = 256, .timeout = 2s});
  load.offer(3000, 6s);
  if (world.host(0).loop_backlog() < 60ms) return {};
  return {{"bounded queues", fmt::format("the loop is {} ms late", world.host(0).loop_backlog() / 1ms)}};
}

/// Writes one atomic value through each node, where a link or a disk takes two seconds for it.
std::vector<Violation> slow_atomic_rounds() {
  constexpr std::uint64_t bytes = 1'000'000, copies = 3;  // to the proposer and to two acceptors
  Verdict verdict;
  for (const bool on_disks : {false, true})
    for (const HostIndex host : {0U, 1U, 2U}) {
      Overloaded cluster({.value_bytes = bytes, .atomic = true}, EngineKind::log);
      on_disks ? cluster.limit_disks(bytes / 2) : cluster.limit_links(bytes / 2);
      cluster.load.config().hosts = {host};
      cluster.load.config().timeout = 30s;
      cluster.load.offer(1, 1us);
      cluster.world.run_for(30s);
      const std::uint64_t sent = cluster.world.network().counts().bytes;
      if (!cluster.load.requests().front().is_done() || sent > 2 * copies * bytes)
        verdict.report("bulk", 0, fmt::format("a write through n{} has failed or sent {} bytes", host, sent));
    }
  // This link is slower than a round's timeout allows for, so only its backlog shows that the value is on its way.
  Overloaded cluster({.value_bytes = bytes / 5, .atomic = true}, EngineKind::log);
  cluster.limit_links(bytes / 35);
  cluster.load.config().hosts = {1};  // the key's proposer
  cluster.load.config().timeout = 30s;
  cluster.load.offer(1, 1us);
  cluster.world.run_for(30s);
  if (!cluster.load.requests().front().is_done() ||
      cluster.world.host(1).noticed(port::NoticeKind::atomic_proposed) != 1)
    verdict.report("bulk", 0, "a write over a very narrow link has failed, or was proposed again");
  return verdict.take();
}

std::vector<Violation> atomic_values_on_slow_disks() {
  Verdict verdict;
  for (const std::uint64_t bytes : {300'000U, 1'000'000U})
    for (const std::uint64_t rate : {70'000U, 125'000U, 250'000U})
      for (const HostIndex host : {0U, 1U, 2U}) {
        Overloaded cluster({.value_bytes = bytes, .atomic = true}, EngineKind::log);
        cluster.limit_disks(rate);
        cluster.load.config().hosts = {host};
        // The proposer writes first, and then the others do.
        cluster.load.config().timeout = 1ms * (2500 * bytes / rate);
        cluster.load.offer(1, 1us);
        cluster.world.run_for(40s);
        if (!cluster.load.requests().front().is_done())
          verdict.report("bulk", 0, fmt::format("{} bytes at {} bytes/s through n{} have failed", bytes, rate, host));
      }
  return verdict.take();
}

/// Floods the disks with large atomic writes. Returns what a small load beside them suffers.
std::vector<Violation> beside_a_flood(OpenLoad::Config small) {
  Overloaded cluster({.value_bytes = 16'000, .atomic = true});
  cluster.limit_disks(2'000'000);
  small.hosts = {0, 1, 2};
  small.value_bytes = 32;
  small.timeout = 1350ms;
  small.keys = 31;
  OpenLoad other(cluster.world, small);
  other.offer(31, 2s);
  other.offer_meanwhile(20, 8s);
  cluster.load.offer(1200, 8s);
  other.drain();
  const auto failed = std::ranges::count(other.requests(), false, &OpenLoad::Request::is_done);
  const auto slow = std::ranges::count_if(other.requests(), [](const auto& one) { return one.ended > one.began + 1s; });
  if (failed + slow == 0) return {};
  return {{"fair share", fmt::format("{} small requests fail, and {} take a second", failed, slow)}};
}

/// Downloads values of eight chunks, ten times as many as the disks can read.
std::vector<Violation> downloads_of_cold_chunks() {
  Verdict verdict;
  Overloaded cluster({.value_bytes = 72'000, .shape = OpenLoad::Shape::http, .keys = 31});
  for (const HostIndex host : {0U, 1U, 2U}) {
    cluster.world.host(host).gateway()->chunk_bytes = 8000;
    cluster.world.host(host).gateway()->inline_bytes_max = 9000;
  }
  while (cluster.load.requests().size() < 31) cluster.load.offer(15, 1us);
  cluster.load.drain();
  cluster.load.config().reads = true;
  for (const HostIndex host : {0U, 1U, 2U}) cluster.world.host(host).disk().speed().read_rate = 900;
  const std::size_t first = cluster.load.requests().size();
  cluster.load.offer(1200, 12s);
  cluster.load.drain();
  std::size_t done = 0, cut_short = 0;
  for (const OpenLoad::Request& request : cluster.load.requests() | std::views::drop(first)) {
    const bool is_late = request.is_done() && request.ended > request.began + 5s;  // the libraries have given up
    done += request.is_done() && !is_late ? 1 : 0;
    cut_short += is_late || (request.error && request.error->message.contains("cut short")) ? 1 : 0;
  }
  if (cut_short > done / 20) verdict.report("goodput", 0, fmt::format("{} are done, {} cut short", done, cut_short));
  return verdict.take();
}

template <Pressure Kind>
std::vector<Violation> pressure_seeds() {
  constexpr auto kinds = static_cast<std::uint64_t>(Pressure::kinds);
  std::vector<Violation> found;
  for (std::uint64_t turn = 1; turn <= 6; ++turn)
    std::ranges::move(run_under_pressure({.seed = turn * kinds + static_cast<std::uint64_t>(Kind)}).violations,
                      std::back_inserter(found));
  return found;
}

constexpr std::array overloads = std::to_array<PlantedHistory>({
    {Bug::disk_not_limited, "refusals", "a disk takes 250 ms for each value", large_values_on_slow_disks},
    {Bug::link_not_limited, "bounded queues", "one link is too narrow for the writes", writes_beside_a_narrow_link},
    {Bug::requests_not_limited, "goodput", "reads exceed the event loops' rate", reads_on_slow_cpus},
    {Bug::tenants_share_queue, "fair share", "another user floods", [] { return beside_a_flood({.user = 7}); }},
    {Bug::renewal_waits, "fair share", "a lock's holder floods",
     [] { return beside_a_flood({.shape = OpenLoad::Shape::lease}); }},
    {Bug::later_step_waits, "goodput", "downloads exceed the disks' rate", downloads_of_cold_chunks},
    {Bug::items_admitted_singly, "goodput", "batches exceed the event loops' rate", batches_on_slow_cpus},
    {Bug::watches_not_limited, "goodput", "watches exceed the event loops' rate", watches_on_slow_cpus},
    {Bug::writes_start_slowly, "refusals", "a burst meets disks with slow syncs", bursts_on_slow_syncs},
    {Bug::far_reads_hedged, "goodput", "the round trip takes 280 ms", reads_over_long_links},
    {Bug::loop_not_limited, "bounded queues", "writes exceed a lone node's rate", writes_on_a_slow_cpu},
    {Bug::reads_not_limited, "fair share", "reads exceed the disks' rate", pressure_seeds<Pressure::disk>},
    {Bug::late_request_kept, "goodput", "the load exceeds the disks' rate", pressure_seeds<Pressure::disk>},
    {Bug::page_asked_twice, "bulk", "a node joins over a narrow link", pressure_seeds<Pressure::join>},
    {Bug::hung_replica_awaited, "availability", "a replica hangs", pressure_seeds<Pressure::hung_replica>},
    {Bug::hot_key_not_limited, "goodput", "receipts make each round of a hot key slower", hot_atomic_keys},
    {Bug::slow_disk_called_hung, "refusals", "a disk takes 250 ms for each value", large_values_on_slow_disks},
    {Bug::replies_not_limited, "bounded queues", "large replies exceed the links' rate", large_atomic_replies},
    {Bug::small_reads_not_limited, "goodput", "small reads exceed the links' rate", [] { return small_reads(10); }},
    {Bug::round_sent_twice, "bulk", "a link takes seconds for one atomic value", slow_atomic_rounds},
    {Bug::large_round_restarted, "bulk", "a disk takes up to 15 s for one atomic value", atomic_values_on_slow_disks},
});

}  // namespace

std::vector<Violation> small_reads(std::uint64_t seed) {
  Verdict verdict;
  for (const bool atomic : {false, true}) {
    Overloaded cluster({.value_bytes = 8, .atomic = atomic, .keys = 1001}, EngineKind::memory, seed);
    cluster.read_over_links(30'000);
    cluster.check_with_capacity(atomic ? 500 : 1000, verdict);
  }
  return verdict.take();
}

std::span<const PlantedHistory> overload_histories() { return overloads; }

}  // namespace starling::sim
