#pragma once

#include <cstdint>
#include <optional>

#include "base/cluster_time.hpp"
#include "gateway/operation/operation.hpp"

/// The stored form of the memory of an idempotency key: an expiring plain value in the reserved bucket.
namespace starling::gateway {

/// Concurrent attempts leave one record each, as siblings.
struct IdempotencyRecord {
  std::uint64_t fingerprint{};    ///< of the request
  std::uint64_t attempt{};        ///< drawn by the attempt that wrote the record
  std::uint64_t first_seen_ms{};  ///< no attempt of the write ran before this time
  Bytes upload{};                 ///< the id under which all attempts commit a streamed large value; else empty
  Bytes answer{};                 ///< from encode_answer(); empty until an attempt has succeeded
  /// Is part of the write's request id, which replicas can remember for longer than this record lives. It numbers the
  /// interval, as long as the key's window, in which the first attempt was sent. 0: the id does not depend on the time.
  std::uint64_t period{};

  /// Returns the record which says that an attempt was answered at this time, and has not been applied.
  static IdempotencyRecord of_unapplied(std::uint64_t fingerprint, std::uint64_t answered_ms, std::uint64_t period) {
    return {.fingerprint = fingerprint, .first_seen_ms = answered_ms, .period = period};
  }
  bool is_of_unapplied() const { return attempt == 0 && answer.empty(); }
};

Bytes encode(const IdempotencyRecord& record);
/// Returns nothing for bytes that encode() did not make.
std::optional<IdempotencyRecord> decode_idempotency_record(BytesView bytes);

/// Returns the key of the record with this name. It is in the partition of `beside`, so that a write needs no other
/// nodes than its own replicas.
ring::Key idempotency_record_key(BytesView name, bool of_delete, Token beside, std::uint32_t partitions);

/// Encodes the result of a write that has succeeded. Returns no bytes for a failure, or for a condition that failed.
Bytes encode_answer(const Outcome& outcome, bool of_delete);
/// Returns that result, with the time that its value has left now, or nothing for other bytes.
std::optional<Outcome> decode_answer(BytesView bytes, const ClusterTime& time);

}  // namespace starling::gateway
