#include "coordinator/states_request.hpp"

#include <algorithm>

#include "atomic/register.hpp"
#include "base/ensure.hpp"
#include "causal/visibility.hpp"

namespace starling::coordinator {

namespace {

Result<port::KeyState> show_state(storage::ScannedRow row, bool names_only, const Step& step) {
  const bool has_conflict =
      ring::holds_plain_values(row.key.kind) && std::ranges::count_if(row.object.siblings, causal::is_value) > 1;
  auto item = show_row(row, names_only, step);
  if (!item) return std::unexpected(std::move(item.error()));
  const bool expired =
      item->deleted && (ring::is_register(row.key.kind) ? atomic::shows_expiry : causal::shows_expiry)(row.object);
  return port::KeyState{.key = std::move(row.key),
                        .deleted = item->deleted,
                        .expired = expired,
                        .values = std::move(item->values),
                        .context = std::move(item->context),
                        .ttls_ms = std::move(item->ttls_ms),
                        .deadlines = std::move(item->deadlines),
                        .version = item->version,
                        .type = item->type,
                        .has_conflict = has_conflict};
}

/// Without a state, any write up to now may lack its receipt.
Bytes receipts_in(const causal::Object& row, const ClusterTime& time) {
  const auto state = atomic::top_of(row);
  if (state && atomic::top_sibling(row) != nullptr) return encode(state->receipts);
  return encode(format::Receipts{.since_ms = time.latest ? time.latest->unix_ms : format::undated});
}

std::uint64_t highest_version(const storage::ScanAnswer& page) {
  std::uint64_t highest = 0;
  for (const auto& [key, row] : page.rows)
    for (const causal::Sibling& proposal : row.siblings)
      if (ring::is_register(key.kind) && !proposal.tombstone) highest = std::max(highest, atomic::version_of(proposal));
  return highest;
}

}  // namespace

Progress StatesRequest::read_next(Step& step) {
  const std::vector<ring::Key>& keys = request_->keys;
  ensure(!keys.empty() && keys.size() <= format::scan_ranges_max, "the keys fit into one scan");
  storage::Scan scan{.partition = step.view.ring.partition_of(keys.front().token),
                     .first = keys.front().token,
                     .last = keys.back().token,
                     .after = request_->after,
                     .rows_max = step.config.scan_rows_max,
                     .bytes_max = std::min(request_->bytes_max, step.config.scan_bytes_max),
                     .names_only = request_->names_only};
  for (const ring::Key& key : keys)
    if (scan.ranges.empty() || scan.ranges.back().last != key.token) scan.ranges.push_back({key.token, key.token});
  return begin_round(std::move(scan), Method::confirm, step, request_->replicas);
}

Progress StatesRequest::on_pages(std::vector<storage::ScanAnswer> pages, Step& step) {
  if (step.view.ring.policy().sites.has_other_site())
    for (const storage::ScanAnswer& page : pages) version_max_ = std::max(version_max_, highest_version(page));
  return ItemReader::on_pages(std::move(pages), step);
}

Progress StatesRequest::on_items(storage::ScanAnswer joined, Step& step) {
  port::StatesReply reply{.base = joined.absent.context, .version_max = version_max_};
  reply.replicas = answered();
  auto next = joined.rows.begin();
  for (const ring::Key& key : request_->keys) {
    if (!joined.complete_to.bytes.empty() && joined.complete_to < key) {
      reply.complete_to = joined.complete_to;
      break;
    }
    while (next != joined.rows.end() && next->key < key) ++next;  // another key with the same token
    storage::ScannedRow row =
        next != joined.rows.end() && next->key == key ? std::move(*next++) : storage::ScannedRow{key, joined.absent};
    for (const causal::Sibling& sibling : row.object.siblings)
      if (sibling.dot.n != 0) reply.dots.push_back(sibling.dot);  // that of a disputed row has none
    add_unshared(row.object, reply.unsettled);
    Bytes receipts = wants_receipts_ && ring::is_register(key.kind) ? receipts_in(row.object, step.view.time) : Bytes();
    auto state = show_state(std::move(row), request_->names_only, step);
    if (!state) return give_up(std::move(state.error()), step);
    state->receipts = std::move(receipts);
    reply.states.push_back(*std::move(state));
  }
  step.out.answer(client_, std::move(reply));
  return Progress::finished;
}

}  // namespace starling::coordinator
