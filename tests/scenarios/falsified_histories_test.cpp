// Tests the checker itself. Requests that follow each other on a healthy cluster have only one right answer, so the
// checker must pass the history that the nodes give, and reject it with any one answer changed.
#include <fmt/format.h>

#include <algorithm>

#include "scene.hpp"
#include "sim/check/linearizability.hpp"
#include "sim/check/story.hpp"
#include "sim/workloads/atomic_clients.hpp"

namespace starling::sim {
namespace {

/// Operations are this far apart, and every deadline lies midway between two of them.
constexpr Duration pace = 10s;
constexpr Duration short_ttl = pace * 7 / 2;

struct WriteKind {
  const char* name;
  Op op;
  bool blind{};
};

constexpr auto a_put = Op::Kind::put;
const WriteKind write_kinds[] = {
    {"blind put", {.kind = a_put}, true},
    {"put", {.kind = a_put}},
    {"expiring blind put", {.kind = a_put, .ttl = short_ttl}, true},
    {"expiring put", {.kind = a_put, .ttl = short_ttl}},
    {"long-lived blind put", {.kind = a_put, .ttl = 1h}, true},
    {"overwrite", {.kind = a_put, .replace = true}, true},
    {"expiring overwrite", {.kind = a_put, .replace = true, .ttl = short_ttl}, true},
    {"sloppy put", {.kind = a_put, .sloppy = true}},
    {"delete", {.kind = Op::Kind::remove}},
    {"delete without a context", {.kind = Op::Kind::remove, .unread = true}, true},
    {"touch", {.kind = Op::Kind::touch, .ttl = short_ttl}, true},
    {"touch that removes the deadline", {.kind = Op::Kind::touch}, true},
};

/// Three writes to key 0, each followed by a read, and more reads until all short deadlines have passed. The writer's
/// context is from before the second write, unless that gave it a new one.
struct Sequence : Scene {
  Sequence() : Scene(1, 3, {}, EngineKind::memory) { REQUIRE(all_well(20s)); }

  void record(std::initializer_list<const WriteKind*> kinds) {
    for (const WriteKind* kind : kinds) {
      Op op = kind->op;
      op.strength = Op::Strength::majority;
      run(op, kind->blind);
      run({.client = kind == *kinds.begin() ? 0U : 1U, .strength = Op::Strength::majority}, true);
    }
    for (int more = 0; more < 4; ++more) run({.client = 1, .strength = Op::Strength::majority}, true);
    ending = {.holdings = dump(world, 1).holdings, .at = world.now(), .clocks = {.uncertainty = 2s}};
  }

  void run(const Op& op, bool blind) {
    const OpId id = clients.submit(op, history.ops.size() % 3, blind);
    world.run_for(pace);
    REQUIRE(history.ops[id].outcome == Outcome::done);
  }

  Ending ending;
};

History with_retries(History history) {
  for (Op& op : history.ops)
    if (op.is_write()) op.attempts.insert(op.attempts.begin(), {0, op.began, op.began, Outcome::in_doubt});
  return history;
}

void toggle(std::set<OpId>& values, OpId put) {
  if (values.erase(put) == 0) values.insert(put);
}

/// Drops each value from each read, or adds it although it is stale, deleted, expired or not yet written.
void falsify_reads(const History& history, const Ending& ending) {
  for (OpId read = 0; read < history.ops.size(); ++read) {
    if (history.ops[read].is_write()) continue;
    History foreign = history;
    foreign.record_value(foreign.ops[read], "another key's value");
    CHECK(!check(foreign, ending).empty());
    for (OpId put = 0; put < history.ops.size(); ++put) {
      if (history.ops[put].kind != a_put) continue;
      History wrong = history;
      toggle(wrong.ops[read].values, put);
      // A stranded attempt may show briefly, but not two reads later.
      if (wrong.ops[put].may_be_twice() && wrong.ops[read].values.contains(put) && put < read) {
        if (read + 2 >= wrong.ops.size() || wrong.ops[read + 2].is_write()) continue;
        wrong.ops[read + 2].values.insert(put);
      }
      CHECK_MESSAGE(!check(wrong, ending).empty(), "read " << read << ", value " << put << "\n"
                                                           << story_of(wrong, 0, {}));
    }
  }
}

/// Drops each live value from all replicas, or gives them one that was replaced or deleted.
void falsify_replicas(const History& history, const Ending& ending) {
  for (OpId put = 0; put < history.ops.size(); ++put) {
    if (history.ops[put].kind != a_put) continue;
    const bool is_live = history.ops.back().values.contains(put);
    const auto may_expire = [](const Op& op) { return op.ttl == short_ttl; };
    if (!is_live && std::ranges::any_of(history.ops, may_expire)) continue;  // the sweep may be still to come
    Ending wrong = ending;
    for (Holding& holding : wrong.holdings)
      if (std::erase_if(holding.object.siblings, [&](const auto& one) { return one.value == history.value_of(put); }) ==
          0)
        holding.object.siblings.push_back({.dot = {ActorId{1}, 1}, .value = history.value_of(put)});
    CHECK_MESSAGE(!check(history, wrong).empty(), "value " << put << "\n" << story_of(history, 0, {}));
  }
}

TEST_CASE("for every kind of write, the checker rejects each falsified read and replica") {
  Random random(1);
  for (const WriteKind& second : write_kinds) {
    for (const WriteKind& third : write_kinds) {
      const WriteKind& first = write_kinds[random.below(8)];
      INFO(fmt::format("{}, {}, {}", first.name, second.name, third.name));
      Sequence sequence;
      sequence.record({&first, &second, &third});
      for (const History& history : {sequence.history, with_retries(sequence.history)}) {
        Verdict verdict;
        check(history, sequence.ending, verdict);
        REQUIRE(verdict.take().empty());
        for (const auto& [rule, count] : verdict.coverage.rules) CHECK(count.excused.empty());
        falsify_reads(history, sequence.ending);
        falsify_replicas(history, sequence.ending);
      }
    }
  }
}

TEST_CASE("the checker rejects a retry that applies again after newer writes") {
  for (const WriteKind& kind : write_kinds) {
    if (!kind.op.replaces_all()) continue;
    INFO(kind.name);
    Sequence sequence;
    sequence.record({&write_kinds[0], &kind, &write_kinds[0]});
    History history = with_retries(sequence.history);
    history.ops[5].values = history.ops[3].values;
    CHECK(!check(history).empty());
  }
}

Instant second(int number) { return Instant{1s * number}; }

/// Returns a done majority operation that begins at this second, and takes one.
Op done_at(int began, Op op = {}) {
  op.strength = Op::Strength::majority;
  op.began = second(began);
  op.ended = second(began + 1);
  op.outcome = Outcome::done;
  op.attempts = {{0, op.began, op.ended, Outcome::done}};
  return op;
}

TEST_CASE("the checker rejects reads that go on alternating between two overwrites, although one was retried") {
  for (const OpId retried : {0U, 1U}) {
    History history{{done_at(0, {.kind = a_put, .replace = true}), done_at(0, {.kind = a_put, .replace = true})}};
    history.ops[retried].attempts.insert(history.ops[retried].attempts.begin(), {0, {}, {}, Outcome::in_doubt});
    for (int minute = 1; minute <= 10; ++minute) {
      history.ops.push_back(done_at(60 * minute));
      history.ops.back().values = {static_cast<OpId>(minute % 2)};
      if (minute == 3) CHECK(check(history).empty());
    }
    CHECK_FALSE(check(history).empty());
  }
}

TEST_CASE("a write in doubt that nobody has read excuses only a few changes between two overwrites") {
  const Op overwrite = done_at(0, {.kind = a_put, .replace = true});
  History history{{overwrite, overwrite, overwrite}};
  history.ops[2].attempts[0].outcome = history.ops[2].outcome = Outcome::in_doubt;
  for (int minute = 1; minute <= 10; ++minute) {
    history.ops.push_back(done_at(60 * minute));
    history.ops.back().values = {static_cast<OpId>(minute % 2)};
  }
  CHECK_FALSE(check(history).empty());
}

TEST_CASE("the checker rejects a retried put in doubt that a majority reads again after an hour") {
  History history{{done_at(0, {.kind = a_put, .ttl = 10s}), done_at(3), done_at(3600)}};
  history.ops[0].outcome = Outcome::in_doubt;
  history.ops[0].attempts.assign(2, {0, second(0), second(1), Outcome::in_doubt});
  history.ops[1].values = history.ops[2].values = {0};
  Ending ending;
  ending.calm.add(second(0), second(4000));
  CHECK_FALSE(check(history, ending).empty());
}

TEST_CASE("the checker rejects a put in doubt that is read for longer than the TTLs of all its attempts") {
  for (const std::size_t attempts : {1U, 2U}) {
    History history{{done_at(0, {.kind = a_put, .ttl = 10s})}};
    history.ops[0].outcome = Outcome::in_doubt;
    history.ops[0].attempts.assign(attempts, {0, second(0), second(1), Outcome::in_doubt});
    for (int minute = 1; minute <= 10; ++minute) {
      history.ops.push_back(done_at(60 * minute));
      history.ops.back().values = {0};
      if (history.ops.size() == 1 + attempts) CHECK(check(history).empty());
    }
    CHECK_FALSE(check(history).empty());
  }
}

AtomicOp atomic_at(int began, AtomicOp op, Outcome outcome = Outcome::done) {
  op.attempts = {{0, second(began), second(began + 1), outcome}};
  return op;
}

TEST_CASE("the checker judges the TTL of an atomic write in doubt from when it was read") {
  const AtomicOp put = atomic_at(0, {.kind = AtomicOp::Kind::put, .value = "v", .ttl = 10s}, Outcome::in_doubt);
  const auto read = [](int began) { return atomic_at(began, {.answer = {.found = true, .value = "v"}}); };
  CHECK(check_linearizable({put, read(3600), read(3605)}).empty());
  CHECK_FALSE(check_linearizable({put, read(3600), read(3660)}).empty());
  CHECK_FALSE(check_linearizable({put, read(2), atomic_at(4, {.answer = {.found = false}})}).empty());
  const AtomicOp add = atomic_at(0, {.kind = AtomicOp::Kind::add, .addend = 1, .ttl = 10s}, Outcome::in_doubt);
  const auto count = [](int began) { return atomic_at(began, {.answer = {.found = true, .value = "1"}}); };
  CHECK(check_linearizable({add, count(100), count(105)}).empty());
  CHECK_FALSE(check_linearizable({add, count(3), count(100)}).empty());
}

TEST_CASE("the checker rejects a listing that shows another value under a version") {
  const auto put = [](Bytes value) {
    return atomic_at(0, {.kind = AtomicOp::Kind::put, .value = std::move(value)}, Outcome::in_doubt);
  };
  const auto read = [](int began, Bytes value, bool listed) {
    return atomic_at(began, {.answer = {.found = true, .value = std::move(value), .version = 7}, .listed = listed});
  };
  const auto found = check_linearizable({put("ann"), put("ben"), read(5, "ann", true), read(9, "ben", false)});
  CHECK(std::ranges::count(found, "versions", &Violation::rule) == 1);
}

/// Random operations on one atomic key, each followed by a read and a listing.
struct AtomicSequence : Scene {
  explicit AtomicSequence(std::uint64_t seed) : Scene(seed, 3, {}, EngineKind::memory) {
    REQUIRE(all_well(20s));
    Random random(seed);
    using enum AtomicOp::Kind;
    for (int step = 1; step <= 12; ++step) {
      const Bytes value = std::to_string(step * 100);
      const AtomicOp writes[] = {{.kind = put, .value = value},
                                 {.kind = put, .value = value, .if_version = 0},
                                 {.kind = put, .value = value, .ttl = short_ttl},
                                 {.kind = put, .value = value, .keep_ttl = true},
                                 {.kind = add, .addend = 1},
                                 {.kind = remove}};
      AtomicOp write = writes[random.below(std::size(writes))];
      write.client = random.below(2);
      for (const AtomicOp& op : {write, AtomicOp{.client = write.client}}) {
        atomics.attempt(atomics.record(op), random.below(3), 5s);
        world.run_for(pace / 100);
        if (op.kind == get) atomics.list(0, 0, false);
        world.run_for(pace - pace / 100);
        REQUIRE(atomics.history().back().outcome() == Outcome::done);
      }
    }
  }

  AtomicClients atomics{world, "redis0", 1};
};

TEST_CASE("the checker rejects each falsified read and listing of an atomic key") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const AtomicSequence sequence(seed);
    AtomicHistory history = sequence.atomics.history();
    for (AtomicOp& op : history)
      if (seed % 2 == 0) op.attempts.insert(op.attempts.begin(), {0, op.began(), op.began(), Outcome::in_doubt});
    REQUIRE(check_linearizable(history).empty());
    for (OpId read = 1; read < history.size(); read += 2) {
      const std::optional<Bytes> right = history[read].answer.value;
      // Absent, foreign, an add applied twice, and every other value that the key has had.
      std::set<std::optional<Bytes>> values{std::nullopt, "foreign",
                                            std::to_string(std::stoi(right.value_or("0")) + 1)};
      for (const AtomicOp& op : history) values.insert(op.answer.value);
      values.erase(right);
      for (const auto& value : values) {
        AtomicHistory wrong = history;
        wrong[read].answer = {.found = value.has_value(), .value = value};
        CHECK_MESSAGE(!check_linearizable(wrong).empty(), "seed " << seed << ", read " << read);
        AtomicHistory listed = history;
        listed.push_back(sequence.atomics.listings().at(read / 2).read_of(0));
        CHECK(check_linearizable(listed).empty());
        listed.back().answer = wrong[read].answer;
        CHECK_MESSAGE(!check_linearizable(listed).empty(), "seed " << seed << ", listing " << read / 2);
      }
    }
  }
}

}  // namespace
}  // namespace starling::sim
