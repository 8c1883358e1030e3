#include "coordinator/page_reader.hpp"

#include <algorithm>
#include <utility>

#include "atomic/register.hpp"
#include "atomic/step.hpp"
#include "base/ensure.hpp"
#include "causal/parts.hpp"
#include "coordinator/contexts.hpp"
#include "coordinator/get_request.hpp"
#include "coordinator/own_zone.hpp"
#include "coordinator/reachability.hpp"
#include "port/version_context.hpp"

namespace starling::coordinator {

namespace {

/// Narrows a scan to the rows that `first` speaks for, and adds their digests.
void make_confirming(storage::Scan& scan, const storage::ScanAnswer& first) {
  scan.known = digests_of(first);
  if (first.complete_to.bytes.empty()) return;
  if (scan.items)
    scan.items->range.keep_through(first.complete_to.key());
  else
    scan.last = first.complete_to.token;
}

Result<port::ScanReply::Item> show_register(const storage::ScannedRow& row, bool names_only, const ClusterTime& time) {
  auto state = atomic::top_of(row.object);
  if (!state) return std::unexpected(std::move(state.error()));
  port::ScanReply::Item item{.key = Bytes(row.key.key()), .deleted = !state->value || time.has_passed(state->expires)};
  if (!item.deleted) item.version = state->version;
  if (ring::is_item(row.key.kind)) item.context = port::version_context(row.key.token, item.version);
  if (item.deleted) return item;
  if (state->expires != 0) {
    if (!time.latest) return std::unexpected(unknown_time());
    item.ttls_ms = {time.time_left(state->expires)};
    item.deadlines = {state->expires};
  }
  if (!names_only) item.values.push_back(*std::move(state->value));
  item.type = state->type;
  return item;
}

}  // namespace

Progress PageReader::begin_round(storage::Scan scan, Method method, Step& step, std::span<const NodeId> preferred) {
  auto replicas = ReplicaSet::of_reads(
      step, scan.partition, ring::is_register(ring::classify(scan.items ? scan.items->range.collection : scan.prefix)));
  if (round_ && scan.items && !scan.items->names.empty())  // the replicas of the last round have named these items
    replicas.put_last([this](NodeId node) {
      const auto place = round_->asking.replicas().place_of(node);
      return !place || !round_->asking.has_answered(*place);
    });
  if (!preferred.empty()) replicas.put_last([&](NodeId node) { return std::ranges::count(preferred, node) == 0; });
  const auto needed = resolve(level_, step.config.read, replicas.size());
  if (!needed) return give_up(needed.error(), step);
  if (auto enough = enough_reachable(replicas, Quorum(replicas.size(), *needed), step); !enough)
    return give_up(enough.error(), step);
  // R pages meet a write's quorum only if they come from one list. So a round is bound to one version of the partition,
  // and takes over no page from the round before.
  const Epoch version = step.view.ring.version(scan.partition);
  round_ = std::make_unique<Round>(std::move(scan), Asking(replicas, *needed), version);
  if (method == Method::confirm) round_->confirmers = *needed - 1;
  if (method == Method::broadcast)
    while (const auto place = round_->asking.next(step)) ask(*place, step);
  wake_when_late(step);
  return ask_more(step);
}

Progress PageReader::ask_more(Step& step) {
  Asking& asking = round_->asking;
  while (!asking.enough_asked()) {
    const auto place = asking.next(step);
    if (!place) return asking.rings_differ() ? retry_later(step) : give_up(asking.unavailable(), step);
    ask(*place, step);
    if (round_->confirmers > 0) break;
  }
  return Progress::waiting;
}

/// Does not count on the replicas that are still reading a whole page, since they are slower than the first.
Progress PageReader::ask_to_confirm(Step& step) {
  for (; round_->confirmers > 0; --round_->confirmers)
    if (const auto place = round_->asking.next(step)) ask(*place, step);
  wake_when_late(step);
  return ask_more(step);
}

void PageReader::wake_when_late(Step& step) const {
  step.wake_after(round_->asking.replicas().hedge_ceiling(step) + flow::hedge_backoff(step.view));
}

std::vector<NodeId> PageReader::answered() const {
  std::vector<NodeId> nodes;
  for (const std::uint32_t place : round_->places) nodes.push_back(round_->asking.replicas()[place]);
  return nodes;
}

Progress PageReader::on_unsettled(Error error, Step& step) {
  return atomic::is_transient(error.code) ? retry_later(step) : give_up(std::move(error), step);
}

Progress PageReader::retry_later(Step& step) {
  round_->stalled = true;
  step.wake_after(step.config.ring_retry);
  return Progress::waiting;
}

void PageReader::ask(std::uint32_t place, Step& step) {
  ensure(!round_->asking.won(), "a round that has handed over its pages asks no further");
  const NodeId node = round_->asking.replicas()[place];
  storage::Scan scan = round_->scan;
  if (!round_->pages.empty() && !scan.summary) make_confirming(scan, round_->pages.front());
  if (node == step.self) return flow::submit_read(step.ticket(), std::move(scan), step.deadline, step.out);
  if (round_->pages.empty() && OwnZone(step.view.ring, step.self).is_remote(node))
    step.out.notice(port::NoticeKind::read_left_zone);
  step.replica_latencies.on_asked(node, step.request(), step.view.now);
  step.out.send(node, wire::ScanRequest{.request = step.request(),
                                        .epoch = round_->version,
                                        .partition = scan.partition,
                                        .after = std::move(scan.after.bytes),
                                        .prefix = std::move(scan.prefix),
                                        .rows_max = scan.rows_max,
                                        .bytes_max = scan.bytes_max,
                                        .ttl = step.ttl(),
                                        .first = scan.first,
                                        .names_only = scan.names_only,
                                        .ranges = format::encode_ranges(scan.ranges),
                                        .summary = scan.summary,
                                        .clients_only = scan.clients_only,
                                        .last = scan.last,
                                        .known = std::move(scan.known),
                                        .items = scan.items ? storage::encode(*scan.items) : Bytes(),
                                        .pass = scan.items ? storage::encode(scan.items->pass) : Bytes()});
}

Progress PageReader::on_storage(Result<storage::Answer> answer, Step& step) {
  const auto place = round_->asking.awaited(step.self);
  if (!place) return Progress::waiting;
  if (!answer) return failed(*place, answer.error().code, step);
  auto* page = std::get_if<storage::ScanAnswer>(&*answer);
  ensure(page != nullptr, "storage answered a scan with something else");
  return take(*place, std::move(*page), step);
}

Progress PageReader::on_message(NodeId from, const wire::ScanReply& reply, Step& step) {
  const auto place = round_->asking.awaited(from);
  if (!place) return Progress::waiting;
  if (reply.error) return failed(*place, reply.error->code, step);
  return take(*place, decode_page(reply, step.view.baselines), step);
}

Result<> PageReader::add_page(storage::ScanAnswer page, const ring::Ring& ring) {
  const storage::Scan& scan = round_->scan;
  auto& pages = round_->pages;
  // A page is a peer's input. It counts towards R only once it is checked.
  if (auto sound = check_page(page, {scan.partition, scan.after}, ring, round_->order()); !sound) return sound;
  const bool confirms_last = round_->asking.needed() == 2 && !pages.empty() && !page.confirmed.empty();
  if (confirms_last && absorb_confirmation(pages.front(), page)) return {};
  if (scan.items && !pages.empty()) {
    storage::unpack(pages.front(), scan.items->range);
    storage::unpack(page, scan.items->range);
  }
  auto sound = pages.empty() ? add_confirmed(page, {}) : add_confirmed(page, pages.front().rows, round_->order());
  if (!sound) return sound;
  if (!scan.ranges.empty())
    std::erase_if(page.rows, [&](const auto& row) { return !format::contains(scan.ranges, row.key.token); });
  pages.push_back(std::move(page));
  return {};
}

Progress PageReader::take(std::uint32_t place, Result<storage::ScanAnswer> page, Step& step) {
  Asking& asking = round_->asking;
  ensure(!asking.has_answered(place), "a replica gives a round one page");
  if (asking.won()) {
    asking.failed(place, ErrorCode::timed_out);  // too late to count as read
    return on_extra_page(page ? &*page : nullptr, step);
  }
  if (const auto added = page ? add_page(*std::move(page), step.view.ring) : std::unexpected(page.error()); !added) {
    step.out.notice_undecodable(asking.replicas()[place], added.error());
    if (added.error().code == ErrorCode::not_ready) asking.note_missing_baseline();
    return failed(place, ErrorCode::malformed, step);
  }
  asking.answered(place);
  round_->places.push_back(place);
  if (asking.won()) return on_pages(std::exchange(round_->pages, {}), step);
  return round_->confirmers > 0 ? ask_to_confirm(step) : Progress::waiting;
}

Progress PageReader::on_late(Step& step) {
  Asking& asking = round_->asking;
  if (round_->stalled) return Progress::next_stage;
  if (asking.won()) return Progress::waiting;
  if (asking.should_restart()) return Progress::next_stage;
  if (const auto place = asking.next(step)) ask(*place, step);
  if (asking.anybody_left() || asking.rings_differ()) wake_when_late(step);
  return Progress::waiting;
}

Progress PageReader::on_peer_lost(NodeId peer, Step& step) {
  const auto place = round_->asking.awaited(peer);
  return place ? failed(*place, ErrorCode::connection_lost, step) : Progress::waiting;
}

Progress PageReader::on_ring(Step& step) {
  return step.view.ring.version(round_->scan.partition) == round_->version ? Progress::waiting : Progress::next_stage;
}

Progress PageReader::failed(std::uint32_t place, ErrorCode why, Step& step) {
  round_->asking.failed(place, why);
  if (round_->asking.won()) return on_extra_page(nullptr, step);
  if (round_->asking.rings_differ()) step.wake_after(step.config.hedge_ceiling);
  return ask_more(step);
}

void PageReader::on_deadline(Step& step) { give_up({ErrorCode::timed_out, "too few replicas answered in time"}, step); }

PageBudget::PageBudget(std::uint32_t limit, const Step& step)
    : rows(limit != 0 ? std::min(limit, step.config.scan_rows_max) : step.config.scan_rows_max),
      bytes(step.config.scan_bytes_max),
      half_time(step.view.now + step.ttl() / 2) {}

void PageBudget::spend(std::size_t other_bytes, const std::vector<Bytes>& values) {
  ensure(!full(), "a full page takes no more rows");
  for (const Bytes& value : values) other_bytes += value.size();
  bytes -= static_cast<std::uint32_t>(std::min<std::size_t>(other_bytes, bytes));
  --rows;
}

void PageBudget::spend(const port::ScanReply::Item& item) {
  spend(item.key.size() + item.collection.size() + item.context.size() + item.receipts.size(), item.values);
}

Result<port::ScanReply::Item> show_row(storage::ScannedRow& row, bool names_only, const Step& step, bool signs) {
  if (ring::is_register(row.key.kind)) return show_register(row, names_only, step.view.time);
  if (!names_only) row.object = causal::first_part(std::move(row.object), shown_bytes_max);
  auto shown = show_values(row.object, row.key, step.view);
  if (!shown) return std::unexpected(std::move(shown.error()));
  const bool deleted = shown->values.empty();
  if (names_only) shown->values.clear();
  return port::ScanReply::Item{.key = Bytes(row.key.key()),
                               .values = std::move(shown->values),
                               .context = signs ? seal_context(row.key.token, row.object, step) : Bytes(),
                               .ttls_ms = shown->ttls_ms(step.view.time),
                               .deadlines = std::move(shown->deadlines),
                               .deleted = deleted};
}

Progress fail_page(port::ClientToken client, Error error, Step& step) {
  if (error.code == ErrorCode::timed_out) step.out.notice(port::NoticeKind::request_timed_out);
  step.out.answer(client, port::Failure{std::move(error), {}});
  return Progress::finished;
}

}  // namespace starling::coordinator
