#include "causal/attempts.hpp"

#include <algorithm>

#include "base/planted.hpp"
#include "causal/codec.hpp"
#include "causal/retry_record.hpp"
#include "causal/visibility.hpp"

namespace starling::causal {
namespace {

bool is_marked(const Sibling& sibling) { return (sibling.flags & write_replaced_flag) != 0; }

/// Returns whether the sibling is the tombstone of a delete or an expiry.
bool is_delete(const Sibling& sibling) {
  const bool reports_drop = sibling.request == 0 && (sibling.flags & dropped_attempt_flag) != 0;
  return sibling.tombstone && !is_retry_record(sibling) && !reports_drop;
}

bool have_crossed(const Sibling& a, const Sibling& b) {
  return a.replaces.contains(b.request) && b.replaces.contains(a.request);
}

/// Tells the same as is_superseded(), for an attempt whose write is known to be replaced.
bool is_superseded_if_replaced(const Object& object, const Sibling& attempt) {
  bool has_crossed = false;
  for (const Sibling& other : object.siblings) {
    if (!other.replaces.contains(attempt.request)) continue;
    if (!have_crossed(attempt, other)) return true;
    has_crossed = true;
  }
  return !has_crossed || is_marked(attempt);
}

bool may_drop(const Object& object, const Sibling& attempt, const Replacement& replacement) {
  if (planted(Bug::replaced_overwrite_dropped)) return true;
  // If the retry of a touch has found the values expired, its stranded attempt stays only to keep them from living on.
  if (is_touch(attempt))
    return (replacement.found_nothing || has_found_nothing(object, attempt.request)) &&
           !limits_a_value(object, attempt);
  if (attempt.tombstone || (attempt.flags & (overwrite_flag | reread_flag)) == 0) return true;
  return is_superseded_if_replaced(object, attempt) &&
         (replacement.key_was_deleted || std::ranges::any_of(object.siblings, is_delete));
}

}  // namespace

WriteIds value_ids(const Object& object) {
  WriteIds ids;
  for (const Sibling& sibling : object.siblings)
    if (is_value(sibling)) ids.add(sibling.request);
  return ids;
}

bool is_named_as_replaced(const Object& object, std::uint64_t request) {
  return std::ranges::any_of(object.siblings, [&](const Sibling& one) { return one.replaces.contains(request); });
}

bool is_superseded(const Object& object, const Sibling& attempt) {
  const std::uint64_t request = attempt.request;
  return names_single_write(request) &&
         (is_marked(attempt) || is_named_as_replaced(object, request) ||
          has_record_with(object, request, write_replaced_flag)) &&
         is_superseded_if_replaced(object, attempt);
}

std::vector<Dot> hidden_attempts(const Object& object) {
  std::vector<Dot> hidden;
  if (object.siblings.size() < 2 || planted(Bug::replaced_attempt_shown)) return hidden;
  bool has_other = false;
  for (const Sibling& sibling : object.siblings) {
    if (is_value(sibling) && is_superseded(object, sibling))
      hidden.push_back(sibling.dot);
    else
      has_other |= is_value(sibling) || is_delete(sibling);
  }
  if (!has_other) hidden.clear();
  return hidden;
}

Retired retire_attempts(Object& filled, const Replacement& replacement) {
  if (planted(Bug::stranded_attempt_kept)) return {};
  Retired retired{.changed = mark_records(filled, replacement.request)};
  for (auto attempt = filled.siblings.begin(); attempt != filled.siblings.end();) {
    if (attempt->request == replacement.request && may_drop(filled, *attempt, replacement)) {
      attempt = filled.siblings.erase(attempt);
      retired.changed = true;
      continue;
    }
    if (attempt->request == replacement.request && !is_marked(*attempt) &&
        is_superseded_if_replaced(filled, *attempt)) {
      attempt->flags |= write_replaced_flag;
      retired.changed = retired.marked_attempt = true;
    }
    ++attempt;
  }
  return retired;
}

Object without_attempts(Object object) {
  const std::vector<Dot> hidden = hidden_attempts(object);
  std::erase_if(object.siblings, [&](const Sibling& one) { return std::ranges::binary_search(hidden, one.dot); });
  for (Sibling& sibling : object.siblings) sibling.replaces = {};
  return object;
}

void strip_replaced_ids(Bytes& object) {
  ByteReader in(object);
  bool has_ids = false;
  for (std::uint64_t left = skip_to_siblings(in); left > 0 && !in.failed() && !has_ids; --left) {
    BytesView value;
    has_ids = !read_sibling(in, value).replaces.empty();
  }
  if (!has_ids) return;
  auto decoded = decode_object(object);
  if (!decoded) return;
  for (Sibling& sibling : decoded->siblings) sibling.replaces = {};
  object = encode(*decoded);
}

}  // namespace starling::causal
