#pragma once

#include <map>
#include <vector>

#include "port/outbox.hpp"
#include "port/peers.hpp"

namespace starling::node {

/// Collects each peer's view of reachability. A status request triggers the queries, and the next one shows the
/// answers.
class Reaches {
 public:
  void ask(const port::View& view, NodeId self, port::Outbox& out);
  void on_message(NodeId from, const wire::Reach& reach, const port::View& view, NodeId self, port::Outbox& out);
  /// Returns the members' recent reports.
  std::vector<port::Reach> told(const port::View& view) const;

 private:
  struct Told {
    std::vector<NodeId> missed;
    Instant at;
  };
  std::map<NodeId, Told> told_;
  Instant next_question_;
};

}  // namespace starling::node
