#pragma once

#include <optional>
#include <string>
#include <vector>

#include "port/outbox.hpp"

namespace starling::node {

struct Cluster;
struct Rooms;

/// Handles a node that is not in its own ring. It hands over its data, and exits once a majority of the members knows
/// that it has left. If restarted, it asks to rejoin, unless it was removed by force. It does so at once if the
/// member at its address is a node that has run there with another directory.
class FormerMember {
 public:
  void after_step(Rooms& rooms, Cluster& cluster, Instant now, port::Outbox& out);
  /// Returns whether the members need neither its data nor its vote any more. May ask them.
  bool has_handed_over(const Cluster& cluster, Instant now, port::Outbox& out);
  /// Returns why the node does not serve.
  std::string waits_for(const Cluster& cluster) const;
  /// Returns why the node still runs after leaving.
  std::optional<port::Problem> handover_problem(const Cluster& cluster) const;

 private:
  bool is_leave_known(const Cluster& cluster, Instant now, port::Outbox& out);

  std::optional<Epoch> left_in_;  ///< a ring without this node
  Instant next_question_;
  bool was_member_{};                                ///< since this boot
  std::optional<std::vector<Address>> told_to_ask_;  ///< the addresses last given to the joiner
};

}  // namespace starling::node
