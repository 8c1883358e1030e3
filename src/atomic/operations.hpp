#pragma once

#include <cstdint>
#include <span>

#include "atomic/register.hpp"
#include "base/cluster_time.hpp"
#include "wire/atomic_operation.hpp"

/// The change functions of CASPaxos: what each operation does to a register.
namespace starling::atomic {

using Operation = wire::AtomicOperation;

inline bool is_write(const Operation& operation) { return operation.kind != Operation::Kind::get; }

/// Identifies a write across retries. An id that is reused for another key or operation gives another fingerprint.
std::uint64_t fingerprint_of(const Operation& operation, Token key);

/// Returns the state of a key without a row. Its version is at least `round`, which exceeds the versions of a swept
/// key. It also follows the time, so that a cluster restored from a backup without the key is unlikely to repeat them.
Register initial_register(std::uint64_t round, const ClusterTime& time);

/// Removes the value if its deadline has passed. Returns whether it did.
bool expire(Register& state, const ClusterTime& time);

/// Looks in the register and in `cached`.
std::optional<Receipt> find_receipt(const Register& state, std::uint64_t fingerprint, std::span<const Receipt> cached);

/// Applies the operation, unless its receipt is found. A time to live needs `time.latest`.
wire::AtomicResult apply(Register& state, const Operation& operation, std::uint64_t fingerprint,
                         std::span<const Receipt> cached, const ClusterTime& time);

/// Drops the receipts that were retiring, and retires all but the newest `kept`. The register must be a chosen one.
void retire_receipts(Register& state, std::size_t kept);

}  // namespace starling::atomic
