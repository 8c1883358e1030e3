#pragma once

#include <cstdint>

namespace starling {

/// Ways of getting it wrong, each planted in one line at the place where it is decided. The
/// simulator switches one on at a time and must notice: that is what its checks are trusted for.
///
/// Everywhere else planted() is false while the program is compiled, so that no bug, no switch and
/// no state is left of it. Only .cpp files ask, and those are compiled twice: they are the `planted`
/// lists in src/*/meson.build. No program has both (tests/lint/planted.py). What each bug does is
/// told in sim/mutants.cpp.
enum class Bug : std::uint8_t {
  none,

  // causal
  actor_reused,
  smaller_sibling_dropped,
  overwritten_kept,
  noted_before_merged,
  digest_over_values,
  baselines_numbered,
  lower_entry_omitted,
  baseline_name_ignored,

  // storage
  stripped_before_adopted,
  tombstone_dropped,
  uncovered_row_current,
  seen_not_saved,
  batch_not_undone,
  digest_outdated,
  generation_not_saved,
  leaf_not_updated,
  tombstone_counted,
  reaped_without_proof,
  full_disk_not_started,
  unsynced_dot_forgotten,

  // replica
  acknowledged_early,
  old_version_accepted,

  // handoff
  hint_dropped,
  hint_to_old_owner,

  // repair
  seen_joined_before_rows,
  acted_on_first_look,
  transfer_from_one,
  dropped_before_handed_over,

  // coordinator
  not_found_without_context,
  context_over_unread,
  read_by_one_fewer,
  write_by_one_fewer,
  mismatch_ignored,
  scan_mismatch_ignored,
  forwarded_twice,
  doubt_called_refusal,
  newcomer_read,
  suspect_asked_first,
  silence_awaited,
  late_commit_unowed,
  unsynced_put_counted,

  // atomic
  accept_unguarded,
  own_accept_unguarded,
  prepare_overtakes_accept,
  read_ignores_promise,
  read_ignores_version,
  ballot_without_version,
  prepared_by_one_list,
  accepted_by_one_list,
  ceiling_forgotten,
  ceiling_not_fetched,
  vote_not_witnessed,
  proposal_not_witnessed,
  voted_while_recovering,
  comparison_not_rewritten,
  expiry_not_written,
  swept_by_majority,
  former_owner_joined,
  version_restarted,
  receipt_ignored,
  receipt_not_cached,
  reused_ballot_unguarded,
  foreign_ballot_reused,
  ballot_reused_after_loss,
  copy_counted_as_vote,
  retry_only_read,
  late_sequence_applied,
  swept_within_window,
  forgotten_by_clock_jump,
  stall_overlooked,
  receipts_not_restored,
  witness_not_saved,
  voted_before_admission,
  former_round_continued,
  subscribed_at_one,
  queue_ignored,
  forgotten_retry_applied,
  learned_without_vote,
  confirmed_without_vote,
  learned_after_crash,
  confirmed_after_crash,
  learned_across_versions,
  confirmed_across_versions,
  learned_from_minority,
  learned_without_proof,
  confirmed_without_proof,
  confirmed_other_row,
  learned_expiry,
  earlier_read_trusted,
  earlier_read_never_expires,

  // membership
  suspicion_not_refuted,
  copy_not_noticed,
  dead_forgotten,

  // topology
  promise_forgotten,
  voted_as_former_self,
  admitted_by_own_vote,
  incarnation_counted,
  incarnation_not_saved,
  ring_vote_not_witnessed,
  rings_not_compared,
  recovered_from_majority,
  seal_skipped,
  newcomer_not_awaited,
  stale_policy_trusted,
  removed_admin_trusted,
  users_never_stale,
  recovering_peer_counted,
  stop_judged_by_one_list,

  // expiry and overwrite
  expired_by_own_clock,
  deadline_by_own_clock,
  expired_shown,
  expired_not_hashed,
  expiry_covers_siblings,
  expired_manifest_hidden,
  deadline_not_restored,
  deadlines_not_saved,
  touch_overlooked,
  touch_hits_other_values,
  late_touch_confirmed,
  overwrite_by_clock,
  overwrite_keeps_unread,
  late_overwrite_applied,
  loser_shown,
  loser_uncovered,
  delete_beats_overwrite,

  // batches of expired keys
  batch_ignores_digests,
  batch_by_majority,
  batch_without_promise,
  batch_overtakes_accept,
  batch_above_ceiling,
  batch_below_version,
  batch_erases_value,
  batch_erases_old_proposal,

  // retries
  retry_not_recorded,
  retry_record_replaced,
  retry_record_reaped_early,
  stranded_attempt_kept,
  forgotten_write_repeated,
  late_deadline_counts,
  late_overwrite_takes_unread,
  replaced_write_not_named,
  replaced_overwrite_dropped,
  replaced_attempt_shown,
  unapplied_retry_not_recorded,
  unchosen_row_listed,
  uncertain_replica_votes,
  leaver_not_awaited,
  distant_ring_adopted,
  repeat_taken_for_first,
  first_seen_renewed,
  repeat_reads_again,
  overtaken_attempt_runs,
  id_outlives_window,
  periods_not_compared,

  // collections
  query_past_short_page,
  watch_skips_ahead,
  watch_not_signalled,
  position_never_expires,

  // exclusion
  excluded_before_barrier,
  returned_without_resync,
  old_proposal_kept,

  // links
  silent_link_kept,

  // flow control
  disk_not_limited,
  link_not_limited,
  requests_not_limited,
  tenants_share_queue,
  later_step_waits,
  items_admitted_singly,
  watches_not_limited,
  writes_start_slowly,
  far_reads_hedged,
  renewal_waits,
  loop_not_limited,
  reads_not_limited,
  late_request_kept,
  page_asked_twice,
  hung_replica_awaited,
  hot_key_not_limited,
  slow_disk_called_hung,
  replies_not_limited,
  small_reads_not_limited,
  round_sent_twice,
  large_round_restarted,

  // linked sites
  tombstones_not_sent,
  offer_adopted_early,
  offer_unverifies,
  lost_row_offered,
  delivered_early,
  reaped_before_confirmed,
  expired_before_delivered,
  resync_skipped,
  resync_deletes_unseen,
  aliases_not_offered,
  aliases_ignored,
  earlier_overwrite_wins,
  manifest_before_chunks,
  actors_kept_unvouched,
  copy_site_writes,
  late_copy_applied,
  expired_while_suspended,
  extension_ignored,
  copy_expires_itself,
  receipts_not_copied,
  copy_keeps_extras,
  promoted_without_catch_up,
  version_ignores_term,

  // backup and restore
  highest_clock_saved,
  selection_closed,
  closed_over_older_values,
  joined_after_closing,

  // change feed
  feed_skips_unread,
  feed_ignores_reaping,
  feed_trusts_one_replica,

  // erasure
  recycled_not_erased,
  index_not_erased,
  erased_on_full_disk,
  remnants_not_awaited,
};

#ifdef STARLING_PLANTED_BUGS
/// The one that is switched on. Set before a run begins; its threads only read it.
inline Bug planted_bug = Bug::none;
inline bool planted(Bug bug) { return planted_bug == bug; }
#else
consteval bool planted(Bug) { return false; }
#endif

}  // namespace starling
