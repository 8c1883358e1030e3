#pragma once

#include <cstdint>
#include <tuple>

#include "flow/control.hpp"
#include "handoff/handoff.hpp"
#include "membership/membership.hpp"
#include "transfer/transfer.hpp"

namespace starling::health {

/// Adds to a node's usage what holds it back: an overload, members that lag, and a transfer without progress.
class LoadReport {
 public:
  LoadReport(const membership::Membership& membership, const flow::Control& flow, const handoff::Handoff& handoff,
             const transfer::Transfer& transfer)
      : membership_(membership), flow_(flow), handoff_(handoff), transfer_(transfer) {}

  /// Call it about once a second.
  void add_to(wire::Usage& usage, const port::View& view);

 private:
  const membership::Membership& membership_;
  const flow::Control& flow_;
  const handoff::Handoff& handoff_;
  const transfer::Transfer& transfer_;
  std::tuple<Epoch, std::uint32_t, std::uint64_t> progress_;  ///< the ring, and the partitions and bytes received
  Instant progressed_;
};

}  // namespace starling::health
