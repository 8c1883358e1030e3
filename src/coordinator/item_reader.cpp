#include "coordinator/item_reader.hpp"

#include <algorithm>
#include <utility>

#include "coordinator/read_repair.hpp"

namespace starling::coordinator {

Progress ItemReader::begin(Step& step) {
  if (unrepaired_.empty()) return read_next(step);
  return read_items({{round().scan.items->range.collection}, unrepaired_}, false, step);
}

Progress ItemReader::read_items(storage::ItemScan items, bool names_only, Step& step) {
  const Method method = items.changed_since ? Method::broadcast : Method::confirm;
  const PartitionId partition = step.view.ring.partition_of(ring::token_of(items.range.collection));
  const auto rows = std::max(rows_per_round_, static_cast<std::uint32_t>(items.names.size()));
  return begin_round({.partition = partition,
                      .rows_max = rows,
                      .bytes_max = step.config.scan_bytes_max,
                      .names_only = names_only,
                      .items = Boxed(std::move(items))},
                     method, step);
}

Progress ItemReader::on_pages(std::vector<storage::ScanAnswer> pages, Step& step) {
  const bool only_repairs = !std::exchange(unrepaired_, {}).empty();
  for (const ring::Key& key : disputed_keys(pages, ring::KeyKind::item, round().order())) {
    if (round().scan.names_only)
      unrepaired_.emplace_back(key.key());
    else
      repair(key, pages, step);
  }
  if (!only_repairs) joined_ = join_pages(std::move(pages), round().order());
  if (unrepaired_.empty() || budget_.is_late(step)) {
    unrepaired_.clear();
    return on_items(std::move(joined_), step);
  }
  std::ranges::sort(unrepaired_);
  return Progress::next_stage;
}

void ItemReader::repair(const ring::Key& key, const std::vector<storage::ScanAnswer>& pages, Step& step) const {
  std::vector<FullAnswer> answers;
  answers.reserve(pages.size());
  for (std::size_t i = 0; i < pages.size(); ++i)
    answers.push_back({round().places[i], state_in(pages[i], key, round().order()), pages[i].verified});
  join_and_repair(key, round().scan.partition, round().asking.replicas(), std::move(answers), step);
}

}  // namespace starling::coordinator
