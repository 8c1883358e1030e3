#include "world.hpp"

/// A put that storage tells of before its sync.
namespace starling::coordinator::test {
namespace {

struct Syncing : World {
  explicit Syncing(port::QuorumLevel w = {}) {
    put("k", "v", w);
    storage_answers(stored.front().ticket.number, storage::UnsyncedPut{"the object"});
  }
  void synced() {
    storage_answers(storage::PutAnswer{.dot = a1, .siblings = 1, .context = seen({a1}), .object = "the object"});
  }
  void votes(NodeId node, std::optional<ErrorCode> refusal = {}) {
    wire::MergeReply vote{.request = sent_to<wire::MergeRequest>(node).request};
    if (refusal) vote.error = Error{*refusal, "no"};
    reply(node, vote);
  }
  std::size_t merges() const { return sent<wire::MergeRequest>().size(); }
};

}  // namespace

TEST_CASE_FIXTURE(Syncing, "an unsynced put goes to the other replicas at once, and not again after the sync") {
  CHECK(sent_to<wire::MergeRequest>(second).object == "the object");
  CHECK(sent_to<wire::MergeRequest>(third).object == "the object");
  synced();
  CHECK(merges() == 2);
  CHECK(stored.empty());
  CHECK(answers.empty());
  votes(third);
  CHECK(answer<port::PutReply>().siblings == 1);
}

TEST_CASE_FIXTURE(Syncing, "votes before our own sync count, and decide nothing until it is over") {
  votes(second);
  votes(third);
  CHECK(answers.empty());
  synced();
  CHECK(answer<port::PutReply>().siblings == 1);
  CHECK(stored.empty());
}

TEST_CASE("at W = 1 an unsynced put is not done") {
  Syncing world(level(1));
  CHECK(world.answers.empty());
  world.synced();
  CHECK(world.answer<port::PutReply>().siblings == 1);
}

TEST_CASE_FIXTURE(Syncing, "replicas that fail during our sync leave the put in doubt, and are owed it") {
  votes(second, ErrorCode::disk_full);
  lose(third);
  CHECK(answers.empty());
  synced();
  CHECK(failure() == ErrorCode::in_doubt);
  REQUIRE(stored.size() == 2);
  CHECK(stored_first<storage::KeepHint>().target == second);
}

TEST_CASE_FIXTURE(Syncing, "a sync that fails or does not end leaves the put in doubt, whatever the others have") {
  votes(second);
  votes(third);
  SUBCASE("it fails") { storage_answers(fail(ErrorCode::storage_failed, "no")); }
  SUBCASE("it does not end") { pass(2s); }
  CHECK(failure() == ErrorCode::in_doubt);
}

TEST_CASE_FIXTURE(Syncing, "a replica that goes by another ring is asked again after our sync") {
  votes(second, ErrorCode::stale_ring);
  votes(third, ErrorCode::stale_ring);
  pass(100ms);
  CHECK(merges() == 2);
  synced();
  CHECK(merges() == 4);
  votes(second);
  CHECK(answer<port::PutReply>().siblings == 1);
}

TEST_CASE_FIXTURE(Syncing, "where the ring changes during our sync, the put goes on under the new one") {
  votes(third);
  ring = ring_of({us, second, stranger}, Epoch{6});
  on_ring();
  synced();
  CHECK(answers.empty());
  CHECK(sent_to<wire::MergeRequest>(stranger).epoch == Epoch{6});
  votes(stranger);
  CHECK(answer<port::PutReply>().siblings == 1);
}

}  // namespace starling::coordinator::test
