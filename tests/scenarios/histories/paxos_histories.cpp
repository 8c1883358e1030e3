// One history for each rule of per-key Paxos. Each returns whether the answers were linearizable.
#include "../../support/paxos_world.hpp"
#include "histories.hpp"

namespace starling::atomic::test {
namespace {

bool applied(const Outcome& outcome) { return outcome && outcome->applied; }

/// a's accept reaches b after b and c have chosen another value, and after `meanwhile`.
bool late_accept_after(PaxosWorld& world, const std::function<void()>& meanwhile) {
  world.delay<wire::AtomicAccept>(a);
  const Outcome& first = world.propose(a, b, create("x"));
  const Outcome& second = world.propose(c, b, create("y"));
  meanwhile();
  world.release();
  return !applied(first) && applied(second);
}

bool late_accept(PaxosWorld& world) {
  return late_accept_after(world, [] {});
}

bool restarted_acceptor(PaxosWorld& world) {
  return late_accept_after(world, [&] { world.restart(b, {}); });
}

bool recovered_acceptor(PaxosWorld& world) {
  return late_accept_after(world, [&] {
    world.host(b).disk = {};
    world.restart(b);
    world.pull(c, b);
    world.host(b).recovering.clear();
  });
}

bool recovering_acceptor(PaxosWorld& world) {
  return late_accept_after(world, [&] {
    world.host(b).disk = {};
    world.host(b).recovering = {PartitionId{}};
    world.restart(b, {});
  });
}

bool late_promise(PaxosWorld& world) {
  world.delay<wire::AtomicPromise>(b);
  const Outcome& first = world.propose(a, b, create("x"));
  const Outcome& second = world.propose(c, a, create("y"));
  world.release();
  return applied(first) != applied(second);
}

bool slow_acceptor(PaxosWorld& world) {
  world.ask(a, removal());  // raises the ceilings
  world.host(b).disk_stalled = true;
  const Outcome& first = world.propose(a, b, create("x"));
  const Outcome& second = world.propose(c, b, create("y"));
  world.release();
  return applied(first) != applied(second);
}

/// x is copied to `third` although y has outbid it. Only one of them may ever be read.
bool copied_proposal(PaxosWorld& world, NodeId third) {
  world.strand(a, b, create("x"));
  world.strand(c, b, create("y"));
  if (third == d) world.set_replicas({a, d, c});
  world.pull(a, third);
  const Bytes first = world.propose(a, third).value().value;
  return world.propose(c, third).value().value == first;
}

bool repaired_proposal(PaxosWorld& world) { return copied_proposal(world, b); }
bool transferred_proposal(PaxosWorld& world) { return copied_proposal(world, d); }

bool promise_left_behind(PaxosWorld& world) {
  for (int round = 0; round < 3; ++round) world.strand(c, b, create("y"));
  world.set_replicas({a, d, c});
  return applied(world.propose(a, d, create("x"))) && world.propose(c, d).value().value == "x";
}

bool write_to_the_old_list(PaxosWorld& world) {
  world.set_replicas({a, b, c}, {a, d, c});
  const bool written = applied(world.propose(a, b, put("x")));
  world.set_replicas({a, d, c});
  return world.propose(c, d).value().found() == written;
}

bool read_from_the_old_list(PaxosWorld& world) {
  world.ask(a, put("x"));
  world.set_replicas({a, b, c}, {d, b, c});
  world.pull(a, d);
  world.host(d).disk_stalled = true;
  world.host(a).reaches = {b, d};
  world.ask(a, put("y"));
  const Outcome first = world.propose(b, a);
  world.restart(a, {});
  world.set_replicas({d, b, c});
  world.host(d).disk_stalled = false;
  world.restart(d, {c});
  return world.propose(c, d).value().value == (first ? first->value : "x");
}

bool rollback_of(PaxosWorld& world, NodeId voter) {
  const storage::MemoryEngine snapshot = world.host(voter).disk;
  const Outcome& first = world.propose(a, b, create("x"));
  world.host(voter).disk = snapshot;
  world.restart(voter);
  return applied(first) && !applied(world.propose(c, voter, create("y")));
}

bool forgotten_vote(PaxosWorld& world) { return rollback_of(world, b); }
bool forgotten_proposal(PaxosWorld& world) { return rollback_of(world, a); }

bool failed_comparison(PaxosWorld& world) {
  world.strand(a, b, create("x"));
  return world.propose(a, b, create("y")).value().value == "x" && world.propose(c, b).value().value == "x";
}

bool clocks_go_back(PaxosWorld& world) {
  world.ask(a, {.kind = Kind::put, .ttl_ms = 10});
  world.time.earliest = {10};
  const bool found = world.ask(a).value().found();
  world.time.earliest = {9};
  return !found && !world.ask(a).value().found();
}

/// Leaves a failed update of the key on a alone, and deletes the key.
void delete_behind_a(PaxosWorld& world) {
  const std::uint64_t version = world.ask(a, put("old")).value().version;
  world.strand(a, b, {.kind = Kind::put, .value = "x", .if_version = version});
  world.propose(b, c, removal());
}

bool sweep_without_a_replica(PaxosWorld& world) {
  delete_behind_a(world);
  world.sweep(b, {c});
  return !world.propose(a, b).value().found();
}

bool late_handover(PaxosWorld& world) {
  delete_behind_a(world);
  world.set_replicas({d, b, c});
  world.sweep(b, {c, d});
  world.pull(a, b);
  return !world.propose(b, c).value().found();
}

bool swept_key_returns(PaxosWorld& world) {
  const std::uint64_t version = world.ask(a, {.kind = Kind::put, .version_min = 5'000'000}).value().version;
  world.ask(a, removal());
  world.sweep(a, {b, c});
  for (const NodeId node : {b, c}) world.restart(node, {});
  return !world.row(c).live() && world.propose(c, b, put("x")).value().version > version;
}

bool adopted_increment(PaxosWorld& world) {
  world.delay<wire::AtomicAccept>(a);
  const Outcome& first = world.propose(a, b, increment());
  world.propose(b, a, increment());
  world.release();
  return applied(first) && world.ask(a).value().value == "2";
}

bool retry_after(PaxosWorld& world, const std::vector<NodeId>& replaced) {
  for (std::uint64_t id = 1; id <= 40; ++id) world.ask(a, increment(id));
  for (const NodeId node : replaced) {
    world.host(node).disk = {};
    world.restart(node);
    world.pull(a, node);
    world.host(node).recovering.clear();
  }
  return world.propose(c, b, increment(1)).value().value == "1" && world.ask(a).value().value == "40";
}

bool late_retry(PaxosWorld& world) { return retry_after(world, {}); }
bool retry_after_recoveries(PaxosWorld& world) { return retry_after(world, {b, c}); }

bool retry_after_a_move(PaxosWorld& world) {
  for (std::uint64_t id = 1; id <= 40; ++id) world.propose(a, b, increment(id));
  world.set_replicas({a, b, c}, {d, b, c});
  world.announce_ring(d);
  world.pull(a, d);
  world.set_replicas({d, b, c});
  return world.propose(d, c, increment(1)).value().value == "1";
}

bool receipts_only_copied(PaxosWorld& world) {
  for (std::uint64_t id = 1; id <= 32; ++id) world.propose(a, b, increment(id));
  world.strand(a, b, increment(33));  // begins to retire the first receipts
  world.restart(c);
  world.pull(a, c);
  world.propose(a, c, increment(34));
  world.restart(c, {});
  return world.propose(c, b, retry_of(increment(1), 1min)).value().value == "1";
}

bool forgotten_retry(PaxosWorld& world) {
  for (std::uint64_t id = 1; id <= 40; ++id) world.ask(a, increment(id));
  world.skip(11min);
  world.ask(a, retry_of(increment(1), 11min));
  return world.ask(a).value().value == "40";
}

template <bool (*is_linearizable)(PaxosWorld&)>
constexpr sim::PlantedHistory history(Bug bug, std::string_view what) {
  return {bug, "linearizability", what, []() -> std::vector<sim::Violation> {
            PaxosWorld world;
            if (is_linearizable(world)) return {};
            return {{"linearizability", "no order of the operations explains the answers"}};
          }};
}

constexpr std::array histories{
    history<late_accept>(Bug::accept_unguarded, "an accept arrives after a higher round"),
    history<late_promise>(Bug::own_accept_unguarded, "a proposer votes for a rival while it prepares"),
    history<slow_acceptor>(Bug::prepare_overtakes_accept, "a prepare arrives while an accept waits for the disk"),
    history<repaired_proposal>(Bug::read_ignores_promise, "repair brings an outbid proposal to a majority"),
    history<transferred_proposal>(Bug::read_ignores_version, "a new replica fetches an outbid proposal"),
    history<promise_left_behind>(Bug::ballot_without_version, "a replica leaves with the only other promise"),
    history<read_from_the_old_list>(Bug::prepared_by_one_list, "a read meets a write that the next list never gets"),
    history<write_to_the_old_list>(Bug::accepted_by_one_list, "a write reaches one replica of the next list"),
    history<restarted_acceptor>(Bug::ceiling_forgotten, "an old accept arrives after a restart"),
    history<recovered_acceptor>(Bug::ceiling_not_fetched, "an old accept arrives after a recovery"),
    history<recovering_acceptor>(Bug::voted_while_recovering, "an old accept arrives during a recovery"),
    history<forgotten_vote>(Bug::vote_not_witnessed, "an acceptor returns to a snapshot"),
    history<forgotten_proposal>(Bug::proposal_not_witnessed, "a proposer returns to a snapshot"),
    history<failed_comparison>(Bug::comparison_not_rewritten, "a comparison fails against an unfinished write"),
    history<clocks_go_back>(Bug::expiry_not_written, "the time goes back between two reads"),
    history<sweep_without_a_replica>(Bug::swept_by_majority, "an unreachable replica holds a failed proposal"),
    history<late_handover>(Bug::former_owner_joined, "a former owner holds a failed proposal for a swept key"),
    history<swept_key_returns>(Bug::version_restarted, "a swept key is created again"),
    history<adopted_increment>(Bug::receipt_ignored, "a rival completes an outbid increment"),
    history<late_retry>(Bug::receipt_not_cached, "a retry follows many other writes"),
    history<retry_after_recoveries>(Bug::receipts_not_fetched, "a retry follows the recovery of two disks in turn"),
    history<retry_after_a_move>(Bug::receipts_left_behind, "a retry meets a new replica and one that missed the write"),
    history<receipts_only_copied>(Bug::receipt_not_stored, "a replica restarts with copied receipts"),
    history<forgotten_retry>(Bug::forgotten_retry_applied, "a retry comes after its receipt has expired"),
};

}  // namespace
}  // namespace starling::atomic::test

std::span<const starling::sim::PlantedHistory> starling::sim::paxos_histories() { return atomic::test::histories; }
