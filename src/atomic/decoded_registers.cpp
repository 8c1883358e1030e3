#include "atomic/decoded_registers.hpp"

#include <algorithm>

namespace starling::atomic {

bool DecodedRegisters::is_large(const causal::Object& row) {
  return std::ranges::any_of(row.siblings, [](const auto& one) { return one.value.size() >= proposal_bytes_min; });
}

DecodedRegisters::Entry* DecodedRegisters::find_or_decode(const causal::Object& row) {
  const causal::Sibling* top = top_sibling(row);
  if (top == nullptr) return nullptr;
  if (const auto known = std::ranges::find(entries_, *top, &Entry::proposal); known != entries_.end()) {
    entries_.splice(entries_.begin(), entries_, known);
    return &entries_.front();
  }
  auto state = top_of(row);
  if (!state || !state->value || !state->queue.empty()) return nullptr;
  return &entries_.emplace_front(*top, *std::move(state));
}

void DecodedRegisters::trim() {
  std::size_t count = 0, bytes = 0;
  const auto exceeds = [&](const Entry& entry) {
    bytes += 2 * entry.proposal.value.size() + (entry.state.value ? entry.state.value->size() : 0) +
             (entry.elements ? entry.elements->memory_bytes() : 0);
    return ++count > entries_max || bytes > bytes_max;
  };
  entries_.erase(std::ranges::find_if(entries_, exceeds), entries_.end());
}

}  // namespace starling::atomic
