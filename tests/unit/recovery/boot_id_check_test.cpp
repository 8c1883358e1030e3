#include "recovery/boot_id_check.hpp"

#include <doctest/doctest.h>

#include "ring/change.hpp"
#include "three_nodes.hpp"

namespace starling::recovery_tests {

using namespace recovery;
using Verdict = BootIdCheck::Verdict;
using wire::BootId;
using wire::MemberState;

namespace {

Address at(std::uint16_t port) { return *parse_address("10.0.0.1:" + std::to_string(port)); }

/// Starts node 1, with or without a previously announced boot id.
struct BootingNode {
  explicit BootingNode(std::optional<BootId> told, std::uint64_t generation, std::size_t nodes = 3,
                       bool elsewhere = false, bool last_joins = false)
      : boot{.node = self, .generation = {generation}, .nonce = 77, .elsewhere = elsewhere} {
    if (told) {
      const storage::BootRecord before{.node = self, .generation = {generation - 1}, .nonce = told->nonce};
      port::Tickets unused{port::Room::node};
      boot.records[BootIdCheck::record_name] = BootIdCheck(before, at(1), unused).record_of(*told);
    }
    check.emplace(boot, at(1), tickets);
    std::vector<ring::Member> members;
    std::vector<wire::MemberUpdate> known;
    for (std::uint64_t id = 1; id <= nodes; ++id) {
      members.push_back({NodeId{id}, "", 1});
      known.push_back({.node = NodeId{id}, .peer = at(static_cast<std::uint16_t>(id))});
    }
    const std::vector<ring::Member> founders(members.begin(), members.end() - (last_joins ? 1 : 0));
    ring::Ring ring = *ring::Ring::make({9}, {1}, 3, founders, *ring::plan(founders, 4, 3));
    if (last_joins) {
      ring::Assignment next = ring.parts().present;
      next[0][2] = members.back().id;
      members.back().standing = ring::Standing::joining;
      ring = *ring::begin_change(ring, members, next);
    }
    check->start(ring, known, {}, now, out);
  }

  void pass(Duration time) {
    for (const Instant end = now + time; now < end;) {
      now = now + 50ms;
      for (const auto& effect : std::vector(out.effects()))
        if (const auto* timer = std::get_if<port::ArmTimer>(&effect); timer && timer->at <= now)
          check->on_timer(timer->ticket, now, out);
    }
  }
  /// Delivers a member's answer about node 1.
  void hear(std::uint64_t from, BootId life, MemberState state = MemberState::left, std::uint16_t port = 1) {
    check->on_answer({.cluster = {9},
                      .speaker = NodeId{from},
                      .node = self,
                      .question = boot.nonce,
                      .life = life,
                      .state = state,
                      .peer = at(port)},
                     now, out);
  }
  std::size_t asked(std::uint16_t port) {
    std::size_t times = 0;
    for (const auto& effect : out.effects())
      if (const auto* sent = std::get_if<port::SendDatagram>(&effect)) times += sent->to == at(port);
    return times;
  }

  storage::BootRecord boot;
  port::Tickets tickets{port::Room::node};
  port::Outbox out;
  Instant now{1s};
  std::optional<BootIdCheck> check;
};

constexpr BootId last{{4}, 40};

}  // namespace

TEST_CASE("a directory whose last boot is the one that all others know is the node") {
  BootingNode node(last, 5);
  CHECK(node.asked(2) == 1);
  CHECK(node.asked(3) == 1);
  CHECK(node.asked(1) == 0);
  node.hear(2, last);
  CHECK(node.check->verdict() == Verdict::none);
  node.hear(3, last);
  CHECK(node.check->verdict() == Verdict::original);
}

TEST_CASE("with one of three dead the other one's word is enough") {
  BootingNode node(last, 5, 3, true);
  node.hear(2, last);
  node.pass(200ms);
  CHECK(node.check->verdict() == Verdict::original);
}

TEST_CASE("a member that is still joining neither raises the confirmations that are needed nor gives one") {
  BootingNode node(last, 5, 4, true, true);
  SUBCASE("it is silent") {
    node.hear(2, last);
    node.pass(200ms);
    CHECK(node.check->verdict() == Verdict::original);
  }
  SUBCASE("it alone answers") {
    node.hear(4, last);
    node.pass(200ms);
    CHECK(node.check->verdict() == Verdict::none);
  }
  SUBCASE("it knows a later boot") {
    node.hear(4, {{5}, 50}, MemberState::dead);
    node.hear(2, last);
    node.pass(200ms);
    CHECK(node.check->verdict() == Verdict::behind);
  }
}

TEST_CASE("a node that has no others has nobody to ask") {
  CHECK(BootingNode(last, 5, 1).check->verdict() == Verdict::original);
}

TEST_CASE("a member that has missed the last boot says nothing against it") {
  BootingNode node(last, 5);
  node.hear(2, {{3}, 30});
  node.hear(3, {});
  CHECK(node.check->verdict() == Verdict::original);
}

TEST_CASE("a later boot that has ended shows that the directory is behind") {
  BootingNode node(last, 5);
  node.hear(2, last);
  node.hear(3, {{5}, 50}, MemberState::dead);
  CHECK(node.check->verdict() == Verdict::behind);
  CHECK(node.check->latest() == BootId{{5}, 50});
}

TEST_CASE("another boot of the same generation shows it too") {
  BootingNode node(last, 5);
  node.hear(2, {{4}, 41});
  node.hear(3, last);
  CHECK(node.check->verdict() == Verdict::behind);
}

TEST_CASE("a boot that still runs elsewhere is asked itself, and its answer shows that the directory is a copy") {
  for (const BootId& running : {last, BootId{{5}, 50}}) {  // the original's current boot, and a later one
    BootingNode node(last, 5);
    node.hear(2, running, MemberState::alive, 9);
    node.hear(3, running, MemberState::alive, 9);
    CHECK(node.check->verdict() == Verdict::none);
    CHECK(node.asked(9) == 1);
    node.hear(1, running, MemberState::alive, 9);
    CHECK(node.check->verdict() == Verdict::copy);
    CHECK(node.check->clone_message().find(to_string(at(9))) != std::string::npos);
  }
}

TEST_CASE("a crash that the others have not noticed yet costs a second where the node has moved, and none where not") {
  BootingNode moved(last, 5);
  moved.hear(2, last, MemberState::alive, 9);
  moved.hear(3, last, MemberState::alive, 9);
  moved.pass(900ms);
  CHECK(moved.check->verdict() == Verdict::none);
  moved.pass(300ms);
  CHECK(moved.check->verdict() == Verdict::original);

  BootingNode stayed(last, 5);
  stayed.hear(2, last, MemberState::alive, 1);
  stayed.hear(3, last, MemberState::alive, 1);
  CHECK(stayed.check->verdict() == Verdict::original);
}

TEST_CASE("the answer of a member that has joined since does not end a moved node's wait for the others") {
  BootingNode moved(last, 5, 5, true);
  moved.hear(2, last);
  moved.hear(6, last);
  moved.pass(10s);
  CHECK(moved.check->verdict() == Verdict::none);
  moved.hear(3, last);
  CHECK(moved.check->verdict() == Verdict::original);
}

TEST_CASE("a moved node that is known to be stale does not wait for members that may have left") {
  BootingNode moved(last, 5, 5, true);
  moved.hear(2, {{last.generation.value + 1}, 99});
  moved.pass(1100ms);
  CHECK(moved.check->verdict() == Verdict::behind);
}

TEST_CASE("where others are silent a node continues after a second in its old place, and later in another") {
  BootingNode stayed(last, 5);
  stayed.pass(1100ms);
  CHECK(stayed.check->verdict() == Verdict::unheard);
  BootingNode moved(last, 5, 3, true);
  moved.pass(50s);
  CHECK(moved.check->verdict() == Verdict::none);
  moved.pass(11s);
  CHECK(moved.check->verdict() == Verdict::unheard);
}

TEST_CASE("a copy that is started again and again does not grow into the original") {
  std::optional<BootId> told = last;
  for (std::uint64_t generation = 5; generation < 9; ++generation) {
    BootingNode copy(told, generation);
    copy.hear(2, {{6}, 60}, MemberState::dead);
    copy.hear(3, {{6}, 60}, MemberState::dead);
    CHECK(copy.check->verdict() == Verdict::behind);
  }
}

TEST_CASE("boots that an earlier release has run are the directory's own, though it has not kept them") {
  BootingNode node(std::nullopt, 5);
  node.hear(2, {{4}, 41});
  node.hear(3, {{4}, 41});
  CHECK(node.check->verdict() == Verdict::original);
}

TEST_CASE("answers to another question, of another cluster or of non-members count for nothing") {
  BootingNode node(last, 5);
  const wire::BootIdQuery good{.cluster = {9}, .speaker = {2}, .node = self, .question = 77, .life = {{9}, 9}};
  for (auto bad : {0, 1, 2, 3, 4}) {
    wire::BootIdQuery answer = good;
    if (bad == 0) answer.question = 78;
    if (bad == 1) answer.cluster = {8};
    if (bad == 2) answer.speaker = {4};
    if (bad == 3) answer.node = {2};
    if (bad == 4) answer.asks = true;
    node.check->on_answer(answer, node.now, node.out);
  }
  node.pass(1100ms);
  CHECK(node.check->verdict() == Verdict::unheard);
}

}  // namespace starling::recovery_tests
