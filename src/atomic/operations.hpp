#pragma once

#include <cstdint>
#include <optional>

#include "atomic/register.hpp"
#include "base/cluster_time.hpp"
#include "wire/atomic_operation.hpp"

/// The change functions of CASPaxos: what each operation does to a register.
namespace starling::atomic {

using Operation = wire::AtomicOperation;

inline bool is_write(const Operation& operation) { return operation.may_write(); }

/// Returns how long the slowest link or disk that is still in working order takes for so many bytes.
constexpr Duration slowest_transfer(std::size_t bytes) { return Duration(15us) * static_cast<Duration::rep>(bytes); }

/// Identifies a write across retries. An id that is reused for another key or operation gives another fingerprint.
std::uint64_t fingerprint_of(const Operation& operation, Token key);
/// Returns the fingerprint of the receipt which says that the write has ended without being applied.
constexpr std::uint64_t unapplied_fingerprint(std::uint64_t fingerprint) { return ~fingerprint; }

/// Returns the version of a key without a row: at least `round`, which exceeds the versions of a swept key. It also
/// follows the time, so that a cluster restored from a backup without the key is unlikely to repeat them.
std::uint64_t initial_version(std::uint64_t round, const ClusterTime& time);

/// Removes the value if its deadline has passed. Returns whether it did. Here and in change(), a new value gets at
/// least `version_min`.
bool expire(Register& state, const ClusterTime& time, std::uint64_t version_min);
void drop_expired_waiters(Register& state, const ClusterTime& time);

/// Returns whether the key has the version that the operation demands, if any.
bool has_version(const Register& state, const Operation& operation);
/// Returns whether the operation changes the value, the queue or the receipts. Programs do so only through their
/// effect.
bool changes(const Register& state, const Operation& operation);
/// Returns whether the operation needs a place in a queue that has none left.
bool overflows_queue(const Register& state, const Operation& operation, const ClusterTime& time);

/// Runs the operation. Returns its receipt if it is applied. A time to live needs `time.latest`.
std::optional<Receipt> change(Register& state, const Operation& operation, const ClusterTime& time,
                              std::uint64_t version_min);

/// Returns the answer to an operation that has this receipt, or null if it is not applied.
wire::AtomicResult result_of(const Register& state, const Operation& operation, const Receipt* receipt,
                             const ClusterTime& time);

}  // namespace starling::atomic
