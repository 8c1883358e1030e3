#include "sim/monitors/deliveries.hpp"

#include <iterator>

#include "sim/world/keys.hpp"

namespace starling::sim {

void Deliveries::on_committed(HostIndex host, const storage::Command& command, const Result<storage::Answer>& answer,
                              Instant now) {
  if (!answer) return;
  if (const auto* keep = std::get_if<storage::KeepPayload>(&command)) {
    Key& key = keys_[keep->key];
    if (key.kept.empty()) key.waiting[now] = unbounded;
    key.kept[{host, keep->target}] = false;
  }
  if (const auto* list = std::get_if<storage::ListHints>(&command)) {
    for (const auto& hint : std::get<storage::ListHintsAnswer>(*answer).hints) {
      auto& kept = keys_[hint.key].kept;
      if (const auto payload = kept.find({host, list->target}); payload != kept.end()) payload->second = true;
    }
  }
  if (const auto* settle = std::get_if<storage::SettleHints>(&command)) {
    for (const auto& hint : settle->delivered) {
      Key& key = keys_[hint.key];
      const auto payload = key.kept.find({host, settle->target});
      if (payload == key.kept.end() || !payload->second) continue;
      key.kept.erase(payload);
      if (key.kept.empty()) key.waiting.rbegin()->second = now;
    }
  }
}

void Deliveries::annotate(History& history, SiteIndex site) const {
  for (Op& op : history.ops) {
    const auto key = op.stood_in && op.site == site ? keys_.find(plain_key(op.key)) : keys_.end();
    if (key == keys_.end()) continue;
    const auto& waiting = key->second.waiting;
    if (const auto next = waiting.upper_bound(op.ended); next != waiting.begin())
      op.delivered = std::prev(next)->second;
  }
}

}  // namespace starling::sim
