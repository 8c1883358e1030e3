#include "erasure/row_search.hpp"

#include <algorithm>
#include <utility>

#include "port/rest.hpp"

namespace starling::erasure {
namespace {

constexpr std::size_t rows_at_once = 64;
constexpr Duration write_poll = 5ms;
constexpr Duration retry_pause = 1s;
/// By then the retries of a write have ended, which could change what is hidden.
constexpr std::uint64_t write_delay_ms = atomic::retry_window_ms;
/// Each replica waits this much longer than the one before it, so that usually only one writes.
constexpr std::uint64_t replica_delay_ms = 10'000;

}  // namespace

RowSearch::RowSearch(std::uint64_t until_ms, const Step& step) : until_ms_(until_ms), progressed_(step.view.now) {
  const ring::Ring& ring = step.view.ring;
  for (const PartitionId partition : ring.partitions_of(step.self))
    for (const bool registers : {false, true})
      scans_.push_back({partition, ring.first_token(partition), ring.last_token(partition), {}, registers, until_ms});
  read_next(step);
}

void RowSearch::on_timer(port::Ticket ticket, const Step& step) {
  if (ticket == awaited_) read_next(step);
}

void RowSearch::read_next(const Step& step) {
  if (is_done()) return;
  if (step.coordinator.removals().in_flight + step.atomic.sweeps() >= rows_at_once) {
    awaited_ = step.wait(write_poll);
    return;
  }
  read_began_ = step.view.now;
  if (is_scanning()) {
    awaited_ = step.store(scans_.front());
    return;
  }
  if (round_left_ == 0) round_left_ = count();
  storage::FindRemnants find{step.view.ring.partition_of(remnants_.front().token)};
  for (reading_ = 0; reading_ < std::min(rows_at_once, round_left_); ++reading_) {
    const Token token = remnants_[reading_].token;
    if (step.view.ring.partition_of(token) != find.partition) break;
    find.tokens.push_back(token);
  }
  awaited_ = step.store(std::move(find));
}

void RowSearch::on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, const Step& step) {
  if (ticket != awaited_) return;
  if (!answer) {
    awaited_ = step.wait(retry_pause);
    return;
  }
  const auto& page = std::get<storage::FindRemnantsAnswer>(*answer);
  is_scanning() ? on_scanned(page, step) : on_reread(page, step);
  const bool is_round_over = !is_scanning() && round_left_ == 0;
  const Duration rest = step.view.quiet() ? Duration() : port::rest_after(step.view.now - read_began_);
  awaited_ = step.wait(is_round_over ? end_round(step) : rest);
}

void RowSearch::on_scanned(const storage::FindRemnantsAnswer& page, const Step& step) {
  progressed_ = step.view.now;
  for (const auto& [key, outline] : page.rows) {
    const auto found = examine({key.token, step.now_ms()}, key, outline, until_ms_, step.now_ms());
    if (!found) continue;
    remnants_.push_back(*found);
    round_kind_ = std::min(round_kind_, found->kind);
  }
  scans_.front().after = page.complete_to;
  if (page.complete_to.bytes.empty()) scans_.pop_front();
}

void RowSearch::on_reread(const storage::FindRemnantsAnswer& page, const Step& step) {
  for (round_left_ -= reading_; reading_ > 0; --reading_) {
    const Remnant before = remnants_.front();
    remnants_.pop_front();
    std::optional<Remnant> left;
    for (const auto& [key, outline] : page.rows) {
      if (key.token != before.token || left) continue;
      left = examine(before, key, outline, until_ms_, step.now_ms());
      if (left && left->needs_write) remove(*left, key, step);
    }
    if (!left || left->kind > before.kind) progressed_ = step.view.now;
    if (!left) continue;
    remnants_.push_back(*left);
    round_kind_ = std::min(round_kind_, left->kind);
  }
}

void RowSearch::remove(const Remnant& remnant, const ring::Key& key, const Step& step) const {
  const auto replicas = step.view.ring.preference_list(step.view.ring.partition_of(key.token));
  const auto rank = static_cast<std::uint64_t>(std::ranges::find(replicas, step.self) - replicas.begin());
  if (step.now_ms() < remnant.found_ms + write_delay_ms + rank * replica_delay_ms) return;
  if (ring::is_register(key.kind))
    step.atomic.erase_remnants(key, step.view, step.out);
  else
    step.coordinator.remove_overwritten(key, step.view, step.out);
}

/// Returns the pause before the next round.
Duration RowSearch::end_round(const Step& step) {
  kind_ = std::exchange(round_kind_, Remnant::Kind::name);
  const Duration usual = step.hurries ? 2s : 1min;
  return std::max(usual, std::min<Duration>((step.view.now - progressed_) / 10, 15 * usual));
}

}  // namespace starling::erasure
