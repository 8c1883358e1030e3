#pragma once

#include <cstdint>
#include <tuple>

#include "flow/control.hpp"
#include "handoff/handoff.hpp"
#include "membership/membership.hpp"
#include "repair/repair.hpp"
#include "transfer/transfer.hpp"

namespace starling::health {

/// Adds to a node's usage what holds it back: an overload, members that lag, replicas that differ, and a
/// transfer without progress.
class LoadReport {
 public:
  LoadReport(const membership::Membership& membership, const flow::Control& flow, const handoff::Handoff& handoff,
             const transfer::Transfer& transfer, const repair::Repair& repair)
      : membership_(membership), flow_(flow), handoff_(handoff), transfer_(transfer), repair_(repair) {}

  /// Call it about once a second.
  void add_to(wire::Usage& usage, Duration repair_interval, const port::View& view);

 private:
  const membership::Membership& membership_;
  const flow::Control& flow_;
  const handoff::Handoff& handoff_;
  const transfer::Transfer& transfer_;
  const repair::Repair& repair_;
  wire::RepairSummary repair_summary_;
  Instant next_summary_;
  std::tuple<Epoch, std::uint32_t, std::uint64_t> progress_;  ///< the ring, and the partitions and bytes received
  Instant progressed_;
};

}  // namespace starling::health
