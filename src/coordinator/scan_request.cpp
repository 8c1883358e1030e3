#include "coordinator/scan_request.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "atomic/register.hpp"
#include "causal/codec.hpp"
#include "coordinator/get_request.hpp"
#include "coordinator/in_flight.hpp"
#include "coordinator/scan_page.hpp"
#include "port/every_bucket.hpp"
#include "storage/merkle_tree.hpp"

namespace starling::coordinator {

ScanRequest::ScanRequest(port::ClientToken client, port::ScanRequest request, ScanCursor start, const Step& step)
    : PageReader(request.r),
      client_(client),
      all_buckets_(request.bucket == port::every_bucket),
      kind_(request.atomic  ? ring::KeyKind::atomic
            : request.items ? ring::KeyKind::item
                            : ring::KeyKind::client),
      names_only_(request.names_only),
      receipts_(request.receipts),
      budget_(request.limit, step),
      first_(request.cursor.empty() ? request.first : Token{}),
      start_(std::move(start)),
      at_(start_) {
  if (!all_buckets_) prefix_ = ring::join_names(request.bucket, request.prefix);
  if (request.atomic) prefix_.insert(0, ring::join_names(ring::reserved_bucket, ring::atomic_prefix));
  if (request.items) prefix_.insert(0, ring::join_names(ring::reserved_bucket, ring::item_prefix));
  if (request.items && step.view.ring.policy().defaults_of(request.bucket).atomic_items)
    prefix_ = ring::with_item_kind(std::move(prefix_), true);
}

ScanRequest::ScanRequest(port::ClientToken client, const port::BackupScanRequest& request, ScanCursor start,
                         const Step& step)
    : ScanRequest(client, port::ScanRequest{Bytes(port::every_bucket), {}, {}, request.limit, request.r, {}},
                  std::move(start), step) {
  copies_ = true;
  copied_.compressed = request.compressed && step.view.ring.policy().allows(ring::Feature::compression);
  copied_.baselines = copied_.compressed && step.view.ring.policy().allows(ring::Feature::baselines);
  summary_ = request.summary;
  ranges_ = request.ranges;
  receipts_ = step.view.ring.policy().allows(ring::Feature::receipts);
}

storage::Scan ScanRequest::scan_of(const ScanCursor& from, const ring::Ring& ring) const {
  return {.partition = from.partition,
          .first = std::max(first_, ring.first_token(from.partition)),
          .last = ring.last_token(from.partition),
          .after = from.after,
          .prefix = prefix_,
          .rows_max = budget_.rows,
          .bytes_max = budget_.bytes,
          .names_only = names_only_,
          .ranges = ranges_,
          .summary = summary_,
          .clients_only = all_buckets_ && kind_ == ring::KeyKind::client && !copies_};
}

Progress ScanRequest::begin(Step& step) {
  disputes_.reset();
  if (is_far_ && !copies_ && at_.after.bytes.empty()) read_ahead(step);
  if (!ahead_.empty() && ahead_.front()->scan.partition == at_.partition) {
    ahead_.front()->waiter = step.number;
    if (!ahead_.front()->is_done) return Progress::waiting;
    const auto next = std::move(ahead_.front());
    ahead_.erase(ahead_.begin());
    if (!next->pages.empty()) return take_pages(std::move(next->pages), next->replicas, step);
  }
  // A key prefix that matched nothing in the last rows makes each replica search, which is quicker in parallel.
  const bool searches = !all_buckets_ && prefix_ != ring::key_space_of(prefix_) && at_ != start_ && had_no_rows_;
  round_began_ = step.view.now;
  return begin_round(scan_of(at_, step.view.ring),
                     names_only_ || summary_ || searches ? Method::parallel : Method::confirm, step);
}

void ScanRequest::read_ahead(Step& step) {
  constexpr std::size_t ahead_max = 64, busy_requests = 8 * ahead_max;
  // The rounds may be slow because of the load.
  if (flow::hedge_backoff(step.view) != Duration() || step.requests.size() >= busy_requests) return;
  // So many more partitions fill the page, if they are like those so far.
  const auto fitting = [&](std::size_t left, std::size_t used) { return 1 + left * partitions_read_ / (used + 1); };
  const std::size_t wanted = std::min({ahead_max, fitting(budget_.rows, items_.size()),
                                       fitting(budget_.bytes, step.config.scan_bytes_max - budget_.bytes)});
  if (!ahead_.empty() && ahead_.front()->scan.partition != at_.partition) return;
  while (ahead_.size() < wanted && at_.partition.value + ahead_.size() < step.view.ring.partitions()) {
    const PartitionId partition{static_cast<std::uint16_t>(at_.partition.value + ahead_.size())};
    storage::Scan scan = scan_of({partition, {}}, step.view.ring);
    scan.bytes_max = std::min<std::uint32_t>(scan.bytes_max, 1 + 4 * scan.bytes_max / wanted);
    const Method method = names_only_ ? Method::parallel : Method::confirm;
    ahead_.push_back(step.requests.pages_ahead().add({std::move(scan), level(), method}));
    step.requests.start_part(ReadAhead(*ahead_.back()), step.deadline);
  }
}

Progress ScanRequest::on_pages(std::vector<storage::ScanAnswer> pages, Step& step) {
  if (summary_) {
    causal::VersionVector clock, common = pages.front().absent.context, issued;
    for (storage::ScanAnswer& page : pages) {
      copied_.summaries.push_back(std::move(page.summary));
      clock.join(page.absent.context);
      common = causal::meet(common, page.absent.context);
      if (page.issued.actor && page.issued.n > 0 && page.absent.context.covers(page.issued))
        issued.advance(page.issued);
    }
    copied_.clock = causal::encode(clock);
    copied_.common = causal::encode(common);
    copied_.issued = causal::encode(issued);
    at_end_ = true;
    return finish(step);
  }
  constexpr Duration far_round = 5ms;
  is_far_ = step.view.now - round_began_ >= far_round;
  return take_pages(std::move(pages), answered(), step);
}

Progress ScanRequest::take_pages(std::vector<storage::ScanAnswer> pages, std::span<const NodeId> replicas, Step& step) {
  const Disputes::Options options{
      .partition = at_.partition,
      .is_shown = [this](ring::KeyKind kind) { return copies_ ? !ranges_.empty() : lists(kind); },
      .names_only = names_only_,
      .receipts = receipts_,
      .until = budget_.half_time};
  disputes_.emplace(std::move(pages), replicas, options, step);
  return on_part_done(step);
}

Progress ScanRequest::on_part_done(Step& step) {
  if (!disputes_) return Progress::next_stage;  // it has waited for pages that were read ahead
  if (disputes_->is_open()) return Progress::waiting;
  auto page = disputes_->take_page();
  return page ? advance(*std::move(page), step) : on_unsettled(std::move(page.error()), step);
}

Progress ScanRequest::advance(storage::ScanAnswer joined, Step& step) {
  had_no_rows_ = joined.rows.empty();
  if (copies_) copied_.clock = causal::encode(joined.absent.context);
  for (storage::ScannedRow& row : joined.rows) {
    if (budget_.full()) return finish(step);
    ring::Key key = row.key;
    Result<> shown;
    if (copies_ && (row.object.live() || !disputes_->contains(key)))
      shown = copy(std::move(row));
    else if (!copies_ && row.object.live() && lists(row.key.kind))
      shown = show(std::move(row), step);
    if (!shown) return give_up(shown.error(), step);
    at_.after = std::move(key);
  }
  at_.after = std::move(joined.complete_to);
  if (at_.after.bytes.empty()) {
    at_end_ = copies_ || at_.partition.value + 1U == step.view.ring.partitions();
    if (!at_end_) ++at_.partition.value;
    ++partitions_read_;
  }
  // A page of a backup has one clock, so it is one round.
  return at_end_ || copies_ || budget_.full() || budget_.is_late(step) ? finish(step) : Progress::next_stage;
}

bool ScanRequest::lists(ring::KeyKind kind) const {
  if (kind == ring::KeyKind::atomic_item)
    return kind_ == ring::KeyKind::item || receipts_;  // only a backup wants these
  return kind == kind_ || (!all_buckets_ && kind != ring::KeyKind::atomic);
}

Result<> ScanRequest::show(storage::ScannedRow row, Step& step) {
  auto item = show_row(row, names_only_, step);
  if (!item) return std::unexpected(std::move(item.error()));
  if (item->deleted) return {};
  if (all_buckets_) item->key = ring::join_names(row.key.bucket(), item->key);
  item->collection = row.key.collection();
  if (receipts_) {
    item->context.clear();
    item->receipts = encode(atomic::top_of(row.object).value().receipts);
  }
  budget_.spend(items_.emplace_back(*std::move(item)));
  return {};
}

Result<> ScanRequest::copy(storage::ScannedRow row) {
  // A disputed proposal may be chosen later, without a new dot.
  const auto sum =
      disputes_->contains(row.key) ? format::unknown_sum : storage::share_of(row.key.token, row.object).sum;
  if (row.key.kind == ring::KeyKind::chunk && !ranges_.empty()) {
    add_copy({std::move(row.key.bytes), {}, 0}, sum);  // a backup reads it through its manifest
    return {};
  }
  if (!ring::is_register(row.key.kind)) {
    if (auto valid = copied_.compressed ? Result<>() : decompress_row(row.object); !valid) return valid;
    add_copy(backup_item(std::move(row.key.bytes), std::move(row.object)), sum);
    return {};
  }
  // Without ranges an atomic key is only named, which tells a backup that it has to list them.
  const auto state = ranges_.empty() ? Result<atomic::Register>() : atomic::top_of(row.object);
  if (!state) return std::unexpected(state.error());
  port::BackupReply::Item item{std::move(row.key.bytes), {}, state->value ? 1U : 0U};
  if (state->value)
    item.states.push_back(format::encode_saved_register(
        {state->version, state->expires, *state->value, receipts_ ? encode(state->receipts) : Bytes(), state->type}));
  add_copy(std::move(item), sum);
  return {};
}

void ScanRequest::add_copy(port::BackupReply::Item item, std::uint64_t sum) {
  budget_.spend(item.key.size(), item.states);
  copied_.items.push_back(std::move(item));
  copied_.sums.push_back(sum);
}

Progress ScanRequest::finish(Step& step) {
  Bytes cursor = at_end_ ? Bytes{} : encode(at_);
  if (copies_) {
    copied_.cursor = std::move(cursor);
    step.out.answer(client_, std::move(copied_));
  } else {
    step.out.answer(client_, port::ScanReply{std::move(items_), std::move(cursor)});
  }
  return Progress::finished;
}

Progress ScanRequest::give_up(Error error, Step& step) {
  // What has been found so far is a page; the next one meets the trouble at its start.
  return at_ != start_ ? finish(step) : fail_page(client_, std::move(error), step);
}

}  // namespace starling::coordinator
