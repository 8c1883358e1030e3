#include "coordinator/item_reader.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "coordinator/read_repair.hpp"

namespace starling::coordinator {

Progress ItemReader::begin(Step& step) {
  disputes_.reset();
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
  ensure(round().asking.won(), "items are shown only from R replicas");
  ensure(!pages.empty() && pages.size() <= round().places.size(), "each page has its replica");
  const storage::Scan& scan = round().scan;
  const bool only_repairs = !std::exchange(unrepaired_, {}).empty();
  const std::set<ring::Key> differing = differing_keys(pages, round().order());
  if (!only_repairs && step.view.ring.policy().sites.has_other_site())
    unshared_ = unshared_values(pages, differing, round().order());
  for (const ring::Key& key : differing) {
    if (!scan.names_only)
      repair(key, pages, step);
    else if (scan.items)
      unrepaired_.emplace_back(key.key());
  }
  if (!scan.items || ring::is_register(ring::classify(scan.items->range.collection))) {
    const Disputes::Options options{.partition = scan.partition,
                                    .order = round().order(),
                                    .names_only = scan.names_only,
                                    .receipts = wants_receipts_,
                                    .until = budget_.half_time};
    disputes_.emplace(std::move(pages), answered(), options, step);
    return on_part_done(step);
  }
  if (!only_repairs) joined_ = join_pages(std::move(pages), round().order());
  if (unrepaired_.empty() || budget_.is_late(step)) {
    unrepaired_.clear();
    return on_items(std::move(joined_), step);
  }
  std::ranges::sort(unrepaired_);
  return Progress::next_stage;
}

void ItemReader::add_unshared(const causal::Object& row, std::vector<causal::Dot>& dots) const {
  for (const causal::Sibling& sibling : row.siblings)
    if (std::ranges::binary_search(unshared_, sibling.dot)) dots.push_back(sibling.dot);
}

Progress ItemReader::on_part_done(Step& step) {
  if (disputes_->is_open()) return Progress::waiting;
  auto page = std::exchange(disputes_, std::nullopt)->take_page();
  return page ? on_items(*std::move(page), step) : on_unsettled(std::move(page.error()), step);
}

void ItemReader::repair(const ring::Key& key, const std::vector<storage::ScanAnswer>& pages, Step& step) const {
  std::vector<FullAnswer> answers;
  answers.reserve(pages.size());
  for (std::size_t i = 0; i < pages.size(); ++i)
    answers.push_back({round().places[i], state_in(pages[i], key, round().order()), pages[i].verified});
  join_and_repair(key, round().scan.partition, round().asking.replicas(), std::move(answers), step);
}

}  // namespace starling::coordinator
