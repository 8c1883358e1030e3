#include "backup/core/history_closing.hpp"

#include <algorithm>
#include <utility>

#include "backup/core/row_index.hpp"
#include "base/ensure.hpp"
#include "base/planted.hpp"
#include "causal/codec.hpp"
#include "causal/parts.hpp"
#include "causal/visibility.hpp"
#include "format/key.hpp"
#include "ring/ring.hpp"

namespace starling::backup {

void RestoredHistory::add_clock(std::uint32_t saved_partition, causal::VersionVector clock) {
  clocks_[saved_partition] = std::move(clock);
}

std::uint32_t RestoredHistory::partition_of(BytesView key) const {
  return ring::partition_of(ring::token_of(key), partitions_).value;
}

void RestoredHistory::add_context(BytesView key, const causal::VersionVector& context) {
  contexts_[partition_of(key)].join(context);
}

void RestoredHistory::add_key(BytesView key, const std::vector<causal::Dot>& values, Fate fate) {
  causal::Seen& dots = values_[partition_of(key)];
  // Some modes do not join an expired value. The cluster would delete it anyway.
  if (fate == Fate::expired || fate == Fate::removed || fate == Fate::none) return;
  for (const causal::Dot dot : values) dots.add(dot);
}

std::optional<RestoredPartition> RestoredHistory::take(std::uint32_t partition) {
  auto values = values_.extract(partition);
  if (!values) return std::nullopt;
  // An actor writes to one partition of its cluster. Several have it only after an earlier restore into more of them.
  std::map<ActorId, std::uint64_t> lowest;
  const std::uint32_t last = ((partition + 1) * saved_partitions_ - 1) / partitions_;
  for (std::uint32_t saved = partition * saved_partitions_ / partitions_; saved <= last; ++saved) {
    const auto clock = clocks_.find(saved);
    if (clock == clocks_.end() || (!is_whole_ && !planted(Bug::selection_closed))) {
      leaves_gaps_ = true;
      return std::nullopt;
    }
    for (const auto [actor, n] : clock->second.entries())
      lowest[actor] = std::min(lowest.try_emplace(actor, n).first->second, n);
  }
  RestoredPartition restored{.clock = {}, .values = std::move(values.mapped())};
  for (const auto [actor, n] : lowest) restored.clock.advance({actor, n});
  leaves_gaps_ |= !restored.clock.covers(contexts_[partition]);
  return restored;
}

void HistoryClosing::next(Completion done) {
  ensure(stage_ != Stage::done, "a partition is closed once");
  if (stage_ == Stage::reading) {
    return cluster_.scan(partition_, {all_tokens}, cursor_,
                         on_success(done, [this, done](api::StoredPage page) { done(on_page(std::move(page))); }));
  }
  const api::Backup::History history{.clock = causal::encode(restored_ ? restored_->clock : highest_),
                                     .required = causal::encode(restored_ ? restored_->values : causal::Seen()),
                                     .is_final = !restored_};
  cluster_.close(partition_, history, [this, done](api::Result<void> closed) {
    if (closed) stage_ = Stage::done;
    done(std::move(closed));
  });
}

api::Result<void> HistoryClosing::on_page(api::StoredPage page) {
  if (page.clock.empty()) return api::Error{api::ErrorCode::unsupported, {}, "a node needs an upgrade to 0.7.0"};
  const auto seen = causal::decode_version_vector(page.clock).value_or(causal::VersionVector());
  if (restored_ && seen.covers(restored_->clock)) {
    stage_ = Stage::done;
    return {};
  }
  for (const Record& record : page.items) {
    if (!is_client_key(record)) continue;
    auto state = causal::join_parts(record.states);
    if (!state) return api::Error{api::ErrorCode::malformed, {}, state.error().message};
    // The source has deleted such a value. After the closing, a link from there would never find that out.
    const auto is_deleted = [&](causal::Dot dot) {
      return restored_->clock.covers(dot) && !restored_->values.contains(dot);
    };
    if (restored_ && !causal::visible(*state, now_.unix_ms, false).empty() &&
        std::ranges::any_of(causal::live_dots(*state), is_deleted) && !planted(Bug::closed_over_older_values))
      return api::Error{api::ErrorCode::invalid, {}, "the cluster has older values of that history"};
    state->context.drop_covered_by(seen);
    highest_.join(state->context);
  }
  cursor_ = std::move(page.cursor);
  if (cursor_.empty()) stage_ = restored_ || !highest_.empty() ? Stage::closing : Stage::done;
  return {};
}

}  // namespace starling::backup
