#include "flow/entry.hpp"

#include <doctest/doctest.h>

#include <deque>
#include <map>

#include "ring/plan.hpp"

namespace starling::flow {
namespace {

/// An Entry in front of an event loop whose turns take as long as the requests in progress cost.
struct EntryScene {
  port::ClientAsked get(BytesView bucket, Duration timeout = 2s) {
    return {{++last_token}, port::GetRequest{*ring::Key::make(bucket, "key"), {}, timeout}, {}};
  }
  void ask(port::ClientAsked asked) {
    if (entry.admit(asked, 2s, now, out)) running.push_back(std::move(asked));
  }
  void begin_waiting() {
    while (auto asked = entry.take_next(now, out)) running.push_back(*std::move(asked));
  }
  /// Ends all requests in progress in one turn, which takes so long for each.
  void run_turn(Duration per_request, std::size_t value_bytes = 0) {
    now = now + std::max<Duration>(per_request * std::ssize(running), 20ms);
    for (const port::ClientAsked& asked : std::exchange(running, {})) {
      ++done[Bytes(std::get<port::GetRequest>(asked.request).key.bucket())];
      entry.on_answered({asked.token, port::GetReply{{Bytes(value_bytes, 'v')}}}, now);
    }
    tick();
  }
  void tick() {
    control.on_timer({ring, peers, now}, out);
    entry.on_tick(now, out);
    begin_waiting();
  }
  std::vector<Error> refusals() {
    std::vector<Error> errors;
    for (const port::Effect& effect : out.effects())
      if (const auto* answer = std::get_if<port::AnswerClient>(&effect))
        errors.push_back(std::get<port::Failure>(answer->reply).error);
    return errors;
  }

  struct Alone final : port::Peers {
    bool reachable(NodeId) const override { return true; }
  } peers;
  std::vector<ring::Member> members{{NodeId{1}, "", 1}};
  ring::Ring ring = *ring::Ring::make({9}, {1}, 1, members, *ring::plan(members, 4, 1));
  Control control{NodeId{1}};
  Entry entry{control};
  port::Outbox out;
  Instant now{1s};
  std::uint64_t last_token{};
  std::deque<port::ClientAsked> running;
  std::map<Bytes, int> done;
};

TEST_CASE_FIXTURE(EntryScene, "a burst that can finish within its timeout is not refused") {
  for (int request = 0; request < 10'000; ++request) ask(get(""));
  while (!running.empty()) run_turn(100us);
  CHECK(done[""] == 10'000);
  CHECK(refusals().empty());
}

TEST_CASE_FIXTURE(EntryScene, "a repeated request pauses for as long as its refusal has advised, and others do not") {
  port::ClientAsked repeated = get("repeated");
  repeated.priority.pause_ms = 200;
  ask(std::move(repeated));
  ask(get("other"));
  for (int turn = 0; turn < 9; ++turn) run_turn(1us);
  CHECK(done["other"] == 1);
  CHECK(running.empty());
  run_turn(1us);
  CHECK(running.size() == 1);
  CHECK_FALSE(entry.has_waiting());
}

TEST_CASE_FIXTURE(EntryScene, "the watches that wait for their turn are bounded") {
  for (int request = 0; request < 101'000; ++request)
    ask({{++last_token}, port::ItemWatchRequest{.range = {ring::collection_prefix("", "c")}}, {}});
  CHECK(refusals().size() == 1000 - running.size());
}

TEST_CASE_FIXTURE(EntryScene, "a saturated processor runs few reads at once, although it is never late") {
  const auto most_at_once = [&] {
    for (int request = 0; request < 10'000; ++request) ask(get(""));
    std::size_t most = 0;
    for (; !running.empty(); run_turn(1us)) most = std::max(most, running.size());
    return most;
  };
  control.set_cpu_saturated(true);
  CHECK(most_at_once() <= 512);
  control.set_cpu_saturated(false);
  CHECK(most_at_once() > 1024);
  CHECK(refusals().empty());
}

TEST_CASE_FIXTURE(EntryScene, "a request begins with the time that it has left, or is refused for the real cause") {
  for (int request = 0; request < 5000; ++request) ask(get(""));
  const Instant arrived = now;
  while (!running.empty()) {
    const Duration left = std::get<port::GetRequest>(running.back().request).timeout.value();
    REQUIRE(left == 2s - (now - arrived));
    REQUIRE(left >= 500ms);
    run_turn(1ms);
  }
  CHECK(done[""] > 1400);
  CHECK(done[""] + std::ssize(refusals()) == 5000);
  CHECK(refusals().front().message.starts_with("the CPU"));
}

TEST_CASE_FIXTURE(EntryScene, "a long timeout waits behind short ones, and is served") {
  for (int request = 0; request < 3000; ++request) ask(get("", request < 1000 ? 60s : 2s));
  while (!running.empty()) run_turn(500us);
  CHECK(done[""] == 3000);
}

TEST_CASE_FIXTURE(EntryScene, "large replies cost more, so that a turn of the loop stays short") {
  for (int turn = 0; turn < 100; ++turn) {
    for (int request = 0; request < 100; ++request) ask(get(""));
    run_turn(4ms, 1'000'000);
    if (turn > 3) REQUIRE(running.size() <= 25);
  }
}

TEST_CASE_FIXTURE(EntryScene, "a light tenant does not wait, and two heavy ones share equally") {
  for (int turn = 0; turn < 200; ++turn) {
    for (int request = 0; request < 500; ++request) ask(get(request < 400 ? "heaviest" : "heavy"));
    ask(get("light"));
    begin_waiting();
    run_turn(1ms);
    REQUIRE(done["light"] == turn + 1);
  }
  CHECK(done["heavy"] == doctest::Approx(done["heaviest"]).epsilon(0.1));
}

TEST_CASE_FIXTURE(EntryScene, "users are told apart within one bucket") {
  for (int request = 0; request < 1000; ++request) {
    port::ClientAsked asked = get("shared");
    asked.priority.user = request < 999 ? 1 : 2;
    ask(std::move(asked));
  }
  begin_waiting();
  CHECK(running.back().priority.user == 2);
}

TEST_CASE_FIXTURE(EntryScene, "requests that hang do not shut out the others") {
  for (int request = 0; request < 300; ++request) ask(get(""));
  while (entry.has_waiting()) {
    now = now + 20ms;
    tick();
  }
  CHECK(running.size() == 300);
}

TEST_CASE_FIXTURE(EntryScene, "nor do they if a queue has lowered the limit, and seems to last") {
  for (int request = 0; request < 200; ++request) ask(get("", 1min));
  while (entry.has_waiting()) run_turn(40ms);
  run_turn(1ms);
  for (int request = 0; request < 16; ++request) ask(get("", 1min));
  REQUIRE(entry.has_waiting());
  for (int turn = 0; turn < 30; ++turn) {
    now = now + 100ms;  // the timer is late
    tick();
  }
  CHECK(running.size() == 16);
}

TEST_CASE_FIXTURE(EntryScene, "a full queue refuses the tenant that fills it, and nobody else") {
  for (int request = 0; request < 40'000; ++request) ask(get("heavy"));
  const std::size_t refused = refusals().size();
  CHECK(refused > 5000);
  ask(get("light"));
  CHECK(refusals().size() == refused);
  CHECK(entry.free_requests() < -30'000);
}

}  // namespace
}  // namespace starling::flow
