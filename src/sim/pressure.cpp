#include "sim/pressure.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>

#include "base/ensure.hpp"
#include "base/error_table.hpp"
#include "flow/work.hpp"
#include "sim/workloads/open_load.hpp"
#include "sim/world/rings.hpp"

namespace starling::sim {

namespace {

constexpr std::size_t replicas = 3;
constexpr Duration backlog_max = 2s;
constexpr Duration overload_length = 6s;
/// Goodput counts from then on, when the queues have filled.
constexpr Duration overload_settled = 2s;
constexpr Duration recovery_max = 3s;
constexpr std::size_t outcomes_checked = 40;

std::uint64_t in(Duration time, std::uint64_t per_second) {
  return static_cast<std::uint64_t>(time / 1ms) * per_second / 1000;
}

class PressureTrial {
 public:
  explicit PressureTrial(const TrialConfig& config)
      : kind_(static_cast<Pressure>(config.seed % static_cast<std::uint64_t>(Pressure::kinds))),
        world_({.seed = config.seed,
                .hosts = kind_ == Pressure::hung_replica ? 5U : replicas + (kind_ == Pressure::join),
                .spare = kind_ == Pressure::join,
                .engine = EngineKind::memory,
                .node = {},
                .schedule = config.schedule}),
        round_trip_(world_.random().chance(1, 2) ? 0ms : 1ms * static_cast<int>(world_.random().below(301))),
        load_(world_, {.hosts = {0, 1, 2}, .value_bytes = 256, .timeout = 1350ms + 4 * round_trip_}) {
    result_.seed = config.seed;
    result_.hosts = world_.hosts();
    load_.config().reads =
        kind_ == Pressure::disk && config.seed / static_cast<std::uint64_t>(Pressure::kinds) % 3 == 2;
    for (HostIndex host = 0; config.keeps_log && host < world_.hosts(); ++host)
      world_.host(host).on_notice = [this, host](const port::Notice& notice) {
        if (notice.severity != port::Severity::count)
          result_.log += fmt::format("{:8} ms  n{} {}: {}\n", world_.now().since_start / 1ms, host,
                                     port::name_of(notice.kind), notice.detail);
      };
  }

  TrialResult run() {
    world_.start_all();
    ensure(world_.found(), "a cluster is not founded in fair weather");
    world_.run_for(5s);
    watch_queues();
    switch (kind_) {
      case Pressure::join: join(); break;
      case Pressure::catch_up: catch_up(); break;
      case Pressure::hung_replica: hang_replica(); break;
      default: overload();
    }
    for (const OpenLoad::Write& write : load_.writes())
      ++(write.is_done() ? result_.done : is_refused(write) ? result_.refused : result_.in_doubt);
    if (!result_.log.empty()) log_outcomes();
    result_.trace = world_.trace().hash();
    result_.events = world_.agenda().done();
    result_.simulated = world_.now().since_start;
    result_.coverage = verdict_.coverage;
    result_.violations = verdict_.take();
    return std::move(result_);
  }

 private:
  static bool is_refused(const OpenLoad::Write& write) {
    return write.error && !meaning_of(write.error->code).may_have_happened;
  }

  void log_outcomes() {
    std::map<std::pair<std::int64_t, std::string>, std::pair<int, Duration>> seconds;
    for (const OpenLoad::Write& write : load_.writes()) {
      const std::string outcome =
          write.error ? write.error->message.substr(0, write.error->message.find(": try")) : "done";
      auto& [count, time] = seconds[{write.began.since_start / 1s, outcome}];
      ++count;
      time += write.ended.value_or(world_.now()) - write.began;
    }
    for (const auto& [second, sum] : seconds)
      result_.log += fmt::format("second {:3}: {:5} after {:4} ms: {}\n", second.first, sum.first,
                                 sum.second / sum.first / 1ms, second.second);
  }

  void check(const std::string& rule, bool holds, const auto& describe) {
    verdict_.coverage.judge(rule);
    if (!holds) verdict_.report(rule, 0, fmt::format("{} (round trip {} ms)", describe(), round_trip_ / 1ms));
  }

  /// Gives all links the round trip, and a rate unless that is 0.
  void shape_links(std::uint64_t rate) {
    for (HostIndex from = 0; from < world_.hosts(); ++from)
      for (HostIndex to = 0; to < world_.hosts(); ++to) {
        world_.network().links().slow_down(from, to, round_trip_ / 2);
        world_.network().links().limit(from, to, rate);
      }
  }

  void watch_queues() {
    for (HostIndex host = 0; host < world_.hosts(); ++host) {
      Duration backlog = std::max(world_.host(host).disk().backlog(), world_.host(host).loop_backlog());
      for (HostIndex to = 0; to < world_.hosts(); ++to)
        backlog = std::max(backlog, world_.network().links().busy_until(host, to) - world_.now());
      check("bounded queues", backlog <= backlog_max, [&] {
        return fmt::format("n{} is {} ms behind at {} ms", host, backlog / 1ms, world_.now().since_start / 1ms);
      });
    }
    world_.agenda().after(100ms, [this] { watch_queues(); });
  }

  void check_in_time(const std::string& rule, Instant since) {
    for (const OpenLoad::Write& write : load_.writes())
      if (write.began >= since)
        check(rule, write.is_done() && *write.ended <= write.began + 1s + 6 * round_trip_, [&] {
          return fmt::format("a write at {} ms ends after {} ms: {}", write.began.since_start / 1ms,
                             (write.ended.value_or(world_.now()) - write.began) / 1ms,
                             write.error ? write.error->message : "too late");
        });
  }

  /// Reads keys of writes that were refused or acknowledged, spread over the run.
  void check_outcomes() {
    const auto& writes = load_.writes();
    for (std::size_t i = 0; i < writes.size(); i += writes.size() / outcomes_checked + 1)
      if (const OpenLoad::Write& write = writes[i]; write.is_done() || is_refused(write))
        check("outcomes", load_.exists(write) == write.is_done(), [&] {
          return fmt::format("{} was {}, and a read does not agree", write.key.key(),
                             write.is_done() ? "done" : "refused");
        });
  }

  /// Makes the resource good for so many writes a second.
  void limit_to(std::uint64_t capacity) {
    const std::uint64_t bytes = load_.config().value_bytes + flow::write_overhead;
    // A link carries the writes that one node coordinates, and two thirds of the atomic ones first go to their
    // proposer.
    shape_links(kind_ == Pressure::link ? capacity * bytes / replicas * (load_.config().atomic ? 4 : 3) / 3 : 0);
    const auto units = [this] { return world_.host(0).loop_units(); };
    const std::uint64_t before = units();
    load_.offer(capacity / 3, 3s);
    const auto units_per_second = static_cast<Duration::rep>(units() - before);
    for (HostIndex host = 0; host < replicas; ++host) {
      DiskSpeed& speed = world_.host(host).disk().speed();
      if (load_.config().reads)  // a plain read needs one row and a digest, an atomic one a majority's rows
        speed.read_rate = capacity * (load_.config().atomic ? 2 : 1) / replicas;
      else if (kind_ == Pressure::disk)
        speed.rate = capacity * bytes;
      if (kind_ == Pressure::cpu) world_.host(host).limit_loop(Duration(1s) / units_per_second);
    }
  }

  void overload() {
    Random& random = world_.random();
    const std::uint64_t capacity =
        kind_ == Pressure::cpu || load_.config().reads ? 600 + random.below(600) : 100 + random.below(150);
    const std::uint64_t factor = std::array<std::uint64_t, 3>{2, 4, 10}.at(random.below(3));
    if (kind_ != Pressure::cpu)
      load_.config().value_bytes = (kind_ == Pressure::link ? 8192U : 4096U) << random.below(3);
    load_.config().atomic = random.chance(1, 3);
    limit_to(capacity);
    const Instant from = world_.now() + overload_settled;
    load_.offer(factor * capacity, overload_length);
    const Instant to = world_.now();
    load_.offer(capacity / 3, recovery_max + 2s);
    load_.drain();

    const auto done = static_cast<std::uint64_t>(std::ranges::count_if(load_.writes(), [&](const auto& write) {
      return write.is_done() && *write.ended >= from && *write.ended < to &&
             *write.ended <= write.began + load_.config().timeout;
    }));
    std::string story = fmt::format(
        "{} {} {} were done at {} times a capacity for {}", done, load_.config().atomic ? "atomic" : "plain",
        load_.config().reads ? "reads" : fmt::format("writes of {} bytes", load_.config().value_bytes), factor,
        in(to - from, capacity));
    result_.log += result_.log.empty() ? "" : story + "\n";
    check("goodput", 2 * done >= in(to - from, capacity), [&] { return story; });
    check_in_time("recovery", to + recovery_max);
    if (!load_.config().reads) check_outcomes();
  }

  /// Returns the bytes of the values.
  std::uint64_t fill() {
    const bool is_large = world_.random().chance(1, 2);
    load_.config().value_bytes = (is_large ? 16'384U : 1024U) << world_.random().below(2);
    load_.offer(is_large ? 6'000'000 / load_.config().value_bytes : 500, 4s);
    load_.drain();
    return load_.writes().size() * (load_.config().value_bytes + flow::write_overhead);
  }

  /// Narrows the links, and judges the work that `begin` starts, beside a few small writes.
  void move_in_bulk(std::uint64_t bytes, const auto& begin, const auto& has_ended) {
    const std::uint64_t rate = 250'000U << world_.random().below(4);
    shape_links(rate);
    load_.config().value_bytes = 64;
    const Instant began = world_.now();
    const Duration allowed = 2 * time_at(rate, bytes) + 20s + 100 * round_trip_;
    const std::uint64_t before = world_.network().counts().bytes;
    begin();
    while (!has_ended() && world_.now() < began + allowed) load_.offer(5, 1s);
    const std::uint64_t sent = world_.network().counts().bytes - before;
    std::string story =
        fmt::format("{} bytes at {} a second: {} were sent in {} ms", bytes, rate, sent, (world_.now() - began) / 1ms);
    result_.log += result_.log.empty() ? "" : story + "\n";
    check("bulk", has_ended() && sent <= 2 * bytes, [&] { return story; });
    load_.drain();
    check_in_time("availability", began);
  }

  void join() {
    const HostIndex newcomer = replicas;
    const std::uint64_t share = fill() * replicas / world_.hosts();
    const auto begin = [&] {
      world_.put_to_use(newcomer);
      world_.ask(0, port::ChangeRequest{.kind = port::ChangeRequest::Kind::join,
                                        .nodes = {{"", world_.host(newcomer).peer()}},
                                        .timeout = 20s});
    };
    move_in_bulk(share, begin, [&] {
      const auto ring = ring_at(world_, newcomer);
      return ring && ring->settled() && ring->members().size() == world_.hosts();
    });
    check_outcomes();
  }

  void catch_up() {
    Host& absent = world_.host(2);
    absent.kill();
    load_.config().hosts = {0, 1};
    const std::uint64_t bytes = fill();
    const auto& writes = load_.writes();
    const auto ring = ring_of(world_).value();
    const auto is_stored = [&](const OpenLoad::Write& write) {
      const auto row = absent.disk().look(storage::Get{ring.partition_of(write.key.token), write.key});
      return row && std::get<storage::GetAnswer>(*row).object.live();
    };
    std::size_t stored = 0;
    move_in_bulk(
        bytes, [&] { absent.start(); },
        [&, missed = writes.size()] {
          while (stored < missed && (!writes[stored].is_done() || is_stored(writes[stored]))) ++stored;
          return stored == missed;
        });
  }

  void hang_replica() {
    shape_links(0);
    load_.config().atomic = world_.random().chance(1, 3);
    load_.config().timeout = 2s + 6 * round_trip_;
    load_.config().mixed = true;
    load_.config().keys = 101;
    const Instant since = world_.now();
    load_.offer(50, 3s);
    world_.random().chance(1, 2) ? world_.host(4).freeze() : world_.host(4).disk().stall(1min);
    load_.offer(50, 4s);
    load_.drain();
    check_in_time("availability", since);
  }

  Pressure kind_;
  World world_;
  Duration round_trip_;
  OpenLoad load_;
  Verdict verdict_;
  TrialResult result_;
};

}  // namespace

TrialResult run_under_pressure(const TrialConfig& config) { return PressureTrial(config).run(); }

}  // namespace starling::sim
