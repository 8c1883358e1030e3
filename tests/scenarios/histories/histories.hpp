#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "base/planted.hpp"
#include "sim/check/violation.hpp"

namespace starling::sim {

/// A life of a small cluster in which nothing is left to chance. It keeps every promise, and breaks one with a
/// certain bug: for bugs that the drawn lives of seeds meet too seldom, because several things have to go
/// wrong within the same millisecond.
struct PlantedHistory {
  Bug bug{};
  std::string_view rule;  ///< the one that the bug breaks
  std::string_view what;  ///< "two nodes that missed the change read by the list that nobody writes to any more"
  std::vector<Violation> (*live)();
};

/// Nothing where seeds will do.
std::optional<PlantedHistory> history_of(Bug bug);

std::span<const PlantedHistory> paxos_histories();
std::span<const PlantedHistory> agreement_histories();
std::span<const PlantedHistory> exclusion_histories();
std::span<const PlantedHistory> collection_histories();
std::span<const PlantedHistory> overload_histories();
std::span<const PlantedHistory> idempotency_histories();
std::span<const PlantedHistory> site_histories();
std::span<const PlantedHistory> attempt_histories();
std::span<const PlantedHistory> ageing_histories();
std::span<const PlantedHistory> erasure_histories();

// Of each kind.
std::vector<Violation> read_behind_the_seal();
std::vector<Violation> write_by_an_old_ring();
std::vector<Violation> read_of_a_newcomer();
std::vector<Violation> scan_of_a_stale_replica();
std::vector<Violation> newcomer_left_behind();
std::vector<Violation> ignorant_source();
std::vector<Violation> write_at_one_who_left();
std::vector<Violation> two_proposers();
std::vector<Violation> delivery_that_was_lost();
std::vector<Violation> hint_for_a_former_owner();
std::vector<Violation> restart_between_writes();
std::vector<Violation> slow_way();
std::vector<Violation> late_commit();
std::vector<Violation> frozen_replica();
std::vector<Violation> dot_of_a_lost_sync();
std::vector<Violation> acknowledged_before_the_sync();
std::vector<Violation> one_wrong_clock();
std::vector<Violation> sweep_reads_expired_manifest();
std::vector<Violation> rewound_session();
std::vector<Violation> expiry_after_clean_stop();
std::vector<Violation> first_replica_missed_touch();
std::vector<Violation> touch_slower_than_sweep();
std::vector<Violation> overwrite_after_clocks_go_back();
std::vector<Violation> overwrites_of_many_clients();
std::vector<Violation> overwrite_at_frozen_node();
std::vector<Violation> winner_expires_before_loser();
std::vector<Violation> delete_beside_overwrite();
std::vector<Violation> stranded_overwrite_returns();
std::vector<Violation> overwrite_at_long_frozen_node();
std::vector<Violation> retry_after_all_restarted();
std::vector<Violation> expiring_put_at_frozen_replica();
std::vector<Violation> overwrite_in_delayed_connection();
std::vector<Violation> small_reads(std::uint64_t seed);

}  // namespace starling::sim
