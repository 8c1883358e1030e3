#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "health/observe/roster.hpp"
#include "membership/node_names.hpp"

namespace starling::health {

struct Machine {
  std::string name;
  std::vector<NodeId> nodes{};  ///< its members, and its nodes that ask to join
  bool is_node_name{};          ///< the same word is also a node's name
};

/// Finds the machines that operators name in place of nodes. It goes by the nodes' settings, and by the ring's record
/// where gossip lacks those.
class Machines {
 public:
  Machines(const Roster& roster, Instant now);
  /// For a node that is in no cluster yet.
  Machines(const wire::MemberUpdate& self, const std::vector<wire::JoinAsk>& others);

  /// Returns the machine that the word can stand for, unless it means no more than one node's name or host name.
  /// An unknown "machine:NAME" gives a machine without nodes. The first node of a service gives that service's nodes.
  std::optional<Machine> find(const port::NodeName& name) const;
  /// Returns the nodes of a machine in a list of all wanted members, or none if the word is no machine. A node's name
  /// means its machine too unless the list names another node of it, so that no node is decommissioned by oversight.
  std::vector<NodeId> find_wanted(const port::NodeName& name, const std::vector<port::NodeName>& list) const;
  Machine called(std::string_view name) const;
  /// Returns the members and joiners that the node's kvnode runs. A word that is the node's id means it alone.
  std::vector<NodeId> service_of(NodeId node, const port::NodeName& word) const;
  /// Returns whether the node bears the name of its service, and not NAME.N.
  bool is_first(NodeId node) const;
  std::string name_of(NodeId node) const;

 private:
  std::optional<Machine> find_service(const port::NodeName& name) const;
  std::string machine_of(NodeId node) const;

  std::vector<membership::Named> known_;
  std::map<NodeId, std::string> machine_of_;
  std::map<NodeId, std::string> former_machine_of_;  ///< their names still stand for their services
};

Error unknown_machine(const Machine& machine);

/// Returns how to bring back the nodes that are `down`. A launcher restarts its nodes by itself, and is known to run
/// while another of them answers.
std::string start_advice(const std::vector<wire::MemberUpdate>& members, const port::Peers& peers,
                         const std::set<NodeId>& down);
std::string start_advice(const Roster& roster, const auto& down) {
  return start_advice(roster.membership.members(), roster.membership, {down.begin(), down.end()});
}

}  // namespace starling::health
