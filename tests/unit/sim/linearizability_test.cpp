#include "sim/check/linearizability.hpp"

#include <doctest/doctest.h>

#include <algorithm>

#include "base/random.hpp"
#include "sim/check/register_model.hpp"
#include "sim/check/story.hpp"

using namespace starling;
using namespace starling::sim;

namespace {

using Kind = AtomicOp::Kind;

Attempt attempt(std::int64_t began, std::int64_t ended, Outcome outcome) {
  return {.began = {began * 1ms}, .ended = {ended * 1ms}, .outcome = outcome};
}
AtomicOp done(int began, int ended, AtomicOp op, AtomicAnswer answer = {.applied = true}) {
  op.attempts.push_back(attempt(began, ended, Outcome::done));
  op.answer = std::move(answer);
  return op;
}
AtomicOp failed(int began, AtomicOp op, Outcome outcome = Outcome::in_doubt) {
  op.attempts.push_back(attempt(began, began + 1, outcome));
  return op;
}
AtomicOp put_of(Bytes value, std::optional<std::uint64_t> if_version = {}) {
  return {.kind = Kind::put, .value = std::move(value), .if_version = if_version};
}
AtomicOp sees(int at, std::optional<Bytes> value, std::optional<std::uint64_t> version = {}) {
  return done(at, at + 1, {}, {.found = value.has_value(), .value = value, .version = version});
}
AtomicAnswer got_version(std::uint64_t version) { return {.applied = true, .version = version}; }
const AtomicOp increment{.kind = Kind::add, .addend = 1};
const AtomicOp removal{.kind = Kind::remove};

std::string rule_of(const AtomicHistory& history, const AtomicTolerance& tolerance = {}) {
  const auto violations = check_linearizable(history, tolerance);
  return violations.empty() ? "" : violations.front().rule;
}
bool passes(const AtomicHistory& history, const AtomicTolerance& tolerance = {}) {
  const std::string rule = rule_of(history, tolerance);
  CHECK(rule != "undecided");
  return rule.empty();
}

/// Runs random operations on a correct register, one each 10 ms, and blurs their times.
struct Generator {
  Random random;
  std::uint64_t blur_ms{};
  std::uint64_t doubt_one_in{};
  std::uint64_t values{};
  bool versions{};
  bool ttls{};
  std::uint64_t adds_percent{};

  std::optional<Bytes> value{};
  std::uint64_t version{};
  Instant deadline = model::never;

  AtomicOp draw() {
    AtomicOp op{.kind = random.chance(adds_percent, 100) ? Kind::add : Kind(random.below(5) / 2)};
    op.addend = 1 + static_cast<std::int64_t>(random.below(2));
    const Bytes drawn = adds_percent > 0 && random.chance(1, 2) ? "1" : "v" + std::to_string(random.below(values));
    if (op.kind == Kind::put) op.value = drawn;
    if (op.kind != Kind::remove && ttls && random.chance(1, 3)) op.ttl = 1ms * (1 + random.below(40));
    op.keep_ttl = op.kind == Kind::put && ttls && random.chance(1, 4);
    if (op.kind == Kind::get || op.kind == Kind::add) return op;
    const auto condition = random.below(6);
    if (condition == 0) op.if_version = 0;
    if (condition == 1) op.if_present = true;
    if (condition == 2 && versions) op.if_version = version + random.below(2);
    if (condition == 2 && !versions) op.if_value = random.chance(1, 2) ? value : drawn;
    return op;
  }

  bool apply(const AtomicOp& op, Instant now) {
    if (now >= deadline) value.reset();
    if (op.kind == Kind::get || (op.if_version && op.if_version != (value ? version : 0))) return false;
    if ((op.if_value && op.if_value != value) || (op.if_present && !value)) return false;
    if (op.kind == Kind::remove) return std::exchange(value, {}).has_value();
    if (op.kind == Kind::add && value && value->starts_with('v')) return false;
    if (!value || (op.kind == Kind::put && !op.keep_ttl)) deadline = op.ttl ? now + *op.ttl : model::never;
    value = op.kind == Kind::put ? op.value : std::to_string(std::stoll(value.value_or("0")) + op.addend);
    ++version;
    return true;
  }

  AtomicHistory run(std::size_t size) {
    AtomicHistory history;
    for (std::int64_t now = 1000; history.size() < size; now += 10) {
      AtomicOp& op = history.emplace_back(draw());
      const bool doubt = random.chance(1, doubt_one_in);
      const std::int64_t began = now - random.below(blur_ms);
      op.attempts = {attempt(began, now + random.below(blur_ms), doubt ? Outcome::in_doubt : Outcome::done)};
      const bool applied = !(doubt && random.chance(1, 2)) && apply(op, {now * 1ms});
      if (doubt) continue;
      op.answer = {.applied = applied, .found = value.has_value()};
      if (!applied || op.kind == Kind::add) op.answer.value = value;
      if (versions) op.answer.version = value ? version : 0;
    }
    return history;
  }
};

/// Tries every order, with none of the search's shortcuts.
bool has_order(const model::State& state, const std::vector<model::Step>& steps) {
  Instant horizon = model::never;
  for (const model::Step& step : steps) horizon = std::min(horizon, step.ended);
  if (horizon == model::never) return true;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    const auto next = steps[i].began <= horizon ? after(state, steps[i]) : std::nullopt;
    if (!next) continue;
    auto rest = steps;
    rest.erase(rest.begin() + i);
    if (has_order(*next, rest)) return true;
  }
  return state.lifetime.earliest <= horizon && has_order(state.removed(), steps);
}

}  // namespace

TEST_CASE("a read may miss a concurrent write, but not one that was answered or read before") {
  CHECK(passes({done(0, 9, put_of("a")), sees(2, {}), sees(4, "a")}));
  CHECK_FALSE(passes({done(0, 9, put_of("a")), sees(2, "a"), sees(4, {})}));
  CHECK_FALSE(passes({done(0, 1, put_of("a")), sees(2, {})}));
  CHECK_FALSE(passes({sees(0, "a"), done(2, 3, put_of("a"))}));
  CHECK_FALSE(passes({done(0, 1, put_of("a")), done(2, 3, removal), sees(4, "a")}));
}

TEST_CASE("a race has exactly one winner") {
  CHECK(passes({done(0, 9, put_of("a", 0)), done(0, 9, put_of("b", 0), {})}));
  CHECK_FALSE(passes({done(0, 9, put_of("a", 0)), done(0, 9, put_of("b", 0))}));
  CHECK_FALSE(passes({done(0, 9, put_of("a", 0), {}), done(0, 9, put_of("b", 0), {})}));
  CHECK_FALSE(
      passes({done(0, 1, put_of("a"), got_version(5)), done(2, 9, put_of("b", 5)), done(2, 9, put_of("c", 5))}));
  CHECK_FALSE(passes({done(0, 1, put_of("a"), got_version(5)), done(2, 9, put_of("b", 5), {})}));
  CHECK_FALSE(passes({done(0, 1, put_of("a")), done(2, 9, removal), done(2, 9, removal)}));
  const AtomicOp swap{.kind = Kind::put, .value = "b", .if_value = "a"};
  CHECK_FALSE(passes({done(0, 1, put_of("a")), done(2, 9, swap), done(2, 9, swap)}));
  CHECK_FALSE(passes({done(0, 1, {.kind = Kind::put, .if_present = true})}));
}

TEST_CASE("a write in doubt applies once at any later time or never, and a refused one never") {
  CHECK(passes({failed(0, put_of("a")), sees(5, {})}));
  CHECK(passes({failed(0, put_of("a")), sees(5, {}), sees(7, "a")}));
  CHECK_FALSE(passes({failed(0, put_of("a")), sees(2, "a"), done(4, 5, put_of("b")), sees(7, "a")}));
  CHECK_FALSE(passes({failed(0, put_of("a"), Outcome::refused), sees(5, "a")}));
}

TEST_CASE("retries under one request id count once") {
  CHECK(passes({done(5, 6, failed(0, increment)), sees(2, "1"), sees(8, "1")}));
  CHECK_FALSE(passes({done(5, 6, failed(0, increment)), sees(8, "2")}));
  CHECK_FALSE(passes({failed(5, failed(0, increment)), sees(8, "2")}));
  CHECK_FALSE(passes({done(5, 6, failed(0, increment, Outcome::refused)), sees(2, "1")}));
}

TEST_CASE("a retry that is not applied ends its write, and cannot disown an earlier attempt") {
  const AtomicOp retry = done(6, 7, failed(2, put_of("b", 0)), {});
  CHECK(passes({done(0, 1, put_of("a")), retry, done(8, 9, removal)}));
  CHECK_FALSE(passes({done(0, 1, put_of("a")), retry, done(8, 9, removal), sees(10, "b")}));
  CHECK_FALSE(passes({retry, sees(4, "b")}));
  CHECK_FALSE(passes({done(6, 7, failed(2, put_of("b", 0)), {.value = "b"})}));
}

TEST_CASE("an add needs a counter and must not overflow") {
  for (const Bytes value : {"text", "9223372036854775807"}) {
    CHECK(passes({done(0, 1, put_of(value)), done(2, 3, increment, {})}));
    CHECK_FALSE(passes({done(0, 1, put_of(value)), done(2, 3, increment)}));
  }
  CHECK(passes({done(0, 1, put_of("-2")), done(2, 3, increment), sees(4, "-1")}));
}

TEST_CASE("versions only grow, also across a delete, and change only with a write") {
  const AtomicOp first = done(0, 1, put_of("a"), got_version(5));
  CHECK(passes({first, done(2, 3, removal), done(4, 5, put_of("b"), got_version(6))}));
  CHECK_FALSE(passes({first, done(2, 3, removal), done(4, 5, put_of("b"), got_version(5))}));
  CHECK_FALSE(passes({first, sees(2, "a", 6)}));
  CHECK_FALSE(passes({first, failed(2, put_of("b")), sees(4, "b", 4)}));
}

TEST_CASE("a TTL ends on time, within the tolerance, and for good") {
  const AtomicOp lease = done(0, 10, {.kind = Kind::put, .value = "1", .ttl = 100ms});
  CHECK(passes({lease, sees(102, "1"), sees(105, {})}));
  CHECK_FALSE(passes({lease, sees(102, {}), sees(105, "1")}));
  CHECK_FALSE(passes({lease, sees(90, {})}));
  CHECK(passes({lease, sees(90, {})}, {{.faults = {{Exemption::wrong_clocks, {}, {90ms}, 10ms}}}}));
  CHECK_FALSE(passes({lease, sees(120, "1")}));
  CHECK_FALSE(passes({lease, sees(90, {})}, {{.faults = {{Exemption::two_clocks, {}, {90ms}, 10ms}}}}));
  CHECK_FALSE(passes({lease, sees(90, {})}, {{.faults = {{Exemption::wrong_clocks, {1s}, {2s}, 10ms}}}}));
  CHECK(passes({lease, sees(120, "1")}, {{.uncertainty = 20ms}}));
  CHECK_FALSE(passes({lease, done(20, 21, {}, {.expires = false})}));
  CHECK_FALSE(passes({lease, done(20, 21, put_of("b")), sees(120, {})}));
  CHECK_FALSE(passes({lease, done(20, 21, {.kind = Kind::put, .value = "b", .keep_ttl = true}), sees(120, "b")}));
  CHECK_FALSE(passes({lease, done(90, 91, {.kind = Kind::add, .addend = 1, .ttl = 100ms}), sees(120, "2")}));
}

TEST_CASE("answers are judged only until the guarantee is void") {
  const AtomicHistory lost{done(0, 1, put_of("a")), sees(5, {})};
  CHECK(passes(lost, {.rollbacks = {{0, Instant{4ms}}}}));
  CHECK_FALSE(passes(lost, {.rollbacks = {{0, Instant{7ms}}}}));
}

TEST_CASE("a search that gives up does not pass") {
  const auto violations = check_linearizable({done(0, 1, put_of("a")), sees(2, {})}, {}, 0);
  REQUIRE(violations.size() == 1);
  CHECK(violations[0].rule == "undecided");
}

TEST_CASE("the search agrees with brute force") {
  const std::vector<OpId> ids{0, 1, 2, 3, 4, 5, 6, 7};
  std::size_t violated = 0;
  for (std::uint64_t seed = 0; seed < 20'000; ++seed) {
    CAPTURE(seed);
    Generator generator{Random(seed),  5 + seed % 47, 2 + seed % 5, 1 + seed % 11,
                        seed % 2 == 0, seed % 4 < 2,  seed % 3 * 48};
    AtomicHistory history = generator.run(ids.size());
    REQUIRE(passes(history));
    AtomicOp& one = history[generator.random.below(ids.size())];
    AtomicOp& other = history[generator.random.below(ids.size())];
    seed % 7 < 2 ? std::swap(one.answer, other.answer) : std::swap(one.attempts, other.attempts);
    const bool expected = has_order({}, model::steps_of(history, ids, {}, Exemptions::all()));
    REQUIRE(passes(history) == expected);
    violated += expected ? 0 : 1;
  }
  CHECK(violated > 5'000);
  CHECK(violated < 15'000);
}

TEST_CASE("one stale read among 100,000 operations of 16 clients is found, and explained briefly") {
  for (const auto& [versions, adds_percent] : {std::pair(true, 0U), {true, 20U}, {false, 0U}, {false, 100U}}) {
    CAPTURE(int{versions});
    CAPTURE(+adds_percent);
    AtomicHistory history = Generator{Random(1), 160, 200, 1ULL << 40, versions, versions, adds_percent}.run(100'000);
    CHECK(passes(history));
    const AtomicOp old =
        *std::find_if(history.begin() + 2'000, history.end(), [](auto& op) { return op.answer.value; });
    history.push_back(sees(25'000, old.answer.value, old.answer.version));
    const auto violations = check_linearizable(history);
    REQUIRE(violations.size() == 1);
    CHECK(violations[0].rule == "linearizability");
    CHECK(violations[0].ops.size() < 40);
    CHECK(story_of(history, violations[0].ops, {}).contains("#100000"));
  }
}
