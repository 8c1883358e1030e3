#include "histories.hpp"

#include <algorithm>
#include <array>

#include "sim/trial.hpp"

namespace starling::sim {

namespace {

std::vector<Violation> maintenance_seeds() {
  std::vector<Violation> found;
  for (std::uint64_t seed = 1; seed <= 20 && found.empty(); ++seed)
    found =
        run_trial({.seed = seed, .engine = EngineKind::memory, .maintenance = true, .collections = false}).violations;
  return found;
}

constexpr std::array all = std::to_array<PlantedHistory>({
    {Bug::seal_skipped, "reads", "two that missed the change read by lists that nobody writes to",
     read_behind_the_seal},
    {Bug::old_version_accepted, "reads", "one that missed the change writes where nobody reads", write_by_an_old_ring},
    {Bug::newcomer_read, "reads", "a read meets one that missed the write, and the newcomer", read_of_a_newcomer},
    {Bug::scan_mismatch_ignored, "reads", "a scan reads its page at a replica that missed a write",
     scan_of_a_stale_replica},
    {Bug::newcomer_not_awaited, "reads", "a newcomer reaches nobody who has the write", newcomer_left_behind},
    {Bug::transfer_from_one, "reads", "a newcomer's first source has missed the write", ignorant_source},
    {Bug::dropped_before_handed_over, "no loss", "one that has to go has a write to itself", write_at_one_who_left},
    {Bug::promise_forgotten, "one ring", "a proposal arrives late, after a higher one was accepted", two_proposers},
    {Bug::hint_dropped, "convergence", "a connection breaks under a delivery", delivery_that_was_lost},
    {Bug::hint_to_old_owner, "convergence", "what a node missed has moved when it is back", hint_for_a_former_owner},
    {Bug::seen_not_saved, "reads", "a replica restarts after a write that another one has missed",
     restart_between_writes},
    {Bug::late_commit_unowed, "convergence", "the first replica commits when its client has given up", late_commit},
    {Bug::unsynced_dot_forgotten, "no dot twice", "the power fails between sending and sync", dot_of_a_lost_sync},
    {Bug::unsynced_put_counted, "reads", "the power fails before the sync, and one replica has the put",
     acknowledged_before_the_sync},
    {Bug::suspect_asked_first, "availability", "a replica that others write through is frozen", frozen_replica},
    {Bug::silence_awaited, "availability", "a replica that is read is frozen", frozen_replica},
    {Bug::expired_by_own_clock, "expiry", "the sweeping replica's clock is a day fast", one_wrong_clock},
    {Bug::deadline_by_own_clock, "expiry", "the writer's clock is a day slow", one_wrong_clock},
    {Bug::expired_manifest_hidden, "expiry", "the chunk sweep reads a manifest just after its deadline",
     sweep_reads_expired_manifest},
    {Bug::deadline_not_restored, "expiry", "a deleted session is written back from a backup", rewound_session},
    {Bug::deadlines_not_saved, "expired rows go", "a value expires after a clean restart", expiry_after_clean_stop},
    {Bug::touch_overlooked, "expiry", "the sweeping replica has missed a touch", first_replica_missed_touch},
    {Bug::late_touch_confirmed, "expiry", "a touch commits after the sweep", touch_slower_than_sweep},
    {Bug::overwrite_by_clock, "overwrite", "the clocks go back between two overwrites",
     overwrite_after_clocks_go_back},
    {Bug::overwrite_keeps_unread, "availability", "many clients overwrite one key at once", overwrites_of_many_clients},
    {Bug::late_overwrite_applied, "overwrite", "a frozen node wakes with an old attempt", overwrite_at_frozen_node},
    {Bug::loser_uncovered, "overwrite", "the winner of two overwrites expires", winner_expires_before_loser},
    {Bug::delete_beats_overwrite, "overwrite", "a delete has not seen the last overwrite", delete_beside_overwrite},
    {Bug::retry_not_recorded, "retries", "a killed replica returns with an attempt", stranded_overwrite_returns},
    {Bug::retry_record_replaced, "retries", "a killed replica returns with an attempt", stranded_overwrite_returns},
    {Bug::stranded_attempt_kept, "retries", "a killed replica returns with an attempt", stranded_overwrite_returns},
    {Bug::retry_record_reaped_early, "retries", "a coordinator is frozen for minutes", overwrite_at_long_frozen_node},
    {Bug::forgotten_write_repeated, "retries", "all replicas restart before a retry", retry_after_all_restarted},
    {Bug::late_deadline_counts, "retries", "a frozen replica wakes with an attempt", expiring_put_at_frozen_replica},
    {Bug::late_overwrite_takes_unread, "retries", "a forwarded attempt is delayed", overwrite_in_delayed_connection},
    {Bug::recovering_peer_counted, "quorum", "a node stops beside a restored one", maintenance_seeds},
    {Bug::stop_judged_by_one_list, "quorum", "a node stops while the lists shrink", maintenance_seeds},
    {Bug::acted_on_first_look, "cost", "nothing goes wrong, but a way is slow", slow_way},
});

}  // namespace

std::optional<PlantedHistory> history_of(Bug bug) {
  for (const auto histories : {paxos_histories(), agreement_histories(), exclusion_histories(), collection_histories(),
                               overload_histories(), idempotency_histories(), site_histories(), attempt_histories(),
                               ageing_histories(), erasure_histories(), std::span<const PlantedHistory>(all)})
    for (const PlantedHistory& history : histories)
      if (history.bug == bug) return history;
  return std::nullopt;
}

}  // namespace starling::sim
