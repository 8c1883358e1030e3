#include "coordinator/changes_request.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"

namespace starling::coordinator {

Progress ChangesRequest::begin(Step& step) {
  survey_.reset();
  return ItemReader::begin(step);
}

Progress ChangesRequest::read_next(Step& step) {
  const WatchPosition& at = position();
  storage::ItemScan scan{.range = request().range, .names = found_.names, .pass = {.known = at.known}};
  if (!found_.names.empty()) return read_items(std::move(scan), request().names_only, step);
  scan.changed_since = at.covered;
  scan.pass.unsettled = at.unsettled;
  scan.pass.continued = !at.reached.empty();
  if (scan.pass.continued) scan.range.keep_after(at.reached);
  if (!began_pass_ && !at.first_pass && at.history) scan.pass.until = at.passed;
  if (request().from_now) scan.range.start = scan.range.end = "none";
  return read_items(std::move(scan), true, step);
}

Progress ChangesRequest::on_pages(std::vector<storage::ScanAnswer> pages, Step& step) {
  if (!round().scan.items->changed_since) return ItemReader::on_pages(std::move(pages), step);
  survey_ = std::make_unique<Survey>(std::move(pages));
  for (const storage::ScanAnswer& page : survey_->pages) survey_->held.join(page.seen);
  survey_->replicas = survey_->pages.size();
  return continue_survey(step);
}

Progress ChangesRequest::on_extra_page(const storage::ScanAnswer* page, Step& step) {
  if (!survey_) return Progress::waiting;
  if (page == nullptr) return end_survey(step);
  survey_->held.join(page->seen);
  ++survey_->replicas;
  return continue_survey(step);
}

/// A delivered write that these replicas lack is either on another, or lost. Only all of them together can tell.
Progress ChangesRequest::continue_survey(Step& step) {
  const Asking& asking = round().asking;
  std::size_t awaited = 0;
  for (std::uint32_t place = 0; place < asking.replicas().size(); ++place)
    awaited += asking.awaited(asking.replicas()[place]) ? 1 : 0;
  ensure(survey_->replicas + awaited <= asking.replicas().size(), "a survey counts each replica once");
  const bool can_tell = awaited > 0 && survey_->replicas + awaited == asking.replicas().size();
  if (!can_tell || survey_->held.covers(position().known)) return end_survey(step);
  step.wake_after(step.ttl() / 4);
  return Progress::waiting;
}

Progress ChangesRequest::on_late(Step& step) { return survey_ ? end_survey(step) : ItemReader::on_late(step); }

Progress ChangesRequest::end_survey(Step& step) {
  ensure(survey_ != nullptr, "a survey ends once");
  Survey survey = std::move(*std::exchange(survey_, {}));
  if (auto valid = check_position(survey, step); !valid) return give_up(std::move(valid.error()), step);
  if (request().from_now) return start_from_now(survey.pages, step);
  for (storage::ScanAnswer& page : survey.pages)
    if (page.lacks_deletes && !position().first_pass) page.seen = {};  // it does not speak for all that it has seen
  return ItemReader::on_pages(std::move(survey.pages), step);
}

Result<> ChangesRequest::check_position(const Survey& survey, const Step& step) {
  const ring::Ring& ring = step.view.ring;
  WatchPosition& at = position();
  const WatchPosition::History now{
      ring.lineages().empty() ? LineageId{} : ring.lineages().back(),
      ring.policy().defaults_of(ring::split_item(request().range.collection)->bucket).replace, round().version};
  const bool holds_unsettled = std::ranges::all_of(survey.pages, &storage::ScanAnswer::holds_unsettled);
  // A tombstone is reaped after all replicas have seen it, so any one that remembers it will do.
  const auto cause = at.check({.history = now,
                               .time = step.view.time.earliest,
                               .holds_known = survey.held.covers(at.known),
                               .heard_all = survey.replicas == round().asking.replicas().size(),
                               .lacks_deletes = std::ranges::all_of(survey.pages, &storage::ScanAnswer::lacks_deletes),
                               .holds_unsettled = holds_unsettled,
                               .keeps_history = ring.policy().allows(ring::Feature::watch_histories)});
  if (cause) return std::unexpected(position_expired(*cause));
  return {};
}

/// Skips only the writes that all R replicas have: a later query may miss the others. A few more rounds let the writes
/// in flight arrive, so that they are not delivered although they were done.
Progress ChangesRequest::start_from_now(const std::vector<storage::ScanAnswer>& pages, Step& step) {
  constexpr int rounds_max = 8;
  causal::Seen common = pages.front().seen;
  for (const storage::ScanAnswer& page : pages) {
    common = common.intersection(page.seen);
    if (rounds_ == 0) found_.seen.join(page.seen);
  }
  if (!common.covers(found_.seen) && ++rounds_ < rounds_max && !budget_.is_late(step)) return Progress::next_stage;
  position().advance({}, common);
  return answer(reply_with({}, false, step), step);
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
  WatchPosition& at = position();
  at.add_known(joined.seen);
  found_.seen = found_.seen.intersection(joined.seen);  // a replica of the first round may have failed
  // These states may be older than some that the consumer has. Those are then to be delivered again.
  at.covered = at.covered.intersection(joined.seen);
  if (!joined.complete_to.bytes.empty()) found_.reached = joined.complete_to.key();
  std::vector<port::ScanReply::Item> items;
  std::vector<causal::Dot> unsettled;
  auto next = joined.rows.begin();
  for (const Bytes& name : found_.names) {
    if (!found_.reached.empty() && name > found_.reached) break;
    if (budget_.full()) {
      // The position never passes an item that was not delivered.
      ensure(!items.empty(), "only this reply's items spend its budget");
      found_.reached = items.back().key;
      break;
    }
    storage::ScannedRow row = next != joined.rows.end() && next->key.key() == name
                                  ? std::move(*next++)
                                  : storage::ScannedRow{storage::item_key(request().range, name), joined.absent};
    add_unshared(row.object, unsettled);
    auto item = show_row(row, request().names_only, step);
    if (!item) return give_up(std::move(item.error()), step);
    for (const causal::Sibling& sibling : row.object.siblings) {
      if (!joined.seen.contains(sibling.dot)) continue;
      found_.seen.add(sibling.dot);  // perhaps written since the first round
      at.add_delivered(sibling.dot);
    }
    if (!item->deleted || !at.first_pass) budget_.spend(items.emplace_back(*std::move(item)));
  }
  at.add_unsettled(unsettled);
  widen(step);
  return end_page(std::move(items), step);
}

Progress ChangesRequest::end_page(std::vector<port::ScanReply::Item> items, Step& step) {
  const Found page = std::exchange(found_, {});
  WatchPosition& at = position();
  at.advance(page.reached, page.seen);
  const bool ends_pass = page.reached.empty();
  if (!items.empty()) {
    const bool is_current = began_pass_ || at.covered.covers(page.seen) || !at.history;
    return answer(reply_with(std::move(items), !ends_pass || !is_current, step), step);
  }
  began_pass_ |= ends_pass;
  // A watch sleeps only after a whole pass in this read has found nothing. A later write then signals it.
  const bool is_unchanged = ends_pass && std::exchange(is_quiet_, true);
  if (!is_unchanged && !budget_.is_late(step)) return Progress::next_stage;
  port::ScanReply reply = reply_with({}, !is_unchanged, step);  // a long walk gives the other watches a turn
  if (is_unchanged && at.is_behind) return answer(std::move(reply), step);
  watches_->keep_waiting(std::move(*read_), std::move(reply), step.view.now, step.out);
  return Progress::finished;
}

port::ScanReply ChangesRequest::reply_with(std::vector<port::ScanReply::Item> items, bool more,
                                           const Step& step) const {
  WatchPosition next = position();
  next.is_behind = more;
  // The founders' secret never changes, so a position outlasts a rollover. It grants no access.
  return {.items = std::move(items), .cursor = encode(next, request().range, step.founders_secret), .more = more};
}

Progress ChangesRequest::answer(const port::ClientReply& reply, Step& step) {
  watches_->answer(read_->key, reply, step.view.now, step.out);
  return Progress::finished;
}

Progress ChangesRequest::give_up(Error error, Step& step) {
  if (error.code == ErrorCode::timed_out) step.out.notice(port::NoticeKind::request_timed_out);
  return answer(port::Failure{std::move(error), {}}, step);
}

}  // namespace starling::coordinator
