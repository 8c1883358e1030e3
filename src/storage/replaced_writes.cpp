#include "storage/replaced_writes.hpp"

#include <algorithm>

#include "base/hash.hpp"
#include "base/request_name.hpp"
#include "causal/retry_record.hpp"
#include "causal/visibility.hpp"

namespace starling::storage {
namespace {

Token write_fingerprint(std::uint64_t generation, const ring::Key& key, std::uint64_t request) {
  return Token{hash_words(generation, key.token.value, request)};
}

}  // namespace

void ReplacedWrites::look_at(std::uint64_t generation, const ring::Key& key, const causal::Object& stored,
                             const causal::Object& incoming) {
  candidates_.clear();
  for (const causal::Object* object : {&stored, &incoming})
    for (const causal::Sibling& sibling : object->siblings)
      if (names_single_write(sibling.request))
        candidates_.push_back({sibling.dot, sibling.request, write_fingerprint(generation, key, sibling.request),
                               !causal::reads_first(sibling.flags),
                               !sibling.tombstone && spilled_.contains(key, sibling.request)});
  for (const Candidate& candidate : candidates_) replaced_.expect(candidate.write);
}

bool ReplacedWrites::settle(causal::Object& result) {
  for (const Candidate& candidate : candidates_)
    if (result.find(candidate.dot) == nullptr) replaced_.keep(candidate.write, now_ms());
  // All replacements are recorded by now, so the order of the siblings does not decide which attempts are dropped.
  bool changed = false;
  for (const Candidate& candidate : candidates_) {
    const bool may_drop = candidate.droppable || !causal::has_attempt(result, candidate.request);
    if (!candidate.spilled && (!may_drop || replaced_.find(candidate.write) == 0)) continue;
    // As in mark_replaced(): the touch may have replaced the one that ended a value's life.
    if (const causal::Sibling* attempt = candidate.spilled ? result.find(candidate.dot) : nullptr;
        attempt != nullptr && causal::is_touch(*attempt) && causal::limits_a_value(result, *attempt))
      continue;
    changed |= causal::mark_replaced(result, candidate.request);
    changed |= std::erase_if(result.siblings, [&](const auto& it) { return it.dot == candidate.dot; }) > 0;
  }
  return changed;
}

void ReplacedWrites::spill(std::uint64_t generation, const ring::Key& key, causal::Object& row) {
  // The cache must know when it forgets them.
  for (const std::uint64_t request : spilled_.spill(key, row)) add(generation, key, request);
}

void ReplacedWrites::add(std::uint64_t generation, const ring::Key& key, std::uint64_t request) {
  replaced_.keep(write_fingerprint(generation, key, request), now_ms());
}

bool ReplacedWrites::contains(std::uint64_t generation, const ring::Key& key, std::uint64_t request) const {
  return replaced_.find(write_fingerprint(generation, key, request)) != 0 || spilled_.contains(key, request);
}

std::uint64_t ReplacedWrites::complete_since_ms(std::uint64_t generation, const ring::Key& key,
                                                std::uint64_t request) const {
  // A miss proves that the write was not replaced only for the time in which no entry can have been forgotten.
  return std::max(cleared_, replaced_.next_evicted(write_fingerprint(generation, key, request)));
}

void ReplacedWrites::clear() {
  replaced_.clear();
  cleared_ = now_ms();
}

}  // namespace starling::storage
