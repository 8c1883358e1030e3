#include "causal/retry_record.hpp"

#include <algorithm>

#include "base/ensure.hpp"
#include "base/request_name.hpp"

namespace starling::causal {
namespace {

/// Flipped in a record's request id. Older releases would else take the record for an attempt, and drop the real one
/// when they reap it.
constexpr std::uint64_t record_id_bit = std::uint64_t{1} << 52;

bool is_record_of(const Sibling& sibling, std::uint64_t request) {
  return is_retry_record(sibling) && recorded_request(sibling) == request;
}

bool is_attempt_of(const Sibling& sibling, std::uint64_t request) {
  return !sibling.tombstone && sibling.request == request;
}

}  // namespace

std::uint64_t recorded_request(const Sibling& record) { return record.request ^ record_id_bit; }

std::size_t count_retry_records(const Object& object) {
  return static_cast<std::size_t>(std::ranges::count_if(object.siblings, is_retry_record));
}

bool has_retry_record(const Object& object, std::uint64_t request) {
  return std::ranges::any_of(object.siblings, [&](const Sibling& sibling) { return is_record_of(sibling, request); });
}

bool has_record_with(const Object& object, std::uint64_t request, std::uint32_t flag) {
  return std::ranges::any_of(object.siblings, [&](const Sibling& sibling) {
    return is_record_of(sibling, request) && (sibling.flags & flag) != 0;
  });
}

bool has_attempt(const Object& object, std::uint64_t request) {
  return std::ranges::any_of(object.siblings, [&](const Sibling& sibling) { return is_attempt_of(sibling, request); });
}

void add_retry_record(Object& filled, Dot dot, std::uint64_t request, std::uint64_t hlc, bool found_nothing) {
  ensure(names_single_write(request), "a retry record names a single write");
  ensure(!filled.context.covers(dot), "a retry record needs a dot that nobody has seen");
  const Sibling record{.dot = dot,
                       .tombstone = true,
                       .flags = retry_record_flag | (has_attempt(filled, request) ? 0 : write_replaced_flag) |
                                (found_nothing ? found_nothing_flag : 0),
                       .hlc = hlc,
                       .request = request ^ record_id_bit,
                       .value = {}};
  filled.context.advance(dot);
  filled.siblings.insert(std::ranges::upper_bound(filled.siblings, dot, {}, &Sibling::dot), record);
}

bool mark_records(Object& filled, std::uint64_t request) {
  bool changed = false;
  for (Sibling& sibling : filled.siblings) {
    if (!is_record_of(sibling, request)) continue;
    changed |= (sibling.flags & write_replaced_flag) == 0;
    sibling.flags |= write_replaced_flag;
  }
  return changed;
}

}  // namespace starling::causal
