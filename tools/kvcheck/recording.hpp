#pragma once

#include <iosfwd>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/error.hpp"
#include "sim/check/atomic_history.hpp"
#include "sim/check/checker.hpp"
#include "sim/check/query.hpp"
#include "sim/model/fault.hpp"

namespace starling::kvcheck {

struct Limits {
  Duration grace = 10s;  ///< for recovering from a fault, and for `status` to report one
  double served_min = 0.99;
  Duration gap_max = 10s;
};

using Nodes = std::set<sim::HostIndex>;

/// One attempt at a given node, or all the attempts of a library that chose the nodes.
struct Request {
  sim::Attempt attempt;
  std::size_t key{};
  std::size_t quorum{};
  bool forwarded{};                 ///< its node may pass it on to a single replica
  std::optional<Nodes> replicas{};  ///< unset: any node may be one
  Nodes fallbacks{};                ///< the nodes that may stand in for a replica
};

/// An interval in which a fault may keep these nodes from serving.
struct Impairment {
  Instant began;
  Instant detected;  ///< until then, requests may be forwarded to them
  Instant ended;     ///< with the fault's grace period
  Nodes nodes;
};

/// A run against real nodes, in the terms of the simulator's rules.
struct Recording {
  std::vector<std::string> keys;  ///< the names of the key numbers
  sim::History plain;
  sim::Queries queries;
  sim::Ending ending;
  sim::AtomicHistory atomic;
  sim::AtomicTolerance tolerance;
  std::vector<sim::Fault> faults;

  Limits limits;
  std::vector<Request> requests;  ///< by their end
  std::vector<Impairment> impairments;
  std::map<Instant, bool> healthy;  ///< the polls of `status`
};

/// Parses a history file (docs/internals/chaos.md). Fails with the line and its fault.
Result<Recording> read_recording(std::istream& in);

}  // namespace starling::kvcheck
