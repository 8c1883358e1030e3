#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <vector>

#include "atomic/retention.hpp"
#include "base/compression.hpp"
#include "base/error.hpp"
#include "causal/object.hpp"
#include "wire/atomic_messages.hpp"

namespace starling::atomic {

/// Orders proposals. It needs no node id: an acceptor promises a round once, so only one proposer wins it. That
/// proposer may use it again, and each of its proposals then replaces the one before.
struct Ballot {
  Epoch epoch;  ///< the version of the partition
  std::uint64_t round{};
  friend auto operator<=>(const Ballot&, const Ballot&) = default;
};
bool outranks(Ballot a, Ballot b);

/// A value that waits to become the key's next one, as the next holder of a lock does.
struct Waiter {
  Bytes value;
  std::uint64_t expires{};  ///< of its place, and then of the value
  friend bool operator==(const Waiter&, const Waiter&) = default;
};

/// The state of an atomic key in one proposal. Each proposal is stored as a sibling of the key's row.
struct Register {
  Ballot ballot{};
  std::uint64_t version{};       ///< of the last value, also after its removal
  std::optional<Bytes> value{};  ///< unset if the key is absent
  std::uint64_t expires{};       ///< the value's deadline; for an absent key, when to sweep its row
  Receipts receipts{};
  std::vector<Waiter> queue{};  ///< in order of arrival; empty if the key is absent
  /// Set in format 1, which 0.4.0 reads: so many of the oldest receipts are about to leave (retired_receipts.hpp).
  std::optional<std::size_t> retiring{};
  ValueType type{};    ///< of the value
  bool has_expired{};  ///< of an absent key: that is how it lost its last value. An older release may drop this

  friend bool operator==(const Register&, const Register&) = default;
};

/// Encodes a proposal, and adds the sizes of its value to any `totals`.
causal::Sibling to_sibling(const Register& state, bool may_compress = false, CompressionTotals* totals = nullptr);
/// Returns the tombstone that sweeps an absent key in this round.
causal::Sibling tombstone_of(const Register& state, std::uint64_t round);
/// Returns the ballot of a stored proposal.
Ballot ballot_of(const causal::Sibling& proposal);
std::uint64_t version_of(const causal::Sibling& proposal);
/// Returns the sibling with the highest ballot, or null.
const causal::Sibling* top_sibling(const causal::Object& row);
/// For a key that reads as absent: returns whether the row shows that its last value has expired.
bool shows_expiry(const causal::Object& row);
/// `without_value` gives an existing key an empty value. Such a register must never be proposed.
enum class Decoding : std::uint8_t { whole, without_value };
/// Returns the row's proposal with the highest ballot, or a register with round 0 if it has none.
Result<Register> top_of(const causal::Object& row, Decoding decoding = Decoding::whole);

}  // namespace starling::atomic
