#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/error.hpp"
#include "base/ids.hpp"
#include "base/slice.hpp"
#include "base/time.hpp"
#include "wire/atomic_operation.hpp"
#include "wire/request.hpp"

/// The messages of per-key Paxos (docs/internals/atomic.md): part of wire::Message. `epoch` is the version of the key's
/// partition.
namespace starling::wire {

/// The outcome of an applied write that has left its register (atomic/retired_receipts.hpp).
struct AtomicReceipt {
  std::uint64_t fingerprint{};  ///< of the request id, the key and the operation
  std::uint64_t version{};
  std::int64_t counter{};        ///< after an add
  std::optional<Bytes> reply{};  ///< replaces `counter`
  friend bool operator==(const AtomicReceipt&, const AtomicReceipt&) = default;
};

/// Asks a replica to propose an operation.
struct AtomicForward {
  RequestId request;
  Epoch epoch;
  Bytes key;
  AtomicOperation operation{};
  Duration ttl{};
  bool subscribes{};  ///< get: the sender wants an AtomicChanged after the next write
  friend bool operator==(const AtomicForward&, const AtomicForward&) = default;
};
struct AtomicOutcome {
  RequestId request;
  std::optional<Error> error{};
  AtomicResult result{};
  friend bool operator==(const AtomicOutcome&, const AtomicOutcome&) = default;
};

/// Asks a replica whether its row equals the sender's (atomic/learner.hpp).
struct AtomicConfirm {
  RequestId request;
  Epoch epoch;
  Bytes key;
  std::uint64_t digest{};  ///< causal::digest of the sender's row
  bool needs_proof{};      ///< the receiver's copy must also record the votes of a majority
  bool is_repeat{};        ///< of a read that has just verified two copies, so a remembered digest will do
  friend bool operator==(const AtomicConfirm&, const AtomicConfirm&) = default;
};
struct AtomicConfirmed {
  RequestId request;
  std::optional<Error> error{};
  bool confirmed{};
  friend bool operator==(const AtomicConfirmed&, const AtomicConfirmed&) = default;
};

struct AtomicPrepare {
  RequestId request;
  Epoch epoch;
  Bytes key;
  std::uint64_t round{};  ///< 0: only reads, and leaves no promise
  std::uint64_t known{};  ///< causal::digest of the proposer's row; an equal row is sent without its values
  std::vector<std::uint64_t> fingerprints{};  ///< of the writes to be proposed
  std::vector<NodeId> subscribers{};
  friend bool operator==(const AtomicPrepare&, const AtomicPrepare&) = default;
};
struct AtomicPromise {
  RequestId request;
  std::optional<Error> error{};
  std::uint64_t outbid{};                 ///< if not 0, a refusal: the round to exceed
  Bytes object{};                         ///< filled and encoded
  bool settled{};                         ///< nothing above the row's highest ballot was promised before
  bool verified{};                        ///< as in storage::GetAnswer
  std::vector<AtomicReceipt> receipts{};  ///< those with the requested fingerprints
  std::uint64_t remembered_ms{};          ///< the sender has lost no receipt that is younger
  bool after_crash{};                     ///< the sender's log may have lost its last votes (atomic/sync.hpp)
  std::uint64_t cached_ms{};              ///< for so long it has kept every receipt that it was handed
  friend bool operator==(const AtomicPromise&, const AtomicPromise&) = default;
};

struct AtomicAccept {
  RequestId request;
  Epoch epoch;
  Bytes key;
  std::uint64_t round{};
  Slice object{};                         ///< the proposer's row with the proposal, filled and encoded
  std::vector<AtomicReceipt> receipts{};  ///< about to leave the row, so the acceptor caches them
  bool may_use_reserve{};                 ///< as in storage::Merge
  bool reused{};  ///< the ballot had no prepare of its own: this proposal follows another of the same ballot
  friend bool operator==(const AtomicAccept&, const AtomicAccept&) = default;
};
struct AtomicAccepted {
  RequestId request;
  std::optional<Error> error{};
  std::uint64_t outbid{};  ///< as in AtomicPromise
  std::uint64_t floor{};   ///< with `outbid`: the sender refuses lower rounds for every key
  friend bool operator==(const AtomicAccepted&, const AtomicAccepted&) = default;
};
/// Hands a node that gains partitions the receipts that have left their registers (atomic/offload.hpp).
struct AtomicReceipts {
  std::vector<AtomicReceipt> receipts;
  friend bool operator==(const AtomicReceipts&, const AtomicReceipts&) = default;
};
/// Ends a subscription: the sender has accepted a proposal for the key.
struct AtomicChanged {
  Token token;
  friend bool operator==(const AtomicChanged&, const AtomicChanged&) = default;
};

/// Asks a peer for the state that the sender may have missed or forgotten. Only 0.4.0 copies receipts this way.
struct AtomicSync {
  RequestId request;
  std::uint64_t cursor{};  ///< 0: from the oldest receipt
  Epoch gained{};          ///< the last ring that gave the sender partitions; a peer with an older one does not answer
  friend bool operator==(const AtomicSync&, const AtomicSync&) = default;
};
struct AtomicSyncReply {
  /// Names an accepted proposal by its dot.
  struct Vote {
    PartitionId partition;
    ActorId actor;
    std::uint64_t counter{};
    friend bool operator==(const Vote&, const Vote&) = default;
  };
  struct Cached {
    PartitionId partition;
    AtomicReceipt receipt;
    friend bool operator==(const Cached&, const Cached&) = default;
  };
  RequestId request;
  std::uint64_t round{};            ///< the highest that the sender knows
  std::optional<Vote> last_vote{};  ///< of the receiver, as counted by the sender
  std::vector<Cached> receipts{};
  std::uint64_t cursor{};         ///< 0: that was the last page
  std::uint64_t remembered_ms{};  ///< as in AtomicPromise
  friend bool operator==(const AtomicSyncReply&, const AtomicSyncReply&) = default;
};

}  // namespace starling::wire
