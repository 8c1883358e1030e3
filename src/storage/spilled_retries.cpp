#include "storage/spilled_retries.hpp"

#include <algorithm>
#include <utility>

#include "base/byte_stream.hpp"
#include "causal/retry_record.hpp"
#include "storage/records.hpp"
#include "storage/transient_records.hpp"

namespace starling::storage {
namespace {

constexpr std::size_t records_max = 12;
constexpr std::size_t records_kept = 4;
constexpr std::size_t ids_per_page = 128;
constexpr std::size_t pages_max = 1024;

std::uint64_t id_of(const ring::Key& key, std::uint64_t request) { return hash_words(key.token.value, request); }
/// The record of a touch that found nothing also holds its answer, which is kept under a second id.
std::uint64_t found_nothing_id(const ring::Key& key, std::uint64_t request) { return ~id_of(key, request); }

bool may_spill(const causal::Sibling& sibling) {
  // Every attempt of a write in the set is dropped, so the record of a write that is still current stays in its row.
  return causal::is_retry_record(sibling) && (sibling.flags & causal::write_replaced_flag) != 0;
}

}  // namespace

Result<> SpilledRetries::load(Engine& engine) {
  const auto records = engine.load_records();
  if (!records) return std::unexpected(records.error());
  *this = {};
  for (const auto& [name, sealed] : *records) {
    const auto page = name.starts_with(spilled_retries_prefix) ? unseal_record(name, sealed) : std::nullopt;
    if (!page) continue;
    ByteReader in(*page);
    for (auto& ids = pages_[in.varint()]; !in.failed() && !in.finished();) ids_.insert(ids.emplace_back(in.fixed64()));
  }
  return {};
}

Result<> SpilledRetries::save(Engine& engine) {
  if (changed_.empty()) return {};
  for (const std::uint64_t number : std::exchange(changed_, {})) {
    ByteWriter out(varint_bytes_max + ids_per_page * sizeof number);
    out.varint(number);
    for (const std::uint64_t id : pages_.at(number)) out.fixed64(id);
    const std::string name = std::string(spilled_retries_prefix) + std::to_string(number % pages_max);
    if (auto saved = save_sealed_record(engine, name, std::move(out).take()); !saved) return saved;
  }
  return {};
}

std::vector<std::uint64_t> SpilledRetries::spill(const ring::Key& key, causal::Object& row) {
  if (row.siblings.size() <= records_max) return {};
  std::vector<std::pair<std::uint64_t, causal::Dot>> by_age;
  for (const causal::Sibling& sibling : row.siblings)
    if (may_spill(sibling)) by_age.emplace_back(sibling.hlc, sibling.dot);
  if (by_age.size() <= records_max) return {};
  std::ranges::sort(by_age);
  const auto first_kept = by_age[by_age.size() - records_kept];
  std::vector<std::uint64_t> requests;
  std::erase_if(row.siblings, [&](const causal::Sibling& sibling) {
    const std::uint64_t request = causal::recorded_request(sibling);
    if (!may_spill(sibling) || std::pair(sibling.hlc, sibling.dot) >= first_kept) return false;
    add(id_of(key, requests.emplace_back(request)));
    if ((sibling.flags & causal::found_nothing_flag) != 0) add(found_nothing_id(key, request));
    return true;
  });
  return requests;
}

bool SpilledRetries::contains(const ring::Key& key, std::uint64_t request) const {
  return !ids_.empty() && ids_.contains(id_of(key, request));
}

bool SpilledRetries::has_found_nothing(const ring::Key& key, std::uint64_t request) const {
  return !ids_.empty() && ids_.contains(found_nothing_id(key, request));
}

void SpilledRetries::add(std::uint64_t id) {
  if (!ids_.insert(id).second) return;
  std::uint64_t number = pages_.empty() ? 0 : pages_.rbegin()->first;
  if (pages_[number].size() >= ids_per_page) ++number;
  pages_[number].push_back(id);
  changed_.insert(number);
  for (auto oldest = pages_.begin(); oldest->first + pages_max <= number; oldest = pages_.erase(oldest)) {
    for (const std::uint64_t forgotten : oldest->second) ids_.erase(forgotten);
    changed_.erase(oldest->first);
  }
}

}  // namespace starling::storage
