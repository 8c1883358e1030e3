// One history for each rule of per-key Paxos. Each returns whether the answers were linearizable.
#include "../../support/paxos_world.hpp"
#include "atomic/register.hpp"
#include "atomic/sweeper.hpp"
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
  world.ask(a, retry_of({.kind = Kind::remove, .request_id = 1}, 0s));  // raises the ceilings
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
  world.set_time(world.now_ms() + 10);
  const bool found = world.ask(a).value().found();
  world.set_time(world.now_ms() - 1);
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
  const std::uint64_t version = world.ask(a, {.kind = Kind::put, .version_min = 5'000'000'000}).value().version;
  world.ask(a, removal());
  world.sweep(a, {b, c});
  for (const NodeId node : {b, c}) world.restart(node, {});
  return !world.row(c).live() && world.propose(c, b, put("x")).value().version > version;
}

bool batch_without_a_replica(PaxosWorld& world) {
  delete_behind_a(world);
  world.sweep_batch(b, {c});
  return !world.propose(a, b).value().found();
}

bool batch_of_unequal_rows(PaxosWorld& world) {
  delete_behind_a(world);
  world.sweep_batch(b, {a, c});
  return !world.propose(a, b).value().found();
}

bool write_during_a_batch(PaxosWorld& world) {
  world.ask(a, {.kind = Kind::put, .value = "old", .ttl_ms = 1000});
  world.delay<wire::ExpiryReply>(c);
  world.sweep_batch(b, {a, c});
  const Outcome& written = world.propose(a, c, put("new"));
  world.release();
  return applied(written) && world.propose(b, c).value().value == "new";
}

bool batch_beside_a_slow_disk(PaxosWorld& world) {
  const std::uint64_t version = world.ask(a, put("old")).value().version;
  world.act(a, [&](Service& service, auto& view, auto& out) {  // the batch must not wait for a's ceiling
    service.with_sweeper(view, out, [&](Sweeper& sweeper) { sweeper.next_round(version - 1000); });
  });
  world.run_for(10ms);
  world.host(a).disk_stalled = true;
  world.propose(a, b, {.kind = Kind::put, .value = "x", .if_version = version});
  world.propose(b, c, removal());
  world.pull(b, a);
  world.sweep_batch(b, {a, c});
  world.release();
  return !world.propose(a, b).value().found();
}

template <bool stalled>
bool key_returns_after_a_batch(PaxosWorld& world) {
  const std::uint64_t version = world.ask(a, {.kind = Kind::put, .version_min = 5'000'000'000}).value().version;
  world.ask(a, removal());
  world.host(b).disk_stalled = world.host(c).disk_stalled = stalled;
  world.sweep_batch(a, {b, c});
  for (const NodeId node : {b, c}) {
    world.host(node).disk_stalled = false;
    world.restart(node, {});
    world.pull(a, node);
  }
  return (stalled || !world.row(c).live()) && world.propose(c, b, put("x")).value().version > version;
}

bool slow_clock_after_a_batch(PaxosWorld& world) {
  const std::uint64_t written_ms = world.now_ms();
  world.ask(a, {.kind = Kind::put, .value = "1", .ttl_ms = 1000});
  world.loses_batch_merges = true;
  world.sweep_batch(b, {a, c});
  world.set_time(written_ms);
  world.strand(a, c, increment());
  world.pull(b, c);
  return !world.propose(b, c).value().found() && world.propose(a, c).value().value != "2";
}

/// Stands for an exclusion: a's resync from c keeps its failed proposal if c has one from before the new version.
bool resync_during_a_batch(PaxosWorld& world) {
  delete_behind_a(world);
  const Epoch before = top_of(world.row(c)).value().ballot.epoch;
  world.set_replicas({b, c});
  world.loses_batch_merges = true;
  world.sweep_batch(b, {c});
  if (top_of(world.row(c)).value().ballot.epoch != before) return true;
  world.set_replicas({a, b, c});
  world.pull(c, a);
  return !world.propose(a, b).value().found();
}

bool adopted_increment(PaxosWorld& world) {
  world.delay<wire::AtomicAccept>(a);
  const Outcome& first = world.propose(a, b, increment());
  world.propose(b, a, increment());
  world.release();
  return applied(first) && world.ask(a).value().value == "2";
}

bool retry_before_finishing(PaxosWorld& world) {
  world.set_upgraded(false);
  for (std::uint64_t id = 1; id <= 40; ++id) world.ask(a, increment(id));
  return world.propose(c, b, increment(1)).value().value == "1" && world.ask(a).value().value == "40";
}

bool forgotten_retry(PaxosWorld& world) {
  for (std::uint64_t id = 1; id <= 40; ++id) world.ask(a, increment(id));
  world.skip(11min);
  world.ask(a, increment(41));
  world.ask(a, retry_of(increment(1), 11min));
  return world.ask(a).value().value == "41";
}

bool former_proposer(PaxosWorld& world) {
  world.ask(a, increment());
  world.propose(c, b, increment());
  return world.propose(a, b, increment()).value().value == "3";
}

/// x must outrank y, whichever way a tie would go.
bool two_successors(PaxosWorld& world) {
  world.ask(a, put("old"));
  world.strand(c, b, put("y"));
  world.propose(a, b, put("x"));
  return top_of(world.row(a)).value().ballot > top_of(world.row(c)).value().ballot;
}

bool lost_successor(PaxosWorld& world) {
  world.ask(a, put("old"));
  const std::uint64_t round = top_of(world.row(a)).value().ballot.round;
  world.host(a).service->on_rows_lost();
  world.ask(a, put("x"));
  return top_of(world.row(a)).value().ballot.round != round;  // a lost proposal of that round may still be in flight
}

bool late_attempt_of_a_session(PaxosWorld& world) {
  for (const std::uint64_t sequence : {1, 2, 1}) world.ask(a, in_session(7, sequence));
  return world.ask(a).value().value == "2";
}

/// The key is created and deleted. After `meanwhile`, an attempt of the first write must not create it again.
bool stays_deleted(PaxosWorld& world, const wire::AtomicOperation& attempt, const std::function<void()>& meanwhile) {
  world.ask(a, increment(1));
  world.ask(a, removal());
  meanwhile();
  world.ask(d, attempt);
  return !world.ask(a).value().found();
}

bool retry_after_a_sweep(PaxosWorld& world) {
  return stays_deleted(world, retry_of(increment(1), 30s), [&] { world.sweep(a, {b, c}, 30s); });
}

bool retry_after_a_jump(PaxosWorld& world) {
  return stays_deleted(world, retry_of(increment(1), 1s), [&] {
    world.set_time(world.now_ms() + 1h / 1ms);
    world.sweep(a, {b, c}, 1s);
  });
}

bool attempt_in_a_frozen_node(PaxosWorld& world) {
  return stays_deleted(world, increment(1), [&] {
    world.skip(2min, d);
    world.sweep(a, {b, c}, 0s);
  });
}

bool retry_after_a_restore(PaxosWorld& world) {
  world.ask(a, increment(1));
  const auto saved = world.ask(a, {.wants_receipts = true}).value();
  PaxosWorld restored;
  restored.ask(a, {.kind = Kind::put, .value = saved.value, .receipts = saved.receipts});
  return restored.ask(a, retry_of(increment(1), 1s)).value().value == "1";
}

/// The first attempt has created the key on a alone, after a delete that only a has.
bool retried_comparison(PaxosWorld& world) {
  world.ask(a, put("old"));
  world.strand(a, b, removal());
  wire::AtomicOperation first = create("x");
  first.request_id = 1;
  world.strand(a, b, first);
  const bool answer = applied(world.propose(b, c, retry_of(first, 1s)));
  return answer == (world.propose(a, b).value().value == "x");
}

bool restarted_witness(PaxosWorld& world) {
  const storage::MemoryEngine snapshot = world.host(b).disk;
  world.propose(a, b, create("x"));
  world.skip(1s);
  world.restart(a);
  world.host(b).disk = snapshot;
  world.restart(b);
  return !applied(world.propose(c, b, create("y")));
}

/// b has forgotten its vote, and knows only that it may have.
bool unadmitted_acceptor(PaxosWorld& world) {
  return late_accept_after(world, [&] {
    world.host(b).disk = {};
    world.host(b).admitted = false;
    world.restart(b, {});
  });
}

/// The accept of a's former self would make x look chosen by a and b.
bool accept_of_a_former_self(PaxosWorld& world) {
  world.delay<wire::AtomicAccept>(a);
  world.propose(a, b, create("x"));
  world.host(a).disk = {};
  world.restart(a);
  world.admit(a);
  world.release();
  const bool found = world.propose(b, c).value().found();
  return world.propose(a, c).value().found() == found;
}

bool write_behind_the_watched_replica(PaxosWorld& world) {
  const Outcome& watch = world.watch(d, world.ask(a, put("x")).value().version);
  world.propose(c, b, put("y"));
  return watch && watch->value == "y";
}

bool poller_beside_a_waiter(PaxosWorld& world) {
  world.ask(a, acquire("holder"));
  world.ask(b, acquire("waiter"));
  world.ask(a, release_of("holder"));
  return world.ask(c, create("poller")).value().value == "waiter";
}

bool is_stale(const Outcome& read) { return read && read->value != "new"; }

/// a and b choose a new value. b's disk then loses it, and so agrees with c again.
void lose_vote_of_b(PaxosWorld& world) {
  world.ask(a, put("old"));
  const storage::MemoryEngine snapshot = world.host(b).disk;
  world.propose(a, b, put("new"));
  world.host(b).disk = snapshot;
}

template <NodeId reader, NodeId peer>
bool read_after_a_rollback(PaxosWorld& world) {
  lose_vote_of_b(world);
  world.restart(b);
  world.skip(1min);
  return !is_stale(world.propose(reader, peer));
}

template <NodeId reader, NodeId peer>
bool read_after_a_lost_vote(PaxosWorld& world) {
  lose_vote_of_b(world);
  world.set_replicas({reader, peer, a});  // a's record of the vote is void in the new version
  world.restart(b);
  return world.ask(reader).value().value == "new";
}

template <bool learns_ring>
bool read_at_a_former_owner(PaxosWorld& world) {
  world.ask(a, put("old"));
  world.keep_ring(a);
  world.set_replicas({d, b, c});
  world.propose(c, d, put("new"));
  world.host(a).reads_stalled = true;
  const Outcome& read = world.propose(a, b);
  if (learns_ring) world.host(a).old_ring.reset();
  world.release();
  return !is_stale(read);
}

bool read_during_a_move(PaxosWorld& world) {
  world.ask(a, put("old"));
  world.set_replicas({a, b, c}, {d, b, c});
  for (const NodeId node : {a, b}) world.keep_ring(node);
  world.set_replicas({d, b, c});
  world.propose(c, d, put("new"));
  return !is_stale(world.propose(a, b));
}

bool read_at_a_stale_replica(PaxosWorld& world) {
  world.ask(a, put("old"));
  world.propose(a, b, put("new"));
  return world.propose(c, b).value().value == "new";
}

bool query_repeated_after_a_write(PaxosWorld& world) {
  world.ask(a, put("old"));
  const auto first = world.ask(b, query({"get", "key"})).value();
  world.propose(c, b, put("new"));
  return world.ask_again(b, query({"get", "key"}), first).value().value.contains("new");
}

bool query_repeated_after_the_deadline(PaxosWorld& world) {
  world.ask(a, {.kind = Kind::put, .ttl_ms = 10});
  const auto first = world.ask(b, query({"get", "key"})).value();
  world.set_time(world.now_ms() + 10);
  return world.ask_again(b, query({"get", "key"}), first).value().value.contains("$-1");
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
    history<batch_without_a_replica>(Bug::batch_by_majority, "a batch cannot reach a failed proposal"),
    history<batch_of_unequal_rows>(Bug::batch_ignores_digests, "a batch meets a failed proposal"),
    history<write_during_a_batch>(Bug::batch_without_promise, "a key is written after a batch has compared it"),
    history<batch_beside_a_slow_disk>(Bug::batch_overtakes_accept, "a failed proposal is stored after a batch"),
    history<key_returns_after_a_batch<false>>(Bug::batch_below_version, "a key is created again after a batch"),
    history<key_returns_after_a_batch<true>>(Bug::batch_above_ceiling, "replicas restart during a batch"),
    history<slow_clock_after_a_batch>(Bug::batch_erases_value, "a replica misses a batch, and its clock goes back"),
    history<resync_during_a_batch>(Bug::batch_erases_old_proposal, "a member resyncs from one that missed a batch"),
    history<swept_key_returns>(Bug::version_restarted, "a swept key is created again"),
    history<adopted_increment>(Bug::receipt_ignored, "a rival completes an outbid increment"),
    history<retry_before_finishing>(Bug::receipt_not_cached, "a retry follows many other writes during an upgrade"),
    history<former_proposer>(Bug::reused_ballot_unguarded, "a proposer returns after another has written the key"),
    history<two_successors>(Bug::foreign_ballot_reused, "two nodes follow the same proposal"),
    history<lost_successor>(Bug::ballot_reused_after_loss, "a proposer recovers an older row"),
    history<repaired_proposal>(Bug::copy_counted_as_vote, "repair brings an outbid proposal to a majority"),
    history<retried_comparison>(Bug::retry_only_read, "a retry fails its comparison beside its first attempt"),
    history<late_attempt_of_a_session>(Bug::late_sequence_applied, "an attempt follows its session's next write"),
    history<retry_after_a_sweep>(Bug::swept_within_window, "a retry follows the key's deletion"),
    history<retry_after_a_jump>(Bug::forgotten_by_clock_jump, "all clocks jump ahead before a retry"),
    history<attempt_in_a_frozen_node>(Bug::stall_overlooked, "a node wakes with an attempt for a swept key"),
    history<retry_after_a_restore>(Bug::receipts_not_restored, "a retry reaches a restored cluster"),
    history<restarted_witness>(Bug::witness_not_saved, "an acceptor returns to a snapshot after its witness restarted"),
    history<unadmitted_acceptor>(Bug::voted_before_admission, "an old accept reaches a new incarnation"),
    history<accept_of_a_former_self>(Bug::former_round_continued, "an accept outlives its sender's incarnation"),
    history<write_behind_the_watched_replica>(Bug::subscribed_at_one, "the first replica misses a watched write"),
    history<poller_beside_a_waiter>(Bug::queue_ignored, "a client polls for a lock that another waits for"),
    history<forgotten_retry>(Bug::forgotten_retry_applied, "a retry comes after its receipt has expired"),
    history<read_after_a_rollback<b, c>>(Bug::learned_without_vote, "a replica reads after its rollback"),
    history<read_after_a_rollback<c, b>>(Bug::confirmed_without_vote, "a replica confirms after its rollback"),
    history<read_after_a_lost_vote<b, c>>(Bug::learned_after_crash, "a replica reads after a crash has cost its vote"),
    history<read_after_a_lost_vote<c, b>>(Bug::confirmed_after_crash,
                                          "a replica confirms after a crash has cost its vote"),
    history<read_at_a_former_owner<true>>(Bug::learned_across_versions, "a former owner learns the ring during a read"),
    history<read_at_a_former_owner<false>>(Bug::confirmed_across_versions, "a former owner reads by its old ring"),
    history<read_during_a_move>(Bug::learned_from_minority, "two replicas have missed the end of a move"),
    history<repaired_proposal>(Bug::learned_without_proof, "a reader holds an outbid proposal"),
    history<repaired_proposal>(Bug::confirmed_without_proof, "a peer holds a copy of an outbid proposal"),
    history<read_at_a_stale_replica>(Bug::confirmed_other_row, "a reader has missed a write"),
    history<clocks_go_back>(Bug::learned_expiry, "the time goes back between two reads"),
    history<query_repeated_after_a_write>(Bug::earlier_read_trusted, "a write between two queries misses the peer"),
    history<query_repeated_after_the_deadline>(Bug::earlier_read_never_expires, "a value expires between two queries"),
};

}  // namespace
}  // namespace starling::atomic::test

std::span<const starling::sim::PlantedHistory> starling::sim::paxos_histories() { return atomic::test::histories; }
