#pragma once

#include <cstdint>
#include <optional>

#include "repair/repair.hpp"

namespace starling::expiry {

/// Runs anti-entropy and the reaper ahead of their period, when tombstones pile up or an operator wants the space.
/// It chooses only the time: the reaper still decides which tombstones may go.
class EarlyRepair {
 public:
  explicit EarlyRepair(repair::Repair& repair) : repair_(repair) {}

  void start(Instant now);
  /// Takes a search's findings: many new tombstones, or trees that a full disk has dropped.
  void on_searched(const storage::FindExpiredAnswer& found, const port::View& view, port::Outbox& out);
  /// Has anti-entropy and the reaper run every few seconds for a while.
  void hurry(Instant now) { hurry_until_ = now + 20s; }
  /// To be called about once a second.
  void poll(const port::View& view, port::Outbox& out);

 private:
  repair::Repair& repair_;
  Instant next_repair_;
  std::uint64_t tombstones_before_{};  ///< their lowest number since they last started a repair
  int repair_rounds_left_{};
  Instant hurry_until_;
  std::optional<Instant> compared_;  ///< when an early anti-entropy round began that no survey has followed
};

}  // namespace starling::expiry
