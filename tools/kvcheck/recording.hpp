#pragma once

#include <iosfwd>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/error.hpp"
#include "sim/check/atomic_history.hpp"
#include "sim/check/checker.hpp"
#include "sim/fault.hpp"

namespace starling::kvcheck {

struct Limits {
  Duration grace = 10s;  ///< for recovering from a fault, and for `status` to report one
  double served_min = 0.99;
  Duration gap_max = 10s;
};

/// One attempt of any operation.
struct Request {
  sim::Attempt attempt;
  std::size_t key{};
  std::size_t quorum{};
};

/// An interval in which a fault may keep these nodes from serving.
struct Impairment {
  Instant began;
  Instant ended;
  std::set<sim::HostIndex> nodes;
};

/// A run against real nodes, in the terms of the simulator's rules.
struct Recording {
  std::vector<std::string> keys;  ///< the names of the key numbers
  sim::History plain;
  sim::Ending ending;
  sim::AtomicHistory atomic;
  sim::AtomicTolerance tolerance;
  std::vector<sim::Fault> faults;

  Limits limits;
  std::vector<Request> requests;  ///< by their end
  std::vector<Impairment> impairments;
  std::map<Instant, bool> healthy;  ///< the polls of `status`
};

/// Parses a history file (docs/history.md). Fails with the line and its fault.
Result<Recording> read_recording(std::istream& in);

}  // namespace starling::kvcheck
