#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "base/error.hpp"
#include "base/ids.hpp"

namespace starling::ring {

inline constexpr std::size_t members_max = 1024;
inline constexpr std::uint32_t weight_max = 1'000'000;
inline constexpr std::size_t zone_bytes_max = 255;
inline constexpr std::size_t machine_bytes_max = 64;

/// joining: is to get partitions by the change that is under way, and decides nothing yet.
/// leaving: is to have none any more, and stays a member until it has none.
enum class Standing : std::uint8_t { active, joining, leaving };
inline constexpr Standing last_standing = Standing::leaving;

/// A node as the ring knows it. Names and addresses are not here: they come from gossip, so a
/// node may move without a new ring.
struct Member {
  NodeId id;
  std::string zone;
  std::uint32_t weight{1};  ///< its share of the partitions, relative to the others'
  Standing standing{Standing::active};
  std::string machine{};  ///< empty: it has a machine to itself
  /// Random, and new after each loss of the member's state. Only this one votes. Unrelated to gossip's counter.
  std::uint64_t incarnation{};
  /// The epoch from which the member is fenced: it serves nothing, and gets no hints. 0 once it has returned.
  Epoch fenced_at{};
  /// The last fence that led to an exclusion. Rows from before it may have been reclaimed without this member.
  Epoch stale_before{};
  /// Orders the members of a machine (ring/slices.hpp). 0: not numbered.
  std::uint32_t slice{};
  /// Of one that leaves: even while it is down, a replica that has lost data is no substitute for it as a source.
  bool is_awaited{};

  /// Returns whether the writes that only this member has may be lost, once it cannot be reached.
  bool is_given_up() const { return standing == Standing::leaving && !is_awaited; }
  /// Returns whether tombstones and sweeps do not wait for this member.
  bool excluded() const { return fenced_at && fenced_at == stale_before; }
  friend bool operator==(const Member&, const Member&) = default;
};

/// Returns whether both name the same machine in the same zone.
inline bool share_machine(const Member& a, const Member& b) {
  return !a.machine.empty() && a.machine == b.machine && a.zone == b.zone;
}

/// Returns whether any member names its machine.
bool names_machines(std::span<const Member> members);

/// The same members sorted by id. `invalid` for none or too many, repeated or zero ids, a weight
/// of 0 or above its bound, a zone or machine that is too long.
Result<std::vector<Member>> checked_members(std::vector<Member> members);

}  // namespace starling::ring
