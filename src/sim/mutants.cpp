#include "sim/mutants.hpp"

#include <algorithm>
#include <array>

namespace starling::sim {

namespace {

constexpr bool needs_history = true;

constexpr std::array all = std::to_array<Mutant>({
    {Bug::actor_reused, "actor_reused", "an actor that is in doubt goes on issuing dots"},
    {Bug::smaller_sibling_dropped, "smaller_sibling_dropped", "a join keeps the greatest sibling only"},
    {Bug::overwritten_kept, "overwritten_kept", "a put leaves in place what its context covers"},
    {Bug::noted_before_merged, "noted_before_merged", "a merge takes new values for old ones"},
    {Bug::digest_over_values, "digest_over_values", "equal values of different writes have one digest"},
    {Bug::tombstone_dropped, "tombstone_dropped", "a row goes as soon as nothing in it lives"},
    {Bug::uncovered_row_current, "uncovered_row_current", "a row that damage uncovers gets the newest context"},
    {Bug::seen_not_saved, "seen_not_saved", "a merge saves its row, but not that its dots were seen", needs_history},
    {Bug::batch_not_undone, "batch_not_undone", "a failed batch leaves its traces in memory"},
    {Bug::digest_outdated, "digest_outdated", "the remembered digest of a key stays when the key changes"},
    {Bug::generation_not_saved, "generation_not_saved", "each start is the first one"},
    {Bug::leaf_not_updated, "leaf_not_updated", "a merge leaves the Merkle tree as it was"},
    {Bug::tombstone_counted, "tombstone_counted", "tombstones add to the Merkle tree as values do"},
    {Bug::reaped_without_proof, "reaped_without_proof", "a tombstone goes when one other replica has seen it"},
    {Bug::full_disk_not_started, "full_disk_not_started", "a node needs room on its disk to start"},
    {Bug::unsynced_dot_forgotten, "unsynced_dot_forgotten",
     "a node that sent before its sync keeps its actors in a crash", needs_history},
    {Bug::acknowledged_early, "acknowledged_early", "a merge is acknowledged before its commit"},
    {Bug::old_version_accepted, "old_version_accepted", "a replica does not care by which ring it is asked",
     needs_history},
    {Bug::hint_dropped, "hint_dropped", "a hint goes when it is sent, and not when it has arrived", needs_history},
    {Bug::hint_to_old_owner, "hint_to_old_owner", "a hint of a partition that has moved is not readdressed",
     needs_history},
    {Bug::seen_joined_before_rows, "seen_joined_before_rows", "a pull claims its rows before it has them"},
    {Bug::acted_on_first_look, "acted_on_first_look", "what a replica lacks is sent though it is on its way",
     needs_history},
    {Bug::transfer_from_one, "transfer_from_one", "a newcomer takes any one replica's word for all there is",
     needs_history},
    {Bug::dropped_before_handed_over, "dropped_before_handed_over", "a former owner keeps nothing for the next",
     needs_history},
    {Bug::not_found_without_context, "not_found_without_context", "a read that finds nothing has no context"},
    {Bug::context_over_unread, "context_over_unread", "a put's context covers siblings that its client never read"},
    {Bug::read_by_one_fewer, "read_by_one_fewer", "R-1 answers are enough"},
    {Bug::write_by_one_fewer, "write_by_one_fewer", "W-1 acknowledgements are enough"},
    {Bug::mismatch_ignored, "mismatch_ignored", "a read's first answer stands, whatever the digests say"},
    {Bug::forwarded_twice, "forwarded_twice", "a forwarded write that was not answered is forwarded again"},
    {Bug::doubt_called_refusal, "doubt_called_refusal", "a write in doubt is reported as refused"},
    {Bug::newcomer_read, "newcomer_read", "reads go by the next lists as soon as a change begins", needs_history},
    {Bug::suspect_asked_first, "suspect_asked_first", "a write is forwarded to a suspected replica before the others",
     needs_history},
    {Bug::silence_awaited, "silence_awaited", "a read waits for a silent replica, and asks no other", needs_history},
    {Bug::late_commit_unowed, "late_commit_unowed", "a write that is committed after its deadline is owed to nobody",
     needs_history},
    {Bug::unsynced_put_counted, "unsynced_put_counted", "the first replica counts itself before its sync",
     needs_history},
    {Bug::suspicion_not_refuted, "suspicion_not_refuted", "an accusation is heard and not answered"},
    {Bug::copy_not_noticed, "copy_not_noticed", "another process with our identity is taken for ourselves"},
    {Bug::dead_forgotten, "dead_forgotten", "nobody gossips to the dead"},
    {Bug::promise_forgotten, "promise_forgotten", "a vote is given to a ballot below the one that was promised",
     needs_history},
    {Bug::seal_skipped, "seal_skipped", "a change ends while the old lists may still be read", needs_history},
    {Bug::newcomer_not_awaited, "newcomer_not_awaited", "newcomers are read before they hold what they own",
     needs_history},
    {Bug::stale_policy_trusted, "stale_policy_trusted", "a change of users is judged by a policy that may be stale"},
    {Bug::expired_by_own_clock, "expired_by_own_clock", "a node's own clock decides that a deadline has passed"},
    {Bug::deadline_by_own_clock, "deadline_by_own_clock", "a node's own clock sets deadlines"},
    {Bug::expired_shown, "expired_shown", "reads show expired values until they are removed"},
    {Bug::expired_not_hashed, "expired_not_hashed", "expired values leave the Merkle tree"},
    {Bug::expiry_covers_siblings, "expiry_covers_siblings", "an expired value's tombstone replaces its siblings too"},
    {Bug::expired_manifest_hidden, "expired_manifest_hidden",
     "the chunk sweep does not see expired manifests", needs_history},
    {Bug::deadline_not_restored, "deadline_not_restored", "a rewound value becomes permanent", needs_history},
    {Bug::deadlines_not_saved, "deadlines_not_saved",
     "a clean stop saves the Merkle trees without their deadlines", needs_history},
    {Bug::touch_overlooked, "touch_overlooked",
     "a replica removes expired values without asking the others", needs_history},
    {Bug::touch_hits_other_values, "touch_hits_other_values", "a touch applies to values that it has not read"},
    {Bug::late_touch_confirmed, "late_touch_confirmed",
     "a touch is acknowledged after its value may have been removed", needs_history},
    {Bug::overwrite_by_clock, "overwrite_by_clock",
     "an overwrite ignores what it has read, so clocks order it", needs_history},
    {Bug::overwrite_keeps_unread, "overwrite_keeps_unread",
     "an overwrite leaves what its replica has received since the read", needs_history},
    {Bug::late_overwrite_applied, "late_overwrite_applied",
     "a late attempt of a retried overwrite replaces newer values", needs_history},
    {Bug::loser_shown, "loser_shown", "reads show all concurrent overwrites"},
    {Bug::loser_uncovered, "loser_uncovered",
     "removing an expired winner uncovers the overwrite that it beat", needs_history},
    {Bug::delete_beats_overwrite, "delete_beats_overwrite",
     "a tombstone hides a concurrent overwrite until it is reaped", needs_history},
    {Bug::silent_link_kept, "silent_link_kept", "a connection that says nothing any more is not given up"},
});

}  // namespace

std::span<const Mutant> mutants() { return all; }

const Mutant* find_mutant(std::string_view name) {
  const auto found = std::ranges::find(all, name, &Mutant::name);
  return found == all.end() ? nullptr : &*found;
}

void plant(Bug bug) { planted_bug = bug; }

}  // namespace starling::sim
