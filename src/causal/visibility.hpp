#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "causal/object.hpp"

/// Decides which siblings a reader sees. Joins, digests and Merkle sums know nothing of expiry or last-write-wins.
///
/// Times are milliseconds since 1970. A deadline of 0 means never, and at a `now` of 0 nothing has expired.
/// `latest_bucket` says that the key's bucket resolves conflicts by last-write-wins.
namespace starling::causal {

/// Sibling flag: of all such values, readers see only the one with the highest (hlc, dot).
inline constexpr std::uint32_t overwrite_flag = 1U << 0;
/// Sibling flag: the value stays visible beside others even in a last-write-wins bucket.
inline constexpr std::uint32_t keep_flag = 1U << 1;
/// Sibling flag: a touch record, which gives its deadline to the values whose dots it lists. These keep their dots, so
/// a touch invalidates no context, and cannot duplicate a value or revive a replaced one.
inline constexpr std::uint32_t touch_flag = 1U << 2;
/// Sibling flag: the tombstone has replaced expired values. Like dropped_attempt_flag, it is one of client_id_bits.
inline constexpr std::uint32_t expiry_flag = 1U << 6;

/// Returns whether each attempt of such a write acts on what it finds, rather than on a client's context.
inline bool reads_first(std::uint32_t flags) { return (flags & (overwrite_flag | touch_flag)) != 0; }
inline bool is_touch(const Sibling& sibling) { return (sibling.flags & touch_flag) != 0; }
inline bool is_value(const Sibling& sibling) { return !sibling.tombstone && !is_touch(sibling); }
/// Returns whether the sibling is a touch record that lists the value.
bool touches(const Sibling& sibling, Dot value);

/// Returns a value's deadline. The longest life wins among concurrent touches, and the shortest among the attempts of
/// one write, so that a late attempt does not extend it.
std::uint64_t deadline_of(const Object& object, const Sibling& value);
bool has_expired(const Object& object, const Sibling& value, std::uint64_t now);
/// Returns whether a concurrent overwrite hides the value, or it is a hidden attempt (attempts.hpp).
bool has_lost(const Object& object, const Sibling& value, bool latest_bucket);
/// Returns whether the sibling is among those of which readers see only the latest.
bool competes(const Sibling& sibling, bool latest_bucket);

struct Visible {
  std::size_t index{};  ///< in Object::siblings
  std::uint64_t deadline{};
};
/// Returns the values that have neither lost nor expired. Duplicates of a retried write appear once.
std::vector<Visible> visible(const Object& object, std::uint64_t now, bool latest_bucket);

/// For a plain key without visible values: returns whether the object shows that they have expired, and that no client
/// has deleted them.
bool shows_expiry(const Object& object);

/// Returns the time from which remove_expired() finds something, or 0 for never.
std::uint64_t next_expiry(const Object& object);
/// Removes expired values, the losers of an expired winner, and touch records whose values are gone. The context still
/// covers them, so a join removes exactly these from other replicas. Returns whether it removed any.
bool remove_expired(Object& filled, std::uint64_t now, bool latest_bucket);
/// Does the same with a time for each value. Values that can only go together take the earliest of their times: the
/// attempts of one write, and a winner with its losers.
bool remove_expired(Object& filled, const std::function<std::uint64_t(const Sibling&)>& now, bool latest_bucket);

/// Returns whether the value has lost whatever the bucket's settings are, and is no copy of the winner.
bool is_overwritten(const Object& object, const Sibling& value);
/// Removes such values as remove_expired() removes others.
bool remove_overwritten(Object& filled);

/// Returns the content of a touch record for all values that have not expired.
Bytes touch_targets(const Object& object, std::uint64_t now);
/// Returns the content of a touch record with each dot replaced by its entry in `dots`. Other dots are left out.
Bytes renamed_targets(const Sibling& touch, const std::map<Dot, Dot>& dots);
/// Returns whether some value would live longer without this touch record of the object.
bool limits_a_value(const Object& object, const Sibling& touch);
/// Removes the touch records whose values are all gone, or touched again by the sibling `newest`.
void remove_obsolete_touches(Object& filled, Dot newest = {});

}  // namespace starling::causal
