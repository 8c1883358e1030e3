// The power fails at all nodes just after a write, and one voter's disk loses its vote without a trace.
#include <doctest/doctest.h>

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

}  // namespace
}  // namespace starling::atomic::test
