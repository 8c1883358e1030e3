#pragma once

#include <cstdint>
#include <vector>

#include "causal/object.hpp"

/// Makes the attempts of a retried write one write: once one of them is replaced, the others are *superseded*.
///
/// A replica learns of a replacement by seeing an attempt go, from a marked retry record, or from Sibling::replaces.
/// The last also works where no replica that had the attempt can be reached, or still remembers it.
///
/// All attempts of a put with a client's context replace the same values, so a superseded one can be dropped. But each
/// attempt of an overwrite or a touch reads again, and two such writes can each replace an attempt of the other.
/// Dropping the rest would lose both. These attempts are therefore only marked, and *hidden* as long as the key has
/// something else to show. They go with the next write, or with a delete.
namespace starling::causal {

/// Sibling flag: the context of this put was read anew for each attempt.
inline constexpr std::uint32_t reread_flag = 1U << 30;

/// Returns the ids of the object's values, which a write with its context replaces.
WriteIds value_ids(const Object& object);
/// Returns whether a sibling has replaced an attempt of the request.
bool is_named_as_replaced(const Object& object, std::uint64_t request);

/// Returns whether the object shows that the write of this value or touch has been replaced. Two attempts that have
/// replaced each other's writes are concurrent instead.
bool is_superseded(const Object& object, const Sibling& attempt);
/// Returns the ascending dots of the superseded values. Returns none if the key would then look empty, although nobody
/// has deleted it.
std::vector<Dot> hidden_attempts(const Object& object);

/// What a replica knows of a replaced write, beside the row.
struct Replacement {
  std::uint64_t request{};
  bool key_was_deleted{};  ///< the replica knew of the replacement already, and had no value of the key
  bool found_nothing{};    ///< as in a retry record
};
struct Retired {
  bool changed{};
  bool marked_attempt{};  ///< readers see something else now, although no dot has come or gone
};
/// Marks the write's records, and drops or marks its attempts. The dots of dropped ones stay covered.
Retired retire_attempts(Object& filled, const Replacement& replacement);

/// Returns the object as a backup holds it: without hidden attempts, and without what older releases cannot decode.
Object without_attempts(Object object);
/// Removes Sibling::replaces from an encoded object, for another site, which may run an older release.
void strip_replaced_ids(Bytes& object);

}  // namespace starling::causal
