#include "erasure/row_pass.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/planted.hpp"

namespace starling::erasure {
namespace {

/// A member that only restarts is back by then.
constexpr Duration disturbance_timeout = 15s;
/// Longer than any receipt stays.
constexpr Duration hurried_timeout = 12min;
/// Longer than a replaced large value stays.
constexpr Duration usual_timeout = 4h;
/// Longer than it takes to remove a value that can be removed at once.
constexpr Duration removal_timeout = 2min;
/// The sweeps of two sites remove a deleted atomic key at most so far apart, unless one is held up.
constexpr Duration link_pause = 30s;

bool has_links(const Step& step) { return !step.view.ring.policy().sites.links.empty(); }

}  // namespace

void RowPass::poll(const Conditions& conditions, const Step& step) {
  if (!step.view.ring.settled() && stage_ != Stage::chunks) {  // it may bring any rows
    search_.reset();
    enter(Stage::chunks, step);
  }
  if (!conditions.disturbance) {
    undisturbed_ = step.view.now;
    while (!is_done() && is_stage_over(conditions, step)) enter(Stage(std::to_underlying(stage_) + 1), step);
  }
  if (!search_ && is_blocked(step)) search_.emplace(until_ms_, step);
}

bool RowPass::is_stage_over(const Conditions& conditions, const Step& step) {
  switch (stage_) {
    case Stage::chunks:
      if (uploads_ && uploads_->empty()) return true;
      if (!sweeping_ && step.view.now >= next_sweep_)
        step.out.add(port::SweepChunks{sweeping_.emplace(step.tickets.next()), step.hurries});
      return false;
    case Stage::hints: return conditions.delivered_ms >= stage_began_ms_;
    case Stage::repair:
    case Stage::compare: return has_compared(step);
    case Stage::rows:
    case Stage::rows_again: return search_->is_done() || planted(Bug::remnants_not_awaited);
    case Stage::link_pause: return !has_links(step) || step.view.now >= stage_began_ + link_pause;
    case Stage::other_data:
      return conditions.own_delivered_ms >= stage_began_ms_ && !conditions.has_former_partitions &&
             step.atomic.oldest_offloaded_data().value_or(step.view.now) > stage_began_;
    case Stage::done: break;
  }
  return false;
}

void RowPass::enter(Stage stage, const Step& step) {
  stage_ = stage;
  stage_began_ = progressed_ = step.view.now;
  stage_began_ms_ = std::max(until_ms_, step.now_ms());
  if (stage == Stage::repair || stage == Stage::compare) repair_.repair_now({}, step.view, step.out);
  if (stage == Stage::rows || (stage == Stage::rows_again && has_links(step))) search_.emplace(until_ms_, step);
}

bool RowPass::has_compared(const Step& step) const {
  return std::ranges::all_of(repair_.status(step.view).pairs,
                             [&](const repair::Status::Pair& pair) { return pair.verified > stage_began_; });
}

void RowPass::on_swept(port::ChunksSwept swept, const Step& step) {
  if (swept.ticket != sweeping_) return;
  sweeping_.reset();
  next_sweep_ = step.view.now + (step.hurries ? 5s : swept.left ? 20min : 1min);
  if (!swept.left) return;
  const auto is_gone = [&](std::uint64_t upload) { return !std::ranges::binary_search(*swept.left, upload); };
  if (uploads_ && std::erase_if(*uploads_, is_gone) == 0) return;
  if (!uploads_) uploads_ = std::move(swept.left);
  progressed_ = step.view.now;
}

void RowPass::on_timer(port::Ticket ticket, const Step& step) {
  if (search_) search_->on_timer(ticket, step);
}

void RowPass::on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, const Step& step) {
  if (search_) search_->on_stored(ticket, answer, step);
}

bool RowPass::is_blocked(const Step& step) const {
  const Instant progressed = is_searching() ? search_->progressed() : progressed_;
  const Duration hurried = stage_ == Stage::chunks ? removal_timeout : hurried_timeout;
  const bool awaits_first_sweep = sweeping_ && next_sweep_ == Instant();  // which may take hours
  return step.view.now >= undisturbed_ + disturbance_timeout ||
         (!awaits_first_sweep && step.view.now >= progressed + (step.hurries ? hurried : usual_timeout));
}

bool RowPass::is_stalled(const Step& step) const {
  if (!is_blocked(step) || !search_) return false;
  const bool has_only_names = !search_->is_scanning() && search_->kind() == Remnant::Kind::name;
  return has_only_names || step.view.now >= search_->progressed() + removal_timeout;
}

Delay RowPass::delay(const Conditions& conditions) const {
  if (conditions.disturbance) return *conditions.disturbance;
  switch (stage_) {
    case Stage::chunks:
      if (!uploads_) return {"chunks", "searches for the chunks of deleted large values"};
      return {"chunks", fmt::format("waits for the chunks of deleted large values to go ({} left), which takes up to "
                                    "three hours while a commit may be in flight",
                                    uploads_->size())};
    case Stage::hints: return {"hints", "waits for all members to deliver their hints, and for their clocks to agree"};
    case Stage::repair:
    case Stage::compare: return {"repair", "waits for anti-entropy"};
    case Stage::link_pause: return {"rows", "waits for the last deletes from other sites"};
    case Stage::rows:
    case Stage::rows_again: break;
    case Stage::other_data:
    case Stage::done:
      if (conditions.has_former_partitions) return {"ring_change", "keeps partitions that it has handed over"};
      if (conditions.own_delivered_ms < stage_began_ms_) return {"hints", "has hints to deliver"};
      return {"receipts", "keeps the receipts of atomic writes for their retries, up to ten minutes"};
  }
  if (search_->is_scanning()) return {"rows", "searches its rows for deleted data"};
  const auto with_count = [&](const char* word, std::string_view text) {
    return Delay{word, fmt::format("{} (rows left: {})", text, search_->count())};
  };
  switch (search_->kind()) {
    case Remnant::Kind::receipt:
      return with_count("receipts", "keeps the receipts of atomic writes for their retries, up to ten minutes");
    case Remnant::Kind::hidden: return with_count("rows", "removes values that concurrent writes have replaced");
    case Remnant::Kind::expired: return with_count("expired", "waits for the expiry sweep");
    case Remnant::Kind::name: break;
  }
  return with_count("tombstones", "waits for tombstones to be reaped, which takes a few minutes unless a link lags");
}

}  // namespace starling::erasure
