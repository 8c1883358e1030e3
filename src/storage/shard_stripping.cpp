// The command that strips the rows of a partition again (storage/unstripped_rows.hpp).
#include <utility>

#include "storage/row.hpp"
#include "storage/row_page.hpp"
#include "storage/shard.hpp"

namespace starling::storage {

/// A row means the same afterwards, so no tree, digest or reader has to hear of it.
Shard::Outcome<Answer> Shard::execute(const StripRows& strip) {
  constexpr std::size_t step_bytes = std::size_t{1024} * 1024;  // requests wait for each step
  if (auto may = may_be_used(strip.partition); !may) return Result<Answer>(std::unexpected(std::move(may.error())));
  Slot& slot = this->slot(strip.partition);
  const RowPage page{.first = strip.first,
                     .last = strip.last,
                     .after = slot.unstripped.position(),
                     .rows_max = tree_rows_,
                     .damage = RowPage::Damage::passed_over,
                     .damage_met = &slot.damaged,
                     .skips = [](ring::KeyKind kind) { return kind == ring::KeyKind::chunk; }};
  std::vector<std::pair<ring::Key, Bytes>> smaller;
  std::size_t bytes = 0;
  auto read_to =
      page.read(*engine_, &baselines_, [&](const ring::Key& key, causal::Object& object, std::size_t row_bytes) {
        if (std::exchange(bytes, bytes + row_bytes) >= step_bytes) return RowPage::Verdict::no_room;
        if (!object.live()) return RowPage::Verdict::taken;  // it is reaped
        // Only by this replica's own `seen`, which is what fills the row again.
        object = causal::strip(std::move(object), slot.state.seen());
        object.context.rebase(slot.state.seen().base().baseline());
        Bytes row = encode_row(key.token, object);
        if (4 * row.size() <= 3 * row_bytes) smaller.emplace_back(key, std::move(row));
        return RowPage::Verdict::taken;
      });
  stop_deferring();
  if (!read_to) return std::unexpected(std::move(read_to.error()));
  for (const auto& [key, row] : smaller)
    if (auto written = engine_->update(key, row); !written) return std::unexpected(std::move(written.error()));
  slot.unstripped.advance(**std::move(read_to));
  return StripRowsAnswer{.done = slot.unstripped.position().bytes.empty()};
}

}  // namespace starling::storage
