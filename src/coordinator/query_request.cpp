#include "coordinator/query_request.hpp"

#include <utility>

#include "base/byte_stream.hpp"
#include "base/ensure.hpp"
#include "causal/context_token.hpp"
#include "coordinator/contexts.hpp"

namespace starling::coordinator {

namespace {

constexpr std::size_t query_cursor_check_bytes = 8;

/// Returns a checksum, followed by the sort key.
Bytes query_cursor(const ring::ItemRange& range, BytesView sort_key) {
  Bytes cursor(query_cursor_check_bytes, '\0');
  store_fixed64(cursor.data(), hash_words(hash64(range.collection), hash64(sort_key), std::uint64_t{range.reverse}));
  return cursor.append(sort_key);
}

}  // namespace

Result<> apply_cursor(ring::ItemRange& range, BytesView cursor) {
  if (cursor.empty()) return {};
  const BytesView sort_key = cursor.substr(std::min(cursor.size(), query_cursor_check_bytes));
  if (sort_key.empty() || cursor != query_cursor(range, sort_key))
    return fail(ErrorCode::invalid, "the cursor is not from a page of this collection in this direction");
  range.keep_after(sort_key);
  return {};
}

QueryRequest::QueryRequest(port::ClientToken client, port::QueryRequest request, const Step& step)
    : ItemReader(request.r, request.shows == Shows::count ? 0 : request.limit, step),
      client_(client),
      shows_(request.shows),
      packs_(request.packs && shows_ == Shows::values && !request.for_write),
      signs_(request.contexts && shows_ != Shows::count),
      for_write_(request.for_write.has_value()),
      range_(std::move(request.range)) {}

Progress QueryRequest::read_next(Step& step) {
  return read_items({.range = range_, .packs = packs_ && reached_.empty()}, shows_ != Shows::values, step);
}

Progress QueryRequest::on_pages(std::vector<storage::ScanAnswer> pages, Step& step) {
  // An item whose delete has reached only some of these replicas is still reported to a write, which repeats it.
  for (std::size_t i = 0; for_write_ && i < pages.size(); ++i)
    for (const storage::ScannedRow& row : pages[i].rows)
      for (const storage::ScanAnswer& other : pages)
        for (const causal::Sibling& sibling : row.object.siblings)
          if (!state_in(other, row.key, round().order()).context.covers(sibling.dot)) unreplicated_.insert(row.key);
  return ItemReader::on_pages(std::move(pages), step);
}

/// Makes a packed page the reply, if it needs neither cutting nor a further round. Returns whether it did.
bool QueryRequest::take_packed(storage::ScanAnswer& page, const Step& step) {
  ensure(reply_.items.empty() && page.rows.empty(), "packed items stand alone");
  const format::ItemPage& items = *page.packed;
  if (items.size() > budget_.rows || (items.size() < budget_.rows && !page.complete_to.bytes.empty())) return false;
  std::vector<Token> tokens(items.size());
  for (std::size_t i = 0; i < tokens.size(); ++i) tokens[i] = items[i].token;
  std::vector<std::uint64_t> requests(names_replaced(step) ? items.size() : 0);
  for (std::size_t i = 0; i < requests.size(); ++i) requests[i] = items[i].request;
  page.packed->contexts = causal::seal_contexts(step.signing_secret(), tokens, page.absent.context, requests);
  if (items.payload_bytes() + items.contexts.size() > budget_.bytes) return false;
  reply_.packed = std::move(page.packed);
  reached_ = page.complete_to.key();
  return true;
}

Progress QueryRequest::on_items(storage::ScanAnswer joined, Step& step) {
  if (joined.packed && take_packed(joined, step)) return finish(step);
  storage::unpack(joined, range_);
  if (shows_ != Shows::count) reply_.items.reserve(std::min<std::size_t>(budget_.rows, joined.rows.size()));
  for (storage::ScannedRow& row : joined.rows) {
    const bool needs_delete = unreplicated_.contains(row.key);
    if (!row.object.live() && !needs_delete) continue;
    if (budget_.full()) return finish(step);
    auto item = show_row(row, shows_ != Shows::values, step, signs_);
    if (!item) return give_up(std::move(item.error()), step);
    reached_ = item->key;
    if (item->deleted && !needs_delete) continue;
    if (shows_ == Shows::count)
      ++reply_.count;
    else
      budget_.spend(reply_.items.emplace_back(*std::move(item)));
  }
  // The cursor stops where the shortest page ends. Beyond that, fewer than R replicas have been read.
  reached_ = joined.complete_to.key();
  if (reached_.empty() || budget_.full() || budget_.is_late(step)) return finish(step);
  unreplicated_.clear();
  range_.keep_after(reached_);
  widen(step);
  return Progress::next_stage;
}

Progress QueryRequest::give_up(Error error, Step& step) {
  // All up to `reached_` was read from R replicas, so it is a valid shorter page.
  return reached_.empty() ? fail_page(client_, std::move(error), step) : finish(step);
}

Progress QueryRequest::finish(Step& step) {
  if (!reached_.empty()) reply_.cursor = query_cursor(range_, reached_);
  step.out.answer(client_, std::move(reply_));
  return Progress::finished;
}

}  // namespace starling::coordinator
