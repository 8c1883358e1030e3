#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <string_view>

namespace starling::sim {

/// The only reasons for which a rule may accept a wrong result or a failure. Where several would excuse a result, the
/// first is counted.
enum class Exemption : std::uint8_t {
  write_in_doubt,
  late_attempt,
  own_request_id,
  unfinished_upgrade,
  undelivered_sloppy_write,
  moving_replicas,
  lost_disk,
  clock_uncertainty,
  two_clocks,
  wrong_clocks,
  unnoticed_rollback,
  reissued_dot,
  site_rollback,

  node_impaired,
  no_quorum,
  undetected_failure,
  disturbed_network,
  short_timeout,
  sibling_limit,
  needs_upgrade,
  unknown_time,
  forgotten_retry,
  unverifiable_attempt,
  replica_down,
  storage_failure,
  duplicate_node,
  lost_dot,
};

struct ExemptionRow {
  Exemption exemption;
  std::string_view name;
  /// Quoted from docs/reference/guarantees.md, without emphasis and links; a test looks it up.
  std::string_view guarantee;
};

inline constexpr auto exemption_table = std::to_array<ExemptionRow>({
    {Exemption::write_in_doubt, "write_in_doubt",
     "A write in doubt may have been stored, or may still take effect at any later time."},
    {Exemption::late_attempt, "late_attempt",
     "A read may then briefly show A again, until that replica next exchanges the key with another replica."},
    {Exemption::own_request_id, "own_request_id",
     "With such an id and no context, a late attempt cannot be told from a second write, so it stays."},
    {Exemption::unfinished_upgrade, "unfinished_upgrade",
     "Until an upgrade is finished, a late attempt can stay as well."},
    {Exemption::undelivered_sloppy_write, "undelivered_sloppy_write",
     "A sloppy write is as durable as any other write, but reads may miss it until it is delivered"},
    {Exemption::moving_replicas, "moving_replicas",
     "Smaller quorums are weaker while a key's replicas change, even with R + W > N"},
    {Exemption::lost_disk, "lost_disk", "A `w=one` write is lost if the only disk that has it is lost."},
    {Exemption::clock_uncertainty, "clock_uncertainty",
     "A slow network can delay that by two seconds, and a drifting timer by two more."},
    {Exemption::two_clocks, "two_clocks",
     "Values may live longer by the clock's error, even after the clock is corrected"},
    {Exemption::wrong_clocks, "wrong_clocks", "Two wrong clocks can expire values early"},
    {Exemption::unnoticed_rollback, "unnoticed_rollback",
     "A replica that does not notice its rollback answers as if the lost writes had never reached it."},
    {Exemption::reissued_dot, "reissued_dot",
     "The node may give a new write the id of a lost write that no other node has seen."},
    {Exemption::site_rollback, "site_rollback", "A site that returns to a snapshot loses what it had received since."},

    {Exemption::node_impaired, "node_impaired", "The node that you ask has been serving for 3 s"},
    {Exemption::no_quorum, "no_quorum", "Enough replicas for the request's quorum have been serving for 3 s"},
    {Exemption::undetected_failure, "undetected_failure",
     "A forwarded request can go to a failed replica until the failure is detected"},
    {Exemption::disturbed_network, "disturbed_network",
     "The network delays nothing by more than 50 ms, and has not cut or silenced the connections of these nodes"},
    {Exemption::short_timeout, "short_timeout", "The request's timeout is at least 1 s"},
    {Exemption::sibling_limit, "sibling_limit", "its key is within the limits for siblings"},
    {Exemption::needs_upgrade, "needs_upgrade",
     "Expiry, overwrites, atomic keys and collections need a finished upgrade."},
    {Exemption::unknown_time, "unknown_time", "Until it can, requests that depend on the time wait or fail."},
    {Exemption::forgotten_retry, "forgotten_retry",
     "If the key may have changed since then, the retry writes nothing and ends in doubt."},
    {Exemption::unverifiable_attempt, "unverifiable_attempt",
     "While that replica cannot be read, the attempt ends in doubt."},
    {Exemption::replica_down, "replica_down", "once all its replicas are up and none is moving"},
    {Exemption::storage_failure, "storage_failure", "A node exits by itself only if its storage fails or is damaged"},
    {Exemption::duplicate_node, "duplicate_node", "or if it hears of another process with its identity"},
    {Exemption::lost_dot, "lost_dot",
     "A key that was written just before a node lost data can keep a small row for good."},
});

constexpr std::string_view name_of(Exemption exemption) {
  return exemption_table.at(static_cast<std::size_t>(exemption)).name;
}

/// The exemptions that a rule may use: the first rows of the table.
class Exemptions {
 public:
  constexpr explicit Exemptions(std::size_t rows) : rows_(rows) {}
  static constexpr Exemptions none() { return Exemptions(0); }
  static constexpr Exemptions all() { return Exemptions(exemption_table.size()); }

  constexpr bool has(Exemption exemption) const { return static_cast<std::size_t>(exemption) < rows_; }
  friend auto operator<=>(const Exemptions&, const Exemptions&) = default;

 private:
  std::size_t rows_;
};

}  // namespace starling::sim
