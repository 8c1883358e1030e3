#include <doctest/doctest.h>
#include <poll.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <set>
#include <vector>

#include "common/load/histogram.hpp"
#include "common/load/keys.hpp"
#include "common/load/mix.hpp"
#include "common/load/ranges.hpp"
#include "common/load/rate_timer.hpp"
#include "kvbench/lane_choice.hpp"
#include "kvbench/ledger.hpp"
#include "kvbench/pace.hpp"

namespace starling::bench {
namespace {

/// Two lanes to each of three nodes, and a key whose first replica is the last node.
struct SixLanes {
  struct Lane {
    bool usable() const { return is_up; }
    bool is_up = true;
    std::uint32_t in_flight{};
  };
  using Counts = std::vector<std::uint32_t>;

  explicit SixLanes(std::uint32_t pipeline) : of_member(3, LaneChoice<Lane>(pipeline)) {
    for (std::size_t i = 0; i < lanes.size(); ++i) of_member[i / 2].add(lanes[i]);
  }
  /// What each lane has under way after so many more requests; those of a node in rising order.
  Counts after(int requests) {
    for (; requests > 0; --requests) ++lane_to_replica(std::array{2U, 0U, 1U}, of_member)->in_flight;
    Counts counts;
    for (const Lane& lane : lanes) counts.push_back(lane.in_flight);
    for (auto pair = counts.begin(); pair != counts.end(); pair += 2) std::sort(pair, pair + 2);
    return counts;
  }

  std::array<Lane, 6> lanes;
  std::vector<LaneChoice<Lane>> of_member;
};

TEST_CASE("requests fill one pipeline to the first replica before the next") {
  SixLanes six(4);
  CHECK(six.after(3) == SixLanes::Counts{0, 0, 0, 0, 0, 3});
  CHECK(six.after(2) == SixLanes::Counts{0, 0, 0, 0, 1, 4});
}

TEST_CASE("no connection gets more than its pipeline while one to another replica has room") {
  SixLanes six(1);
  CHECK(six.after(3) == SixLanes::Counts{0, 1, 0, 0, 1, 1});
  CHECK(six.after(3) == SixLanes::Counts{1, 1, 1, 1, 1, 1});
  CHECK(six.after(1) == SixLanes::Counts{1, 1, 1, 1, 1, 2});
}

TEST_CASE("a replica that cannot be reached gets no request") {
  SixLanes six(1);
  six.lanes[4].is_up = six.lanes[5].is_up = false;
  CHECK(six.after(5) == SixLanes::Counts{1, 2, 1, 1, 0, 0});
}

TEST_CASE("percentiles are right to about three percent, from nanoseconds to minutes") {
  Random random(1);
  Histogram histogram;
  std::vector<std::int64_t> exact;
  for (int i = 0; i < 20'000; ++i) {
    auto ns = static_cast<std::int64_t>(random.next() >> (28 + random.below(36)));
    exact.push_back(ns);
    histogram.add(Duration(ns));
  }
  std::ranges::sort(exact);
  for (double share : {0.001, 0.5, 0.9, 0.99, 0.999, 1.0}) {
    auto wanted = static_cast<double>(exact[static_cast<std::size_t>(std::ceil(share * 20'000)) - 1]);
    auto got = static_cast<double>(histogram.percentile(share).count());
    CHECK(got >= wanted);
    CHECK(got <= wanted * 1.04 + 1);
  }
  CHECK(histogram.percentile(1).count() == exact.back());
}

TEST_CASE("a histogram's counts say how many durations were about how long") {
  Histogram histogram;
  for (const Duration duration : {Duration(3), Duration(3), Duration(1ms), Duration(1s)}) histogram.add(duration);
  const auto counts = histogram.counts();
  REQUIRE(counts.size() == 3);
  CHECK(counts[0] == std::pair(Duration(3), std::uint64_t{2}));
  CHECK(counts[1].first >= 1ms);
  CHECK(counts[1].first <= 1040us);
  CHECK(counts[2] == std::pair(Duration(1s), std::uint64_t{1}));
}

TEST_CASE("an empty histogram has no percentiles, and the largest duration fits") {
  Histogram histogram;
  CHECK(histogram.percentile(0.5) == Duration{});
  histogram.add(Duration::max());
  CHECK(histogram.percentile(0.5) == Duration::max());
}

TEST_CASE("keys are sixteen bytes and know their number") {
  CHECK(key_name(42) == "key-000000000042");
  CHECK(key_number(key_name(999'999)) == 999'999);
  CHECK(key_number("another") == no_key);
  CHECK(key_number("key-00000000004x") == no_key);
}

TEST_CASE("Zipf's first rank is as popular as it should be, and every rank is in range") {
  Random random(2);
  Zipfian zipfian(1000);
  double zeta = 0;
  for (int i = 1; i <= 1000; ++i) zeta += 1 / std::pow(i, 0.99);
  int first = 0;
  for (int i = 0; i < 100'000; ++i) {
    std::uint64_t rank = zipfian.rank(random);
    REQUIRE(rank < 1000);
    first += rank == 0;
  }
  CHECK(first / 100'000.0 == doctest::Approx(1 / zeta).epsilon(0.05));
}

TEST_CASE("a load inserts every key once") {
  Plan plan;
  plan.workload = Workload::load;
  plan.keys = 100;
  Mix mix(plan);
  std::set<std::uint64_t> keys;
  for (int i = 0; i < 100; ++i) {
    Mix::Drawn drawn = mix.draw();
    CHECK(drawn.kind == Kind::insert);
    keys.insert(drawn.key);
  }
  CHECK(keys.size() == 100);
  CHECK(*keys.rbegin() == 99);
}

TEST_CASE("a workload of YCSB has hot keys, unless its keys are to be uniform") {
  for (const Workload workload : {Workload::a, Workload::b, Workload::c, Workload::e, Workload::f}) {
    for (const bool uniform : {false, true}) {
      Mix mix({.workload = workload, .keys = 1000, .uniform = uniform});
      std::vector<int> draws(1000);
      for (int i = 0; i < 10'000; ++i) ++draws.at(mix.draw().key);
      CHECK((std::ranges::max(draws) < 50) == uniform);
    }
  }
}

TEST_CASE("the latest keys are read most, and inserts make new ones") {
  Plan plan;
  plan.workload = Workload::d;
  plan.keys = 1000;
  Mix mix(plan);
  int recent = 0, reads = 0;
  for (int i = 0; i < 1000; ++i) {
    std::uint64_t newest = mix.keys();
    Mix::Drawn drawn = mix.draw();
    if (drawn.kind == Kind::insert) {
      CHECK(drawn.key == newest);
      continue;
    }
    REQUIRE(drawn.key < newest);
    ++reads;
    recent += drawn.key + 10 >= newest;
  }
  CHECK(mix.keys() > 1020);
  CHECK(recent > reads / 5);
}

TEST_CASE("workload e queries 1 to 100 items, and inserts one time in twenty") {
  Mix mix({.workload = Workload::e, .keys = 1000});
  std::multiset<std::uint32_t> limits;
  for (int i = 0; i < 10'000; ++i)
    if (const Mix::Drawn drawn = mix.draw(); drawn.kind == Kind::query) limits.insert(drawn.limit);
  CHECK(static_cast<double>(limits.size()) == doctest::Approx(9500).epsilon(0.01));
  CHECK(*limits.begin() == 1);
  CHECK(*limits.rbegin() == 100);
}

TEST_CASE("of all replies with up to four keys, a query accepts only the right one") {
  using Numbers = std::vector<std::uint64_t>;
  const auto accepts_only = [](std::uint64_t start, std::uint32_t limit, bool reverse, const Numbers& right) {
    const RangeQuery query{start, limit, reverse, 7, 2};
    for (std::uint64_t code = 0; code <= 7 + 49 + 343 + 2401; ++code) {
      Numbers numbers;
      std::vector<std::string> found;
      for (std::uint64_t rest = code; rest-- > 0; rest /= 7) found.push_back(key_name(numbers.emplace_back(rest % 7)));
      if ((query.allows(found) && query.has_loaded(found)) != (numbers == right)) return false;
    }
    return true;
  };
  CHECK(accepts_only(0, 3, false, {0, 2, 4}));
  CHECK(accepts_only(3, 3, false, {3, 5}));
  CHECK(accepts_only(2, 2, true, {6, 4}));
  CHECK(accepts_only(3, 4, true, {5, 3, 1}));
}

TEST_CASE("a query must return the inserts in its range that were acknowledged before it began") {
  const RangeQuery query{.key = 2, .limit = 2, .loaded = 10, .collections = 2};
  const std::array with{key_name(2), inserted_name(2, 7)}, without{key_name(2), key_name(4)};
  Inserts inserts;
  for (const std::uint64_t key : {0U, 3U, 4U, 2U}) inserts.add(key % 2, inserted_name(key, 7));
  CHECK((query.allows(with) && query.has_loaded(with) && inserts.shown(query, with, 4)));
  CHECK(inserts.shown(query, without, 3));
  CHECK_FALSE(inserts.shown(query, without, 4));
  CHECK_FALSE(query.has_loaded(std::array{key_name(2), inserted_name(4, 7)}));
}

TEST_CASE("a read is stale when it shows only versions below the acknowledged one") {
  Ledger ledger(1, 100);
  std::uint64_t older = ledger.next_version();
  std::string old_value = ledger.value_of(older);
  std::uint64_t newer = ledger.next_version();
  std::string new_value = ledger.value_of(newer);
  CHECK(Ledger::shows({{}, "context"}, ledger.must_show(0)));
  ledger.acknowledged(0, newer);
  ledger.acknowledged(0, older);  // a late answer takes nothing back
  CHECK_FALSE(Ledger::shows({{old_value}, "context"}, ledger.must_show(0)));
  CHECK_FALSE(Ledger::shows({{}, "context"}, ledger.must_show(0)));
  CHECK(Ledger::shows({{old_value, new_value}, "context"}, ledger.must_show(0)));
}

TEST_CASE("an open loop's schedule does not wait for anybody") {
  Plan plan;
  plan.rate = 1000;
  plan.operations = 10;
  Instant start{5s};
  Pace pace(plan, start);
  CHECK(pace.next(start) == start);
  CHECK_FALSE(pace.next(start - 1ms));
  for (int i = 0; i < 3; ++i) pace.begun();
  CHECK_FALSE(pace.next(start + 2ms));
  CHECK(pace.next(start + 1s) == start + 3ms);
  CHECK(pace.offered(start + 5ms) == 5);
  CHECK_FALSE(pace.ended(start + 1s));
  for (int i = 0; i < 7; ++i) pace.begun();
  CHECK(pace.ended(start + 1s));
  CHECK(pace.offered(start + 1s) == 10);
}

TEST_CASE("a rate timer ticks for each request, never before it is due, and not more than 10,000 times a second") {
  CHECK(RateTimer::period_for(1000) == 1ms);
  CHECK(RateTimer::period_for(3) == Duration(333'333'334));
  CHECK(RateTimer::period_for(80'000) == 100us);
}

TEST_CASE("a rate timer wakes a poll once it is started, again and again") {
  RateTimer timer;
  pollfd beat{.fd = timer.descriptor(), .events = POLLIN, .revents = 0};
  CHECK(poll(&beat, 1, 0) == 0);
  timer.start(2000);
  for (int i = 0; i < 3; ++i) {
    CHECK(poll(&beat, 1, 60'000) == 1);
    timer.drain();
  }
}

TEST_CASE("an interrupted open loop does not work off its backlog") {
  Plan plan;
  plan.rate = 1000;
  plan.time = 60s;
  Pace pace(plan, Instant{});
  const Instant now{10s};
  REQUIRE(pace.next(now));
  pace.end_at(now);
  CHECK_FALSE(pace.next(now));
  CHECK(pace.ended(now));
  CHECK(pace.offered(now) == 10'000);
}

TEST_CASE("a closed loop begins now, until its time is over") {
  Plan plan;
  plan.closed = true;
  plan.time = std::chrono::seconds(1);
  Pace pace(plan, Instant{});
  CHECK(pace.next(Instant{500ms}) == Instant{500ms});
  CHECK_FALSE(pace.next(Instant{1s}));
  CHECK(pace.ended(Instant{1s}));
}

}  // namespace
}  // namespace starling::bench
