#include "kvbench/ledger.hpp"

#include <algorithm>
#include <chrono>
#include <cstring>

#include "base/prefetch.hpp"
#include "kvbench/values.hpp"

namespace starling::bench {
namespace {

/// A million versions for each millisecond since 1970: a later process begins above an earlier one.
std::uint64_t first_version() {
  auto since = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(since).count()) << 20;
}

std::uint64_t version_in(const std::string& value) {
  std::uint64_t version = 0;
  if (value.size() >= sizeof version) std::memcpy(&version, value.data(), sizeof version);
  return version;
}

}  // namespace

Ledger::Ledger(std::uint64_t keys, std::size_t value_bytes, bool json)
    : entries_(keys), version_(first_version()), values_(make_values(json, value_bytes, version_)) {}

Ledger::Entry& Ledger::entry(std::uint64_t key) {
  if (key >= entries_.size()) entries_.resize(key + key / 8 + 1);
  return entries_[key];
}

/// A context is reached through its entry, which the call before has fetched.
void Ledger::expect(std::uint64_t next, std::uint64_t after) const {
  if (after < entries_.size()) prefetch(&entries_[after], sizeof(Entry));
  if (next < entries_.size()) prefetch(entries_[next].context.data(), entries_[next].context.size());
}

const std::string& Ledger::context(std::uint64_t key) { return entry(key).context; }
void Ledger::keep_context(std::uint64_t key, std::string_view context) { entry(key).context = context; }

const std::string& Ledger::value_of(std::uint64_t version) {
  std::string& value = values_[version % values_.size()];
  std::memcpy(value.data(), &version, std::min(value.size(), sizeof version));
  return value;
}

void Ledger::acknowledged(std::uint64_t key, std::uint64_t version) {
  Entry& known = entry(key);
  known.acknowledged = std::max(known.acknowledged, version);
}

std::uint64_t Ledger::must_show(std::uint64_t key) {
  return values_.front().size() < sizeof(version_) ? 0 : entry(key).acknowledged;
}

bool Ledger::shows(const api::Reading& reading, std::uint64_t version) {
  if (version == 0) return true;
  return std::ranges::any_of(reading.values, [&](const std::string& value) { return version_in(value) >= version; });
}

}  // namespace starling::bench
