#include "storage/sibling_limits.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "causal/compressed.hpp"
#include "causal/parts.hpp"
#include "causal/retry.hpp"
#include "causal/retry_record.hpp"
#include "causal/visibility.hpp"

namespace starling::storage {

namespace {

constexpr auto advice = "read it, and write with the context of that read";
/// Expired siblings stay for some seconds. With them, a row may hold this many times the limit.
constexpr std::size_t expired_factor = 10;

std::size_t value_bytes(const causal::Object& object) {
  std::size_t bytes = 0;
  for (const causal::Sibling& sibling : object.siblings) bytes += causal::value_size(sibling);
  return bytes;
}

/// Returns the size of the siblings that survive a join with `other`.
std::size_t bytes_that_stay(const causal::Object& object, const causal::Object& other) {
  std::size_t bytes = 0;
  for (const causal::Sibling& sibling : object.siblings)
    if (other.find(sibling.dot) != nullptr || !other.context.covers(sibling.dot)) bytes += causal::value_size(sibling);
  return bytes;
}

}  // namespace

Result<> check_put(const causal::Object& stored, const Put& put) {
  const auto& siblings = stored.siblings;
  const bool repeated =
      std::ranges::any_of(siblings, [&](const auto& old) { return causal::is_retry_of(put.sibling, old); });
  if (put.siblings_max == 0 || repeated || !put.base.empty()) return {};
  const std::size_t before = siblings.size() - causal::count_retry_records(stored);
  std::size_t count = 1;
  std::size_t uncounted = 0;
  std::size_t bytes = causal::value_size(put.sibling);
  for (const causal::Sibling& old : siblings) {
    if (put.context.covers(old.dot) || causal::is_retry_record(old)) continue;
    ++count;
    if (before >= put.siblings_max && (causal::is_touch(old) || causal::has_expired(stored, old, put.now))) ++uncounted;
    bytes += causal::value_size(old);
  }
  // Joins can take a key beyond its limits. Only growth is refused, so that a client can always resolve the siblings.
  if ((count - uncounted > put.siblings_max || count > expired_factor * put.siblings_max) && count > before)
    return fail(ErrorCode::too_many_siblings, fmt::format("the key has {} siblings: {}", before, advice));
  if (bytes > sibling_bytes_max && bytes > value_bytes(stored))
    return fail(ErrorCode::too_many_siblings,
                fmt::format("the key's siblings would have {} bytes together, and {} are the limit: {}", bytes,
                            sibling_bytes_max, advice));
  return {};
}

Result<> check_join(const causal::Object& stored, const causal::Seen& seen, const causal::Object& incoming) {
  if (!causal::can_follow(incoming, stored, seen))
    return fail(ErrorCode::not_ready, "earlier parts of the object are missing");
  // The limits of a put do not apply: these writes may be acknowledged already, and replicas must converge.
  if (value_bytes(stored) + value_bytes(incoming) <= row_bytes_max) return {};
  std::size_t bytes = bytes_that_stay(stored, incoming);
  for (const causal::Sibling& sibling : incoming.siblings)
    if (stored.find(sibling.dot) == nullptr) bytes += causal::value_size(sibling);
  if (bytes <= row_bytes_max) return {};
  return fail(ErrorCode::too_many_siblings,
              fmt::format("the key's siblings would have {} bytes together, more than a row can: {}", bytes, advice));
}

}  // namespace starling::storage
