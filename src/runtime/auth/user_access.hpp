#pragma once

#include <string>
#include <vector>

#include "gateway/state/gateway.hpp"
#include "node/node.hpp"
#include "runtime/config/settings.hpp"
#include "runtime/log/log.hpp"
#include "runtime/loop/loop.hpp"

namespace starling::runtime {

/// Keeps the gateway's users current with the node's ring, the settings and the time, and reports on them.
class UserAccess {
 public:
  UserAccess(const Loop& loop, Log& log, node::Node& node, gateway::Gateway& gateway);

  /// `connections`: the most that the node takes.
  void set_limits(const Settings& settings, std::size_t connections);
  /// Both return whether a connection may have lost its access. Call update() after the node's steps, and tick() a few
  /// times per second.
  bool update();
  bool tick(Instant now);

  /// Adds what the other members' status shows. `usage.security` must be set.
  void append_to(wire::Usage& usage) const;
  void append_to(std::vector<port::Metric>& metrics) const;

 private:
  Log& log_;
  const node::Node& node_;
  gateway::Gateway& gateway_;
  Epoch epoch_;  ///< of the ring whose policy the gateway has
  WallTime ticked_;
  std::string refusal_;  ///< why the node serves no users; empty if it does
};

}  // namespace starling::runtime
