// The power fails at all nodes just after a write, and damage makes one voter's last log block look like a torn write.
#include <doctest/doctest.h>

#include "../../support/known_fault.hpp"
#include "../../support/paxos_world.hpp"

namespace starling::atomic::test {
namespace {

struct BlackoutWorld : PaxosWorld {
  BlackoutWorld() {
    propose(a, b, increment(1));
    pull(a, c);
    const storage::MemoryEngine before_vote = host(b).disk;
    propose(a, b, increment(2));
    host(b).disk = before_vote;
    for (const NodeId node : {a, b, c}) restart(node, {});
  }
};

TEST_CASE_FIXTURE(BlackoutWorld, "after a blackout a round waits for a slow replica that has the only vote") {
  set_replicas({c, b, a});
  for (const NodeId node : {a, b, c}) host(node).reaches = {a, b, c};
  delay<wire::AtomicPromise>(a);
  const Outcome& outcome = ask(c, increment(3));
  release();
  run_for(1s);
  CHECK(outcome.value().value == "3");
}

TEST_CASE_FIXTURE(BlackoutWorld, "after a blackout a round waits for a starting replica that has the only vote") {
  set_replicas({c, b, a});
  delay<wire::AtomicSyncReply>(b, c);
  restart(a, {a, b, c});
  for (const NodeId node : {b, c}) host(node).reaches = {a, b, c};
  const Outcome& outcome = ask(c, increment(3));
  run_for(200ms);
  release();
  run_for(1s);
  CHECK(outcome.value().value == "3");
}

TEST_CASE_FIXTURE(BlackoutWorld, "a lost vote is noticed while the other voter is unreachable") {
  const Outcome& outcome = propose(c, b, increment(3));
  check_known_fault("damage to the end of the log in a blackout can lose a vote on an atomic key",
                    !outcome || outcome->value == "3");
}

}  // namespace
}  // namespace starling::atomic::test
