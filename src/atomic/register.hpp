#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/error.hpp"
#include "causal/object.hpp"
#include "wire/atomic_messages.hpp"

namespace starling::atomic {

using Receipt = wire::AtomicReceipt;

/// Orders proposals. It needs no node id: an acceptor promises a round once, so only one proposer wins it.
struct Ballot {
  Epoch epoch;  ///< the version of the partition
  std::uint64_t round{};
  friend auto operator<=>(const Ballot&, const Ballot&) = default;
};
bool outranks(Ballot a, Ballot b);

/// The state of an atomic key in one proposal. Each proposal is stored as a sibling of the key's row.
struct Register {
  Ballot ballot{};
  std::uint64_t version{};          ///< of the last value, also after its removal
  std::optional<Bytes> value{};     ///< unset if the key is absent
  std::uint64_t expires{};          ///< the value's deadline; for an absent key, when to sweep its row
  std::vector<Receipt> receipts{};  ///< oldest first
  std::size_t retiring{};           ///< so many of the oldest receipts are chosen, and acceptors cache them

  friend bool operator==(const Register&, const Register&) = default;
};

causal::Sibling to_sibling(const Register& state);
/// Returns the row's proposal with the highest ballot, or a register with round 0 if it has none.
Result<Register> top_of(const causal::Object& row);

}  // namespace starling::atomic
