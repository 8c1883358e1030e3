#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/address.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "port/secrets.hpp"
#include "ring/ring.hpp"
#include "topology/cluster_record.hpp"

namespace starling::topology {

/// What this node tells of itself, and the shape of a cluster that it founds.
struct FoundingConfig {
  NodeId node;
  std::string name;
  std::string zone;
  std::string machine{};
  std::uint32_t weight{1};
  Address peer;
  std::uint32_t replicas{3};
  std::optional<std::uint32_t> partitions{};      ///< none: chosen for the expected nodes
  std::optional<std::uint32_t> expected_nodes{};  ///< none: the founding members
  wire::Version speaks{wire::newest_version};
  port::SecretSource secrets;

  Duration resend_period = 500ms;
  Duration patience = 4s;           ///< for all the answers of one phase
  Duration query_period = 2s;       ///< a member that voted yes asks what became of it, ...
  Duration query_period_max = 30s;  ///< ... ever more slowly, and never gives up
  bool announces_name{};            ///< these three as in wire::JoinAsk
  bool takes_over{};
  std::optional<wire::Usage> usage{};
  std::string installation{};
  std::uint32_t node_count{1};  ///< as in wire::JoinAsk
};

/// Returns why two nodes cannot be in one cluster.
inline std::string other_installation(const std::string& theirs, const std::string& ours) {
  return "its cluster.installation is \"" + theirs + "\" and not \"" + ours + '"';
}

/// A cluster that this node now durably belongs to.
struct Founded {
  ClusterRecord cluster;
  ring::Ring ring;
  /// The members already knew this node when they welcomed it, so its directory is a copy from before its join.
  bool was_member{};
};

}  // namespace starling::topology
