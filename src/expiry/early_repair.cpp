#include "expiry/early_repair.hpp"

#include <algorithm>

namespace starling::expiry {
namespace {

constexpr Duration hastened_repair_period = 15s;
constexpr std::uint64_t tombstones_worth_repair = 500;
/// The later rounds are for the last tombstones, and for slower replicas.
constexpr int hastened_repair_rounds = 3;
constexpr Duration repair_round_time = 500ms;

}  // namespace

void EarlyRepair::start(Instant now) { next_repair_ = now + hastened_repair_period; }

void EarlyRepair::on_searched(const storage::FindExpiredAnswer& found, const port::View& view, port::Outbox& out) {
  tombstones_before_ = std::min(tombstones_before_, found.tombstones);
  if (view.now < next_repair_ || !view.ring.settled()) return;
  if (found.tombstones >= tombstones_before_ + tombstones_worth_repair) {
    tombstones_before_ = found.tombstones;
    repair_rounds_left_ = hastened_repair_rounds;
  }
  if (repair_rounds_left_ == 0 && !found.trees_missing) return;
  next_repair_ = view.now + hastened_repair_period;
  if (repair_rounds_left_ == 0) return repair_.survey_now(view, out);
  --repair_rounds_left_;
  compared_ = view.now;
  repair_.repair_now({}, view, out);
}

/// A round of anti-entropy learns what the other replicas have seen, and the survey after it starts the reaper.
void EarlyRepair::poll(const port::View& view, port::Outbox& out) {
  if (compared_ && view.now >= *compared_ + repair_round_time) {
    compared_.reset();
    repair_.survey_now(view, out);
  } else if (!compared_ && view.now < hurry_until_) {
    compared_ = view.now;
    repair_.repair_now({}, view, out);
  }
}

}  // namespace starling::expiry
