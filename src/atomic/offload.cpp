#include "atomic/offload.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "base/ensure.hpp"
#include "base/hash.hpp"

namespace starling::atomic {

namespace {

/// Most retries come sooner, and busy sessions replace their receipts sooner.
constexpr std::uint64_t offload_after_ms = 3000;
constexpr std::size_t offload_min = 48;
constexpr std::size_t keys_max = 64;

std::vector<Receipt> old_receipts(const Receipts& receipts, const ClusterTime& time) {
  // An entry without a fingerprint is no write's receipt, but a session's withdrawal or the time of scripts.
  const auto is_old = [&](const Receipt& receipt) {
    return receipt.fingerprint > marker_id && receipt.applied_ms + offload_after_ms < time.earliest.unix_ms;
  };
  std::vector<Receipt> old;
  for (const Receipts::List* list : {&receipts.sessions, &receipts.others})
    if (list->entries.size() >= offload_min &&
        std::cmp_greater_equal(std::ranges::count_if(list->entries, is_old), offload_min))
      std::ranges::copy_if(list->entries, std::back_inserter(old), is_old);
  return old;
}

std::vector<wire::AtomicReceipt> to_cache(const ring::Key& key, const std::vector<Receipt>& receipts) {
  std::vector<wire::AtomicReceipt> cached;
  for (const Receipt& receipt : receipts) {
    cached.push_back({.fingerprint = receipt.fingerprint, .version = receipt.version, .reply = receipt.reply});
    if (receipt.session != 0) cached.push_back({session_fingerprint(key, receipt.session), receipt.sequence});
  }
  return cached;
}

void drop(Receipts::List& list, std::uint64_t marker_session, const std::set<std::uint64_t>& handed, Epoch version) {
  const std::uint64_t forgotten_before = forgotten_everywhere_ms(list, version);
  const std::size_t dropped = std::erase_if(list.entries, [&](const Receipt& receipt) {
    if (!handed.contains(receipt.fingerprint)) return false;
    list.forgotten_ms = std::max(list.forgotten_ms, receipt.applied_ms);
    return true;
  });
  if (dropped == 0) return;
  std::erase_if(list.entries, [](const Receipt& receipt) { return receipt.fingerprint == marker_id; });
  list.entries.insert(list.entries.begin(), {.fingerprint = marker_id,
                                             .version = version.value,
                                             .session = marker_session,
                                             .sequence = forgotten_before,
                                             .applied_ms = list.forgotten_ms});
}

}  // namespace

std::uint64_t forgotten_everywhere_ms(const Receipts::List& list, Epoch version) {
  const Receipt* marker = list.marker();
  const bool is_valid =
      marker != nullptr && marker->version == version.value && list.forgotten_ms <= marker->applied_ms;
  return is_valid ? std::min(marker->sequence, list.forgotten_ms) : list.forgotten_ms;
}

bool has_offloaded(const Receipts& receipts, const ClusterTime& time) {
  const auto is_recent = [&](const Receipts::List& list, std::uint64_t window_ms) {
    return list.marker() != nullptr && !time.has_passed(list.marker()->applied_ms + window_ms);
  };
  return is_recent(receipts.sessions, retry_window_ms) || is_recent(receipts.others, request_id_window_ms);
}

std::uint64_t session_fingerprint(const ring::Key& key, std::uint64_t session) {
  return hash_words(key.token.value, session, marker_id);
}

std::vector<wire::AtomicReceipt> Offloads::on_proposal(const ring::Key& key, Register& state, const ClusterTime& time) {
  ensure(!state.retiring, "a register of format 1 has no place for a marker");
  const Epoch version = state.ballot.epoch;
  // In another version of the partition the steps start again: its majorities need not have the receipts.
  if (auto entry = keys_.extract(key); entry && entry.mapped().version == version) {
    Offload& offload = entry.mapped();
    if (offload.stage == Stage::chosen || offload.stage == Stage::handing) {
      offload.stage = Stage::handing;
      return to_cache(key, keys_.insert(std::move(entry)).position->second.receipts);
    }
    if (offload.stage == Stage::handed) {
      std::set<std::uint64_t> handed;
      for (const Receipt& receipt : offload.receipts) handed.insert(receipt.fingerprint);
      drop(state.receipts.sessions, marker_id, handed, version);
      drop(state.receipts.others, 0, handed, version);
    }
  }
  if (std::vector<Receipt> old = old_receipts(state.receipts, time); !old.empty()) {
    if (keys_.size() == keys_max) keys_.erase(std::next(keys_.begin(), static_cast<int>(key.token.value % keys_max)));
    keys_[key] = {Stage::proposed, version, std::move(old)};
  }
  return {};
}

void Offloads::on_chosen(const ring::Key& key) {
  const auto found = keys_.find(key);
  if (found == keys_.end()) return;
  Stage& stage = found->second.stage;
  ensure(stage == Stage::proposed || stage == Stage::handing, "each step of an offload takes a proposal of its own");
  stage = stage == Stage::proposed ? Stage::chosen : Stage::handed;
}

}  // namespace starling::atomic
