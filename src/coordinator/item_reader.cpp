#include "coordinator/item_reader.hpp"

#include <algorithm>
#include <utility>

#include "atomic/register.hpp"
#include "atomic/step.hpp"
#include "base/ensure.hpp"
#include "coordinator/read_repair.hpp"

namespace starling::coordinator {

Progress ItemReader::begin(Step& step) {
  disputes_.clear();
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
  const std::set<ring::Key> disputed = disputed_keys(pages, ring::holds_plain_values, round().order());
  if (!only_repairs && step.view.ring.policy().sites.has_other_site())
    unshared_ = unshared_values(pages, disputed, round().order());
  for (const ring::Key& key : disputed) {
    if (!scan.names_only)
      repair(key, pages, step);
    else if (scan.items)
      unrepaired_.emplace_back(key.key());
  }
  if (!scan.items || ring::is_register(ring::classify(scan.items->range.collection)))
    return on_registers(std::move(pages), step);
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

Progress ItemReader::on_registers(std::vector<storage::ScanAnswer> pages, Step& step) {
  const RowOrder order = round().order();
  const std::set<ring::Key> disputed = disputed_keys(pages, ring::is_register, order);
  if (disputed.empty()) return on_items(join_pages(std::move(pages), order), step);
  joined_ = join_pages(pages, order);
  for (std::size_t row = joined_.rows.size(); row-- > 0;) {
    const ring::Key& key = joined_.rows[row].key;
    const causal::Sibling* top = atomic::top_sibling(joined_.rows[row].object);
    if (top == nullptr || !disputed.contains(key)) continue;
    // The top may not be chosen. A proposer always reads its own row, so a read at the holder cannot miss it.
    const auto holder = std::ranges::find_if(
        pages, [&](const auto& page) { return state_in(page, key, order).find(top->dot) != nullptr; });
    disputes_.push_back({row, round().asking.replicas()[round().places.at(holder - pages.begin())]});
  }
  return settle_next(step);
}

Progress ItemReader::settle_next(Step& step) {
  if (disputes_.empty()) return on_items(std::move(joined_), step);
  // These reads share the round's request id, so only one may be under way.
  const auto [row, reader] = disputes_.back();
  wire::AtomicForward read{step.request(), round().version, joined_.rows[row].key.bytes, {}, step.ttl()};
  if (reader == step.self)
    step.out.send_locally(std::move(read));
  else
    step.out.send(reader, std::move(read));
  return Progress::waiting;
}

Progress ItemReader::on_message(NodeId from, wire::AtomicOutcome read, Step& step) {
  if (disputes_.empty() || from != disputes_.back().reader) return Progress::waiting;
  if (read.error) return atomic::is_transient(read.error->code) ? retry_later(step) : give_up(*read.error, step);
  set_chosen(joined_.rows[disputes_.back().row].object, std::move(read.result));
  disputes_.pop_back();
  if (!disputes_.empty() && budget_.is_late(step)) {
    // The page ends before the first row that is still in dispute.
    ensure(disputes_.back().row > 0, "disputes are settled in the order of their rows");
    joined_.rows.resize(std::exchange(disputes_, {}).back().row);
    joined_.complete_to = joined_.rows.back().key;
  }
  return settle_next(step);
}

Progress ItemReader::on_peer_lost(NodeId peer, Step& step) {
  if (std::ranges::count(disputes_, peer, &Dispute::reader) > 0) return Progress::next_stage;
  return PageReader::on_peer_lost(peer, step);
}

void ItemReader::repair(const ring::Key& key, const std::vector<storage::ScanAnswer>& pages, Step& step) const {
  std::vector<FullAnswer> answers;
  answers.reserve(pages.size());
  for (std::size_t i = 0; i < pages.size(); ++i)
    answers.push_back({round().places[i], state_in(pages[i], key, round().order()), pages[i].verified});
  join_and_repair(key, round().scan.partition, round().asking.replicas(), std::move(answers), step);
}

}  // namespace starling::coordinator
