#include "coordinator/changes_request.hpp"

#include <utility>

namespace starling::coordinator {

Progress ChangesRequest::read_next(Step& step) {
  const WatchPosition& position = watch_->position;
  ring::ItemRange range = watch_->request.range;
  if (!found_.names.empty()) return read_items({std::move(range), found_.names}, watch_->request.names_only, step);
  if (!position.reached.empty()) range.keep_after(position.reached);
  if (watch_->request.from_now) range.start = range.end = "none";
  return read_items({std::move(range), {}, position.covered}, true, step);
}

/// A watch from now skips only the writes that all R replicas have: a later query may miss the others. A few more
/// rounds let the writes in flight arrive, so that they are not delivered although they were done.
Progress ChangesRequest::on_pages(std::vector<storage::ScanAnswer> pages, Step& step) {
  constexpr int rounds_max = 8;
  if (!watch_->request.from_now) return ItemReader::on_pages(std::move(pages), step);
  causal::Seen common = pages.front().seen;
  for (const storage::ScanAnswer& page : pages) {
    common = common.intersection(page.seen);
    if (rounds_ == 0) found_.seen.join(page.seen);
  }
  if (!common.covers(found_.seen) && ++rounds_ < rounds_max && !budget_.is_late(step)) return Progress::next_stage;
  watch_->position.advance({}, common);
  return answer({}, false, step);
}

Progress ChangesRequest::on_items(storage::ScanAnswer joined, Step& step) {
  if (!found_.names.empty()) return deliver(std::move(joined), step);
  found_ = {{}, Bytes(joined.complete_to.key()), std::move(joined.seen)};
  for (const storage::ScannedRow& row : joined.rows) found_.names.emplace_back(row.key.key());
  if (found_.names.empty()) return end_page({}, step);
  is_quiet_ = false;
  return Progress::next_stage;
}

Progress ChangesRequest::deliver(storage::ScanAnswer joined, Step& step) {
  const WatchPosition& position = watch_->position;
  // If these replicas have seen the changes, an item without siblings was deleted, and its tombstone is reaped.
  const bool knows_changes = joined.seen.covers(found_.seen);
  found_.seen = found_.seen.intersection(joined.seen);  // the rounds may have asked different replicas
  if (!joined.complete_to.bytes.empty()) found_.reached = joined.complete_to.key();
  std::vector<port::ScanReply::Item> items;
  auto next = joined.rows.begin();
  for (const Bytes& name : found_.names) {
    if (!found_.reached.empty() && name > found_.reached) break;
    storage::ScannedRow row =
        next != joined.rows.end() && next->key.key() == name
            ? std::move(*next++)
            : storage::ScannedRow{ring::Key::from_bytes(watch_->request.range.collection + name).value(),
                                  joined.absent};
    if (row.object.siblings.empty() ? !knows_changes : !causal::holds_unseen(row.object, position.covered)) continue;
    if (budget_.full()) {
      found_.reached = items.back().key;
      break;
    }
    auto item = show_row(row, watch_->request.names_only, step);
    if (!item) return give_up(std::move(item.error()), step);
    for (const causal::Sibling& sibling : row.object.siblings)
      if (joined.seen.contains(sibling.dot)) found_.seen.add(sibling.dot);  // perhaps written since the first round
    if (!item->deleted || !position.first_pass) budget_.spend(items.emplace_back(*std::move(item)));
  }
  widen(step);
  return end_page(std::move(items), step);
}

Progress ChangesRequest::end_page(std::vector<port::ScanReply::Item> items, Step& step) {
  const Found page = std::exchange(found_, {});
  watch_->position.advance(page.reached, page.seen);
  if (!items.empty()) return answer(std::move(items), !page.reached.empty(), step);
  const bool is_unchanged = page.reached.empty() && std::exchange(is_quiet_, true);
  if (!is_unchanged && !budget_.is_late(step)) return Progress::next_stage;
  if (step.view.now >= watch_->deadline) return answer({}, !is_unchanged, step);
  if (!is_unchanged) watch_->next_read = step.view.now;  // a long walk gives the other watches a turn
  watches_->on_unchanged(*watch_, step.out);
  return Progress::finished;
}

Progress ChangesRequest::answer(std::vector<port::ScanReply::Item> items, bool more, Step& step) {
  // The founders' secret never changes, so a position outlasts a rollover. It grants no access.
  Bytes position = encode(watch_->position, watch_->request.range, step.founders_secret);
  step.out.answer(watch_->client,
                  port::ScanReply{.items = std::move(items), .cursor = std::move(position), .more = more});
  watches_->on_answered(*watch_, step.out);
  return Progress::finished;
}

Progress ChangesRequest::give_up(Error error, Step& step) {
  const port::ClientToken client = watch_->client;
  watches_->on_answered(*watch_, step.out);
  return fail_page(client, std::move(error), step);
}

}  // namespace starling::coordinator
