#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "port/client.hpp"
#include "ring/ring.hpp"

/// Explains uneven placement to operators.
namespace starling::topology {

/// Returns a node's name as commands accept it.
using NameOf = std::function<std::string(NodeId)>;

/// Returns the fault and the remedy as one message.
std::string as_message(const port::Problem& problem);

struct HeldJoin {
  NodeId node;
  port::Problem problem;
};

/// Returns the new nodes among `members` that may join only with an override: see ring::overloaded_joiners().
std::vector<HeldJoin> held_joins(const ring::Ring& ring, std::vector<ring::Member> members, const NameOf& name_of);

struct Imbalance {
  std::optional<port::Problem> skew;  ///< beyond ring::skew_max
  std::vector<std::string> warnings;  ///< lesser skew, a missing zone, too few partitions

  std::vector<std::string> messages() const;
};

/// Judges the placement that the ring has once its changes are over.
Imbalance imbalance_of(const ring::Ring& ring, const NameOf& name_of);

}  // namespace starling::topology
