#pragma once

#include <cstddef>
#include <cstdint>

#include "causal/object.hpp"

/// The durable memory of retried writes.
///
/// Each attempt of a write can get a dot of its own, and one of them can arrive after the others were replaced. So a
/// retry adds a *retry record* to the row: a tombstone that names the write. No attempt runs on a row that has the
/// record. When one attempt is replaced the record is marked, which retires the others (attempts.hpp).
///
/// No context removes a record. Each replica reaps its own copy (repair/reaper.hpp), and does not accept it again.
/// A row with many gives up the older ones sooner (storage/spilled_retries.hpp).
/// Releases up to 0.4.0 take a record for an ordinary tombstone.
namespace starling::causal {

/// Sibling flag: the tombstone is a retry record.
inline constexpr std::uint32_t retry_record_flag = 1U << 3;
/// Sibling flag, the *mark* of a retry record or an attempt: its write has been
/// replaced, deleted or removed as expired.
inline constexpr std::uint32_t write_replaced_flag = 1U << 28;
/// Sibling flag of a retry record: its write is a touch that found no value. A record has no other use for this bit.
inline constexpr std::uint32_t found_nothing_flag = 1U << 4;
/// Sibling flag: the tombstone only tells other replicas and sites that an attempt was retired, and
/// has replaced no write.
/// It has no request id. A sibling that has one may use this bit for the id's hash (retry.hpp).
inline constexpr std::uint32_t dropped_attempt_flag = 1U << 5;
/// A key with this many records refuses further retries as in doubt.
inline constexpr std::size_t retry_records_max = 1024;

inline bool is_retry_record(const Sibling& sibling) {
  return sibling.tombstone && (sibling.flags & retry_record_flag) != 0;
}
/// Returns the single-use request id that a record names.
std::uint64_t recorded_request(const Sibling& record);
std::size_t count_retry_records(const Object& object);
bool has_retry_record(const Object& object, std::uint64_t request);
/// Returns whether the request has a record with this flag.
bool has_record_with(const Object& object, std::uint64_t request, std::uint32_t flag);
inline bool has_found_nothing(const Object& object, std::uint64_t request) {
  return has_record_with(object, request, found_nothing_flag);
}
/// Returns whether a value or a touch record of the object is an attempt of the request.
bool has_attempt(const Object& object, std::uint64_t request);

/// Adds a record under a new dot. It is marked if the object has no attempt of the request.
void add_retry_record(Object& filled, Dot dot, std::uint64_t request, std::uint64_t hlc, bool found_nothing = false);
/// Marks the request's records. Returns whether any of them had no mark.
bool mark_records(Object& filled, std::uint64_t request);

}  // namespace starling::causal
