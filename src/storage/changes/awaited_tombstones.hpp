#pragma once

#include <algorithm>
#include <map>
#include <utility>

#include "causal/seen.hpp"
#include "format/key.hpp"

namespace starling::storage {

/// Decides which tombstones of one partition wait for the consumers that are limited to buckets.
///
/// The index does not know a row's bucket. So this class remembers the dots that it has held back, and later passes
/// need not read their rows again.
class AwaitedTombstones {
 public:
  /// Sets the dots that all consumers of each bucket have confirmed.
  void set_confirmed(std::map<Bytes, causal::Seen> confirmed) {
    confirmed_ = std::move(confirmed);
    std::erase_if(held_, [this](const auto& entry) { return !confirmed_.contains(entry.first); });
    for (auto& [bucket, dots] : held_) dots = dots.without(confirmed_.at(bucket));
  }

  /// Returns whether the key's tombstone has to stay, and remembers that.
  bool hold(const ring::Key& key, causal::Dot tombstone) {
    if (confirmed_.empty() || (!ring::holds_plain_values(key.kind) && !ring::is_register(key.kind))) return false;
    const auto confirmed = confirmed_.find(Bytes(key.bucket()));
    if (confirmed == confirmed_.end() || confirmed->second.contains(tombstone)) return false;
    held_[confirmed->first].add(tombstone);
    return true;
  }
  /// Returns true only if hold() would.
  bool is_held(causal::Dot tombstone) const {
    return std::ranges::any_of(held_, [tombstone](const auto& entry) { return entry.second.contains(tombstone); });
  }

 private:
  std::map<Bytes, causal::Seen> confirmed_;
  std::map<Bytes, causal::Seen> held_;
};

}  // namespace starling::storage
