#include "causal/retry_record.hpp"

#include <algorithm>

#include "base/ensure.hpp"
#include "base/planted.hpp"
#include "base/request_name.hpp"
#include "causal/visibility.hpp"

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

bool reports_drop(const Sibling& sibling) {
  return sibling.request == 0 && (sibling.flags & dropped_attempt_flag) != 0;
}

/// Returns whether only attempts of the request are left. One of them has then replaced the write that replaced the
/// other, and dropping it would lose both writes.
bool has_only_attempts(const Object& object, std::uint64_t request) {
  return has_attempt(object, request) && std::ranges::all_of(object.siblings, [&](const Sibling& sibling) {
           return is_retry_record(sibling) || reports_drop(sibling) || is_attempt_of(sibling, request);
         });
}

}  // namespace

std::uint64_t recorded_request(const Sibling& record) { return record.request ^ record_id_bit; }

std::size_t count_retry_records(const Object& object) {
  return static_cast<std::size_t>(std::ranges::count_if(object.siblings, is_retry_record));
}

bool has_retry_record(const Object& object, std::uint64_t request) {
  return std::ranges::any_of(object.siblings, [&](const Sibling& sibling) { return is_record_of(sibling, request); });
}

bool has_found_nothing(const Object& object, std::uint64_t request) {
  return std::ranges::any_of(object.siblings, [&](const Sibling& sibling) {
    return is_record_of(sibling, request) && (sibling.flags & found_nothing_flag) != 0;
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

bool mark_replaced(Object& filled, std::uint64_t request) {
  if (!has_retry_record(filled, request) || planted(Bug::stranded_attempt_kept)) return false;
  // The attempts of a touch can find different values, so one may be obsolete while another still sets a deadline.
  // If the retry has found the values expired, its stranded attempt stays only to keep them from living on.
  const bool found_nothing = has_found_nothing(filled, request);
  const auto is_needed = [&](const Sibling& old) {
    return is_attempt_of(old, request) &&
           (found_nothing ? limits_a_value(filled, old) : alone_touches_a_value(filled, old));
  };
  if (std::ranges::any_of(filled.siblings, is_needed)) return false;
  bool changed = std::erase_if(filled.siblings, [&](const Sibling& old) { return is_attempt_of(old, request); }) > 0;
  for (Sibling& sibling : filled.siblings) {
    if (!is_record_of(sibling, request)) continue;
    changed |= (sibling.flags & write_replaced_flag) == 0;
    sibling.flags |= write_replaced_flag;
  }
  return changed;
}

void RetryRecords::note(const Object& input) {
  const std::size_t before = records_.size();
  for (const Sibling& sibling : input.siblings)
    if (is_retry_record(sibling)) records_.push_back(sibling);
  if (records_.size() == before) return;
  for (const Sibling& sibling : input.siblings)
    if (!sibling.tombstone && has_retry_record(input, sibling.request))
      attempts_.push_back({sibling.dot, sibling.request});
}

void RetryRecords::apply_to(Object& result) const {
  if (records_.empty() || planted(Bug::retry_record_replaced)) return;
  // A client's context covers the records that it has read, but a late attempt must still find them. Flags are only
  // added, so replicas agree on them in any order of joins.
  for (const Sibling& record : records_) {
    const auto place = std::ranges::lower_bound(result.siblings, record.dot, {}, &Sibling::dot);
    if (place == result.siblings.end() || place->dot != record.dot)
      result.siblings.insert(place, record);
    else if (is_retry_record(*place))
      place->flags |= record.flags;
  }
  std::vector<std::uint64_t> marked;
  // A late attempt has a dot that the replacing write did not cover. Only the mark keeps it from reviving the value.
  for (const Sibling& sibling : result.siblings) {
    const auto is_marked = [&](const Sibling& record) {
      return (record.flags & write_replaced_flag) != 0 && is_attempt_of(sibling, recorded_request(record));
    };
    if (!sibling.tombstone && std::ranges::any_of(records_, is_marked)) marked.push_back(sibling.request);
  }
  // To the client, all attempts are one write. Once a different write has replaced one of them, all count as replaced.
  std::vector<std::uint64_t> replaced;
  for (const auto& [dot, request] : attempts_)
    if (result.find(dot) == nullptr) replaced.push_back(request);
  // Two overwrites can each replace an attempt of the other. So they go in turn, and the last one stays.
  std::ranges::sort(replaced);
  for (const std::uint64_t request : marked) mark_replaced(result, request);
  for (const std::uint64_t request : replaced)
    if (!has_only_attempts(result, request)) mark_replaced(result, request);
}

}  // namespace starling::causal
