#include "sim/pressure.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <span>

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
/// Of the libraries. An operation of several steps may take longer than the timeout of one.
constexpr Duration call_timeout = 5s;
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
    for (const OpenLoad::Request& request : load_.requests())
      ++(request.is_done() ? result_.done : is_refused(request) ? result_.refused : result_.in_doubt);
    if (!result_.log.empty()) log_outcomes();
    result_.trace = world_.trace().hash();
    result_.events = world_.agenda().done();
    result_.simulated = world_.now().since_start;
    result_.coverage = verdict_.coverage;
    result_.violations = verdict_.take();
    return std::move(result_);
  }

 private:
  static bool is_refused(const OpenLoad::Request& request) {
    return request.error && !meaning_of(request.error->code).may_have_happened;
  }

  void log_outcomes() {
    std::map<std::pair<std::int64_t, std::string>, std::pair<int, Duration>> seconds;
    for (const OpenLoad::Request& request : load_.requests()) {
      const std::string outcome =
          request.error ? request.error->message.substr(0, request.error->message.find(": try")) : "done";
      auto& [count, time] = seconds[{request.began.since_start / 1s, outcome}];
      ++count;
      time += request.ended.value_or(world_.now()) - request.began;
    }
    for (const auto& [second, sum] : seconds)
      result_.log += fmt::format("second {:3}: {:5} after {:4} ms: {}\n", second.first, sum.first,
                                 sum.second / sum.first / 1ms, second.second);
  }

  void check(const std::string& rule, bool holds, const auto& describe) {
    verdict_.coverage.judge(rule);
    if (!holds) verdict_.report(rule, 0, fmt::format("{} (round trip {} ms)", describe(), round_trip_ / 1ms));
  }

  void for_each_link(const auto& change) {
    for (HostIndex from = 0; from < world_.hosts(); ++from)
      for (HostIndex to = 0; to < world_.hosts(); ++to) change(world_.network().links(), from, to);
  }
  void lengthen_links() {
    for_each_link([&](auto& links, HostIndex from, HostIndex to) { links.slow_down(from, to, round_trip_ / 2); });
  }
  void narrow_links(std::uint64_t rate) {
    for_each_link([&](auto& links, HostIndex from, HostIndex to) { links.limit(from, to, rate); });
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
    for (const OpenLoad::Request& request : load_.requests())
      if (request.began >= since)
        check(rule, request.is_done() && *request.ended <= request.began + 1s + 6 * round_trip_, [&] {
          return fmt::format("a request at {} ms ends after {} ms: {}", request.began.since_start / 1ms,
                             (request.ended.value_or(world_.now()) - request.began) / 1ms,
                             request.error ? request.error->message : "too late");
        });
  }

  /// Reads keys of writes that were refused or acknowledged, spread over the run.
  void check_outcomes() {
    const auto& writes = load_.requests();
    for (std::size_t i = 0; i < writes.size(); i += writes.size() / outcomes_checked + 1)
      if (const OpenLoad::Request& write = writes[i]; write.is_done() || is_refused(write))
        check("outcomes", load_.exists(write) == write.is_done(), [&] {
          return fmt::format("{} was {}, and a read does not agree", write.key.key(),
                             write.is_done() ? "done" : "refused");
        });
  }

  bool sends_only_digests(bool reads) {
    const OpenLoad::Config& load = load_.config();
    return kind_ == Pressure::link && reads && !load.atomic && load.shape != OpenLoad::Shape::scan;
  }

  /// Stores the keys that the load reads or overwrites. A long link would refuse part of a burst of large values.
  void store_keys() {
    OpenLoad::Config& load = load_.config();
    const bool is_large = load.value_bytes > 4096;
    load.keys = is_large ? 301 : 1001;
    if (is_large) load.connections = 24;
    const std::size_t writes = load.shape == OpenLoad::Shape::batch ? load.keys / 8 + 1 : load.keys;
    while (load_.requests().size() < writes) load_.offer(500, 1us);
    load_.drain();
    check_failures("waiting clients", {&load_, 1}, 2, "the keys are stored");
    load.connections = SIZE_MAX;
  }

  /// Draws the kind of request, stores what it reads, and returns its description.
  std::string draw_requests() {
    using Shape = OpenLoad::Shape;
    constexpr std::array names{"key", "overwrite", "lease", "batch", "collection", "scan", "Redis", "HTTP"};
    Random& random = world_.random();
    OpenLoad::Config& load = load_.config();
    load.shape = random.chance(1, 4) ? Shape::key : static_cast<Shape>(random.below(names.size()));
    if (load.shape == Shape::lease) load.shape = Shape::key;  // the other user has those
    load.atomic = load.shape == Shape::key && random.chance(1, 2);
    const bool reads = load.shape == Shape::scan || (load.shape != Shape::overwrite && random.chance(1, 2));
    const bool is_page = load.shape == Shape::batch || load.shape == Shape::collection || load.shape == Shape::scan;
    load.value_bytes = is_page || random.chance(1, 2) ? 256 : 4096U << random.below(reads ? 5 : 3);
    if (sends_only_digests(reads)) load.value_bytes = 256;  // a link would be too narrow for any one large value
    if (load.shape == Shape::redis) load.value_bytes = std::min<std::size_t>(load.value_bytes, 8192);
    if (load.shape == Shape::http && load.value_bytes > 16'384) {
      load.value_bytes = 72'000;  // HTTP streams this, and it is stored in five chunks
      for (HostIndex host = 0; host < replicas; ++host)
        world_.host(host).gateway()->chunk_bytes = world_.host(host).gateway()->inline_bytes_max = 16'384;
    }
    if (reads || load.shape == Shape::overwrite) store_keys();
    load.reads = reads;
    load.watches = load.shape == Shape::collection && reads && random.chance(1, 2);
    return fmt::format("{}{} {} of {} bytes", load.atomic ? "atomic " : "",
                       names.at(static_cast<std::size_t>(load.shape)),
                       load.watches ? "watches"
                       : reads      ? "reads"
                                    : "writes",
                       load.value_bytes);
  }

  /// Returns how much a host has used of the resource under pressure.
  std::uint64_t use_of(HostIndex host, bool is_cold) {
    if (kind_ == Pressure::link) return world_.network().counts().bytes / (replicas * (replicas - 1));
    if (kind_ == Pressure::cpu) return world_.host(host).loop_units();
    return is_cold ? world_.host(host).disk().counts().reads : world_.host(host).disk().counts().written;
  }

  /// Measures what so many requests use at the busiest host, and makes the resource good for that in each second.
  void limit_to(std::uint64_t capacity, bool is_cold) {
    std::array<std::uint64_t, replicas> before{};
    for (HostIndex host = 0; host < replicas; ++host) before.at(host) = use_of(host, is_cold);
    load_.offer(capacity / 3, 3s);
    load_.drain();
    std::uint64_t used = 0;
    for (HostIndex host = 0; host < replicas; ++host) used = std::max(used, use_of(host, is_cold) - before.at(host));
    if (kind_ == Pressure::link) return narrow_links(used);
    for (HostIndex host = 0; host < replicas; ++host) {
      DiskSpeed& speed = world_.host(host).disk().speed();
      if (kind_ == Pressure::cpu)
        world_.host(host).limit_loop(Duration(1s) / static_cast<Duration::rep>(used));
      else
        (is_cold ? speed.read_rate : speed.rate) = used;
    }
  }

  void overload() {
    Random& random = world_.random();
    lengthen_links();
    const std::string requests = draw_requests();
    const OpenLoad::Config& load = load_.config();
    const bool is_cold = kind_ == Pressure::disk && (load.reads || load.shape == OpenLoad::Shape::overwrite);
    const bool reads_many = load.reads && load.shape > OpenLoad::Shape::batch && load.shape != OpenLoad::Shape::http;
    const bool is_small = load.value_bytes < 4096 && load.shape != OpenLoad::Shape::batch && !reads_many;
    std::uint64_t capacity = is_small || is_cold ? 600 + random.below(600) : 200 + random.below(200);
    std::uint64_t factor = std::array<std::uint64_t, 3>{2, 4, 10}.at(random.below(3));
    if (sends_only_digests(load.reads)) {  // for links of at least 25 kB/s
      capacity *= 3;
      factor = std::min<std::uint64_t>(factor, 4);
    }
    // Some work precedes a refusal: the loop takes each request or item, and a download reads its manifest.
    if (kind_ == Pressure::cpu && (load.reads || load.shape == OpenLoad::Shape::batch))
      factor = std::min<std::uint64_t>(factor, 4);
    if (load.value_bytes > world_.host(0).gateway()->inline_bytes_max) factor = 2;
    limit_to(capacity, is_cold);
    if (load.shape == OpenLoad::Shape::redis)
      load_.config().connections = in(300ms + (load.reads ? 3 : 2) * round_trip_, capacity);

    // Another user, or without logins another bucket.
    const OpenLoad::Config quiet{.hosts = load.hosts, .value_bytes = 64, .timeout = load.timeout, .bucket = "quiet"};
    std::array others{OpenLoad(world_, quiet), OpenLoad(world_, quiet)};
    others[0].config().mixed = true;
    others[1].config().shape = OpenLoad::Shape::lease;
    for (OpenLoad& other : others) {
      other.config().keys = 31;
      other.config().user = result_.seed % 2;
      other.offer_meanwhile(10, overload_length);
    }

    const Instant from = world_.now() + overload_settled;
    load_.offer(factor * capacity, overload_length);
    const Instant to = world_.now();
    load_.offer(capacity / 3, recovery_max + 2s);
    load_.drain();

    const auto done = static_cast<std::uint64_t>(std::ranges::count_if(load_.requests(), [&](const auto& request) {
      return request.is_done() && *request.ended >= from && *request.ended < to &&
             *request.ended <= request.began + call_timeout + 4 * round_trip_;
    }));
    std::string story =
        fmt::format("{} {} were done at {} times a capacity for {}", done, requests, factor, in(to - from, capacity));
    result_.log += result_.log.empty() ? "" : story + "\n";
    check("goodput", 2 * done >= in(to - from, capacity), [&] { return story; });
    if (load.shape == OpenLoad::Shape::redis) check_failures("waiting clients", {&load_, 1}, 2, story);
    check_in_time("recovery", to + recovery_max);
    check_failures("fair share", others, 10, story);
    for (HostIndex host = 0; host < replicas; ++host)
      check("no suspicion", world_.host(host).noticed(port::NoticeKind::member_suspected) == 0, [&] { return story; });
    if (load.keys == SIZE_MAX && load.shape != OpenLoad::Shape::batch) check_outcomes();
  }

  /// Allows so many of a hundred requests to fail.
  void check_failures(const std::string& rule, std::span<const OpenLoad> loads, std::size_t percent,
                      const std::string& story) {
    std::size_t sent = 0;
    std::vector<std::string> failures;
    for (const OpenLoad& load : loads) {
      sent += load.requests().size();
      for (const OpenLoad::Request& request : load.requests())
        if (!request.is_done())
          failures.push_back(fmt::format("at {} ms: {}", request.began.since_start / 1ms,
                                         request.error ? request.error->message : "no answer"));
    }
    check(rule, 100 * failures.size() <= percent * sent, [&] {
      return fmt::format("{}, and {} of {} requests fail, the first {}", story, failures.size(), sent,
                         failures.front());
    });
  }

  /// Returns the bytes of the values.
  std::uint64_t fill() {
    const bool is_large = world_.random().chance(1, 2);
    load_.config().value_bytes = (is_large ? 16'384U : 1024U) << world_.random().below(2);
    load_.offer(is_large ? 6'000'000 / load_.config().value_bytes : 500, 4s);
    load_.drain();
    return load_.requests().size() * (load_.config().value_bytes + flow::write_overhead);
  }

  /// Narrows the links, and judges the work that `begin` starts, beside a few small writes.
  void move_in_bulk(std::uint64_t bytes, const auto& begin, const auto& has_ended) {
    const std::uint64_t rate = 250'000U << world_.random().below(4);
    lengthen_links();
    narrow_links(rate);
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
    const auto& writes = load_.requests();
    const auto ring = ring_of(world_).value();
    const auto is_stored = [&](const OpenLoad::Request& write) {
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
    lengthen_links();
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
