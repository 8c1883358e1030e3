#include "storage/replaced_writes.hpp"

#include <algorithm>

#include "base/hash.hpp"
#include "base/request_name.hpp"
#include "causal/retry_record.hpp"

namespace starling::storage {
namespace {

Token write_fingerprint(std::uint64_t generation, Token key, std::uint64_t request) {
  return Token{hash_words(generation, key.value, request)};
}

}  // namespace

void ReplacedWrites::look_at(std::uint64_t generation, const ring::Key& key, const causal::Object& stored,
                             const causal::Object& incoming) {
  generation_ = generation;
  key_ = key.token;
  candidates_.clear();
  stored_.clear();
  for (const causal::Sibling& sibling : stored.siblings)
    if (!sibling.replaces.empty()) stored_.push_back(sibling.dot);
  const bool has_no_value = !stored.live();
  for (const causal::Object* object : {&stored, &incoming})
    for (const causal::Sibling& sibling : object->siblings) {
      const std::uint64_t request = sibling.request;
      if (!names_single_write(request)) continue;
      const Token write = write_fingerprint(generation, key_, request);
      const bool is_spilled = !sibling.tombstone && spilled_.contains(key, request);
      const bool key_was_deleted =
          has_no_value && (is_spilled || replaced_.find(write) != 0 ||
                           causal::has_record_with(stored, request, causal::write_replaced_flag));
      candidates_.push_back({sibling.dot,
                             {request, key_was_deleted, is_spilled && spilled_.has_found_nothing(key, request)},
                             write,
                             sibling.tombstone,
                             is_spilled || (sibling.flags & causal::write_replaced_flag) != 0});
      replaced_.expect(write);
    }
}

void ReplacedWrites::name_replaced(causal::Object& result, causal::Dot written) const {
  const auto sibling = std::ranges::find(result.siblings, written, &causal::Sibling::dot);
  if (sibling == result.siblings.end()) return;
  for (const Candidate& candidate : candidates_)
    if (!candidate.is_tombstone && candidate.replacement.request != sibling->request && !result.find(candidate.dot))
      sibling->replaces.add(candidate.replacement.request);
}

bool ReplacedWrites::has_gone(std::uint64_t request, const causal::Object& result) const {
  return std::ranges::any_of(candidates_, [&](const Candidate& candidate) {
    return candidate.replacement.request == request && result.find(candidate.dot) == nullptr;
  });
}

causal::Retired ReplacedWrites::settle(causal::Object& result) {
  for (const Candidate& candidate : candidates_)
    if (result.find(candidate.dot) == nullptr) replaced_.keep(candidate.write, now_ms());
  for (const causal::Sibling& sibling : result.siblings) {
    if (std::ranges::binary_search(stored_, sibling.dot)) continue;
    for (std::size_t i = 0; i < sibling.replaces.size(); ++i)
      if (const std::uint64_t request = sibling.replaces[i]; !has_gone(request, result))
        replaced_.keep(write_fingerprint(generation_, key_, request), now_ms());
  }

  // All replacements are recorded by now, so the order of the siblings does not decide which attempts are retired.
  causal::Retired all;
  const bool is_alone = result.siblings.size() == 1 && !causal::is_retry_record(result.siblings.front());
  for (const Candidate& candidate : candidates_) {
    const std::uint64_t request = candidate.replacement.request;
    if (result.siblings.empty()) break;
    if (is_alone && result.siblings.front().request != request) continue;
    const bool is_replaced = candidate.is_replaced || replaced_.find(candidate.write) != 0 ||
                             (!is_alone && !candidate.is_tombstone &&
                              (causal::is_named_as_replaced(result, request) ||
                               causal::has_record_with(result, request, causal::write_replaced_flag)));
    if (!is_replaced) continue;
    const causal::Retired retired = causal::retire_attempts(result, candidate.replacement);
    all = {all.changed || retired.changed, all.marked_attempt || retired.marked_attempt};
  }
  return all;
}

void ReplacedWrites::spill(std::uint64_t generation, const ring::Key& key, causal::Object& row) {
  // The cache must know when it forgets them.
  for (const std::uint64_t request : spilled_.spill(key, row)) add(generation, key, request);
}

void ReplacedWrites::add(std::uint64_t generation, const ring::Key& key, std::uint64_t request) {
  replaced_.keep(write_fingerprint(generation, key.token, request), now_ms());
}

bool ReplacedWrites::contains(std::uint64_t generation, const ring::Key& key, std::uint64_t request) const {
  return replaced_.find(write_fingerprint(generation, key.token, request)) != 0 || spilled_.contains(key, request);
}

std::uint64_t ReplacedWrites::complete_since_ms(std::uint64_t generation, const ring::Key& key,
                                                std::uint64_t request) const {
  // A miss proves that the write was not replaced only for the time in which no entry can have been forgotten.
  return std::max(cleared_, replaced_.next_evicted(write_fingerprint(generation, key.token, request)));
}

void ReplacedWrites::clear() {
  replaced_.clear();
  cleared_ = now_ms();
}

}  // namespace starling::storage
