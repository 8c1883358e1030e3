#include "coordinator/scan_request.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "atomic/register.hpp"
#include "atomic/step.hpp"
#include "base/ensure.hpp"
#include "causal/context_token.hpp"
#include "causal/parts.hpp"
#include "coordinator/get_request.hpp"
#include "coordinator/own_zone.hpp"
#include "coordinator/reachability.hpp"
#include "coordinator/scan_page.hpp"
#include "port/every_bucket.hpp"
#include "storage/merkle_tree.hpp"

namespace starling::coordinator {

ScanRequest::ScanRequest(port::ClientToken client, port::ScanRequest request, ScanCursor start, const Step& step)
    : client_(client),
      all_buckets_(request.bucket == port::every_bucket),
      atomic_(request.atomic),
      names_only_(request.names_only),
      receipts_(request.receipts),
      level_(request.r),
      rows_left_(step.config.scan_rows_max),
      bytes_left_(step.config.scan_bytes_max),
      half_time_(step.view.now + step.ttl() / 2),
      first_(request.cursor.empty() ? request.first : Token{}),
      start_(std::move(start)),
      at_(start_) {
  if (!all_buckets_) prefix_ = ring::join_names(request.bucket, request.prefix);
  if (atomic_) prefix_.insert(0, ring::join_names(ring::reserved_bucket, ring::atomic_prefix));
  if (request.limit != 0) rows_left_ = std::min(rows_left_, request.limit);
}

ScanRequest::ScanRequest(port::ClientToken client, const port::BackupScanRequest& request, ScanCursor start,
                         const Step& step)
    : ScanRequest(client, port::ScanRequest{Bytes(port::every_bucket), {}, {}, request.limit, request.r, {}},
                  std::move(start), step) {
  copies_ = true;
  copied_.compressed = request.compressed && step.view.ring.policy().incarnations;
  summary_ = request.summary;
  ranges_ = request.ranges;
  receipts_ = step.view.ring.policy().incarnations;
}

Progress ScanRequest::begin(Step& step) {
  const auto replicas = ReplicaSet::of_reads(step.view, at_.partition, step.self);
  const auto needed = resolve(level_, step.config.read, replicas.size());
  if (!needed) return give_up(needed.error(), step);
  if (auto enough = enough_reachable(replicas, Quorum(replicas.size(), *needed), step); !enough)
    return give_up(enough.error(), step);
  asking_.emplace(replicas, *needed);
  version_ = step.view.ring.version(at_.partition);
  stalled_ = false;
  // A key prefix that matched nothing in the last rows makes each replica search, which is quicker in parallel.
  const bool searches =
      !all_buckets_ && prefix_ != ring::key_space_of(prefix_) && at_ != start_ && joined_.rows.empty();
  confirmers_ = names_only_ || summary_ || searches ? 0 : *needed - 1;
  pages_.clear();
  step.wake_after(step.config.hedge_ceiling);
  return ask_more(step);
}

Progress ScanRequest::ask_more(Step& step) {
  while (!asking_->enough_asked()) {
    const auto place = asking_->next(step);
    if (!place) return stall(step);
    ask(*place, step);
    if (confirmers_ > 0) break;
  }
  return Progress::waiting;
}

/// Does not count on the replicas that are still reading a whole page, since they are slower than the first.
Progress ScanRequest::ask_to_confirm(Step& step) {
  for (; confirmers_ > 0; --confirmers_)
    if (const auto place = asking_->next(step)) ask(*place, step);
  step.wake_after(step.config.hedge_ceiling);
  return ask_more(step);
}

Progress ScanRequest::stall(Step& step) {
  if (!asking_->rings_differ()) return give_up(asking_->unavailable(), step);
  stalled_ = true;
  step.wake_after(step.config.ring_retry);
  return Progress::waiting;
}

void ScanRequest::ask(std::uint32_t place, Step& step) {
  const NodeId node = asking_->replicas()[place];
  const auto& ring = step.view.ring;
  const bool clients_only = all_buckets_ && !atomic_ && !copies_;
  Token last = ring.last_token(at_.partition);
  std::vector<std::uint64_t> known;
  if (!pages_.empty() && !summary_) {
    const storage::ScanAnswer& first = pages_.front();
    if (!first.complete_to.bytes.empty()) last = first.complete_to.token;
    known = digests_of(first);
  }
  if (node == step.self) {
    step.out.store(step.ticket(), storage::Scan{.partition = at_.partition,
                                                .first = std::max(first_, ring.first_token(at_.partition)),
                                                .last = last,
                                                .after = at_.after,
                                                .prefix = prefix_,
                                                .rows_max = rows_left_,
                                                .bytes_max = bytes_left_,
                                                .names_only = names_only_,
                                                .ranges = ranges_,
                                                .summary = summary_,
                                                .clients_only = clients_only,
                                                .known = std::move(known)});
    return;
  }
  if (pages_.empty() && OwnZone(ring, step.self).is_remote(node)) step.out.notice(port::NoticeKind::read_left_zone);
  step.out.send(node, wire::ScanRequest{.request = step.request(),
                                        .epoch = version_,
                                        .partition = at_.partition,
                                        .after = at_.after.bytes,
                                        .prefix = prefix_,
                                        .rows_max = rows_left_,
                                        .bytes_max = bytes_left_,
                                        .ttl = step.ttl(),
                                        .first = first_,
                                        .names_only = names_only_,
                                        .ranges = ring::encode_ranges(ranges_),
                                        .summary = summary_,
                                        .clients_only = clients_only,
                                        .last = last,
                                        .known = std::move(known)});
}

Progress ScanRequest::on_storage(Result<storage::Answer> answer, Step& step) {
  const auto place = asking_->awaited(step.self);
  if (!place) return Progress::waiting;
  if (!answer) return failed(*place, answer.error().code, step);
  auto* page = std::get_if<storage::ScanAnswer>(&*answer);
  ensure(page != nullptr, "storage answered a scan with something else");
  return take(*place, std::move(*page), step);
}

Progress ScanRequest::on_message(NodeId from, const wire::ScanReply& reply, Step& step) {
  const auto place = asking_->awaited(from);
  if (!place) return Progress::waiting;
  if (reply.error) return failed(*place, reply.error->code, step);
  return take(*place, decode_page(reply), step);
}

Progress ScanRequest::take(std::uint32_t place, Result<storage::ScanAnswer> page, Step& step) {
  if (asking_->won()) return Progress::waiting;
  if (page) {
    auto sound = check_page(*page, at_, step.view.ring);
    if (sound) sound = pages_.empty() ? add_confirmed(*page, {}) : add_confirmed(*page, pages_.front().rows);
    if (!sound) page = std::unexpected(std::move(sound.error()));
  }
  if (!page) {
    step.out.notice(port::NoticeKind::message_malformed, port::Severity::warning, asking_->replicas()[place],
                    page.error().message);
    return failed(place, ErrorCode::malformed, step);
  }
  asking_->answered(place);
  if (!ranges_.empty())
    std::erase_if(page->rows, [this](const auto& row) { return !ring::contains(ranges_, row.key.token); });
  pages_.push_back(std::move(*page));
  if (asking_->replicas()[place] != step.self) reader_ = asking_->replicas()[place];
  if (!asking_->won()) return confirmers_ > 0 ? ask_to_confirm(step) : Progress::waiting;
  if (summary_) return answer_with_summaries(step);
  if (atomic_ || copies_) disputed_ = disputed_keys(pages_);
  joined_ = join_pages(std::move(pages_));
  next_row_ = 0;
  return advance(step);
}

Progress ScanRequest::on_message(NodeId from, wire::AtomicOutcome read, Step& step) {
  if (from != reader_ || !asking_->won()) return Progress::waiting;
  if (read.error) {
    if (!atomic::is_transient(read.error->code)) return give_up(*read.error, step);
    stalled_ = true;
    step.wake_after(step.config.ring_retry);
    return Progress::waiting;
  }
  at_.after = joined_.rows[next_row_++].key;
  if (const wire::AtomicResult& state = read.result; state.found() && copies_) {
    const Bytes saved =
        ring::encode_saved_register({state.version, state.expires, state.value, state.receipts, state.type});
    add_copy({at_.after.bytes, {saved}, 1}, ring::unknown_sum);
  } else if (state.found()) {
    show_atomic(at_.after, std::move(read.result));
  }
  return step.view.now >= half_time_ ? finish(step) : advance(step);
}

Progress ScanRequest::on_late(Step& step) {
  if (stalled_) return Progress::next_stage;
  if (asking_->won()) return Progress::waiting;
  if (asking_->should_restart()) return Progress::next_stage;
  if (const auto place = asking_->next(step)) ask(*place, step);
  if (asking_->anybody_left() || asking_->rings_differ()) step.wake_after(step.config.hedge_ceiling);
  return Progress::waiting;
}

Progress ScanRequest::on_peer_lost(NodeId peer, Step& step) {
  if (asking_->won() && peer == reader_) return Progress::next_stage;
  const auto place = asking_->awaited(peer);
  return place ? failed(*place, ErrorCode::connection_lost, step) : Progress::waiting;
}

Progress ScanRequest::on_ring(Step& step) {
  return step.view.ring.version(at_.partition) == version_ ? Progress::waiting : Progress::next_stage;
}

Progress ScanRequest::failed(std::uint32_t place, ErrorCode why, Step& step) {
  asking_->failed(place, why);
  if (asking_->rings_differ()) step.wake_after(step.config.hedge_ceiling);
  return ask_more(step);
}

Progress ScanRequest::advance(Step& step) {
  for (; next_row_ < joined_.rows.size(); ++next_row_) {
    if (full()) return finish(step);
    auto& row = joined_.rows[next_row_];
    if ((atomic_ || !ranges_.empty()) && disputed_.contains(row.key)) {
      const wire::AtomicOperation get{.wants_receipts = receipts_};
      step.out.send(reader_, wire::AtomicForward{step.request(), version_, row.key.bytes, get, step.ttl()});
      return Progress::waiting;
    }
    ring::Key key = row.key;
    const bool hidden = all_buckets_ && row.key.kind != ring::KeyKind::client;
    Result<> shown;
    if (row.key.kind == ring::KeyKind::atomic && !copies_)
      shown = atomic_ ? show_register(row, step) : Result<>{};
    else if (copies_)
      shown = copy(std::move(row));
    else if (row.object.live() && !hidden)
      shown = show(std::move(row), step);
    if (!shown) return give_up(shown.error(), step);
    at_.after = std::move(key);
  }
  at_.after = std::move(joined_.complete_to);
  if (at_.after.bytes.empty()) {
    at_end_ = copies_ || at_.partition.value + 1U == step.view.ring.partitions();
    if (!at_end_) ++at_.partition.value;
  }
  const bool time_is_up = step.view.now >= half_time_;
  return at_end_ || full() || time_is_up ? finish(step) : Progress::next_stage;
}

Result<> ScanRequest::show(storage::ScannedRow row, Step& step) {
  if (!names_only_) row.object = causal::first_part(std::move(row.object), shown_bytes_max);
  auto shown = show_values(row.object, row.key, step.view);
  if (!shown) return std::unexpected(std::move(shown.error()));
  if (shown->values.empty()) return {};
  if (names_only_) shown->values.clear();
  items_.push_back({.key = all_buckets_ ? row.key.bytes : Bytes(row.key.key()),
                    .values = std::move(shown->values),
                    .context = causal::seal_context(step.signing_secret(), row.key.token, row.object.context),
                    .ttls_ms = shown->ttls_ms(step.view.time),
                    .deadlines = shown->deadlines});
  count(items_.back().key.size() + items_.back().context.size(), items_.back().values);
  return {};
}

Result<> ScanRequest::show_register(const storage::ScannedRow& row, Step& step) {
  auto state = atomic::top_of(row.object);
  if (!state) return std::unexpected(std::move(state.error()));
  const ClusterTime& time = step.view.time;
  if (!state->value || time.has_passed(state->expires)) return {};
  if (state->expires != 0 && !time.latest) return std::unexpected(unknown_time());
  show_atomic(row.key, {.version = state->version,
                        .value = *std::move(state->value),
                        .ttl_ms = time.time_left(state->expires),
                        .expires = state->expires,
                        .receipts = receipts_ ? encode(state->receipts) : Bytes(),
                        .type = state->type});
  return {};
}

void ScanRequest::show_atomic(const ring::Key& key, wire::AtomicResult state) {
  port::ScanReply::Item& item = items_.emplace_back();
  item.key = all_buckets_ ? key.bytes.substr(prefix_.size()) : Bytes(key.key());
  if (!names_only_) item.values.push_back(std::move(state.value));
  item.version = state.version;
  item.type = state.type;
  if (state.expires != 0) {
    item.ttls_ms = {state.ttl_ms};
    item.deadlines = {state.expires};
  }
  item.receipts = std::move(state.receipts);
  count(item.key.size() + item.receipts.size(), item.values);
}

Result<> ScanRequest::copy(storage::ScannedRow row) {
  // Of differing proposals any may be chosen later, without a new dot.
  const auto sum = disputed_.contains(row.key) ? ring::unknown_sum : storage::share_of(row.key.token, row.object).sum;
  if (row.key.kind == ring::KeyKind::chunk && !ranges_.empty()) {
    add_copy({std::move(row.key.bytes), {}, 0}, sum);  // a backup reads it through its manifest
    return {};
  }
  if (row.key.kind != ring::KeyKind::atomic) {
    if (auto valid = copied_.compressed ? Result<>() : decompress_row(row.object); !valid) return valid;
    add_copy(backup_item(std::move(row.key.bytes), std::move(row.object)), sum);
    return {};
  }
  // Without ranges an atomic key is only named, which tells a backup that it has to list them.
  const auto state = ranges_.empty() ? Result<atomic::Register>() : atomic::top_of(row.object);
  if (!state) return std::unexpected(state.error());
  port::BackupReply::Item item{std::move(row.key.bytes), {}, state->value ? 1U : 0U};
  if (state->value)
    item.states.push_back(ring::encode_saved_register(
        {state->version, state->expires, *state->value, receipts_ ? encode(state->receipts) : Bytes(), state->type}));
  add_copy(std::move(item), sum);
  return {};
}

void ScanRequest::add_copy(port::BackupReply::Item item, std::uint64_t sum) {
  count(item.key.size(), item.states);
  copied_.items.push_back(std::move(item));
  copied_.sums.push_back(sum);
}

Progress ScanRequest::answer_with_summaries(Step& step) {
  for (storage::ScanAnswer& page : pages_) copied_.summaries.push_back(std::move(page.summary));
  at_end_ = true;
  return finish(step);
}

void ScanRequest::count(std::size_t bytes, const std::vector<Bytes>& values) {
  for (const auto& value : values) bytes += value.size();
  bytes_left_ -= static_cast<std::uint32_t>(std::min<std::size_t>(bytes, bytes_left_));
  --rows_left_;
}

bool ScanRequest::full() const { return rows_left_ == 0 || bytes_left_ == 0; }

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
  if (at_ != start_) return finish(step);
  step.out.answer(client_, port::Failure{std::move(error), {}});
  return Progress::finished;
}

void ScanRequest::on_deadline(Step& step) {
  if (at_ == start_) step.out.notice(port::NoticeKind::request_timed_out);
  give_up({ErrorCode::timed_out, "too few replicas answered in time"}, step);
}

}  // namespace starling::coordinator
