#pragma once

#include <cstddef>

#include "base/error.hpp"
#include "causal/object.hpp"
#include "storage/commands.hpp"

/// Limits on the siblings of one key.
namespace starling::storage {

/// Total sibling size that a bounded put may leave. The join of three such replicas still fits in one message.
inline constexpr std::size_t sibling_bytes_max = 16 * 1024 * 1024;
/// Stays below SQLite's row limit of a billion bytes.
inline constexpr std::size_t row_bytes_max = 900'000'000;

/// Returns `too_many_siblings` if the key is at its limit, unless the put reduces their number or total size.
Result<> check_put(const causal::Object& stored, const Put& put);

/// Checks that all values of the joined state are available and fit in one row.
Result<> check_join(const causal::Object& stored, const causal::Seen& seen, const causal::Object& incoming);

}  // namespace starling::storage
