#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "port/sites.hpp"
#include "ring/sites.hpp"

namespace starling::sites::homes {

/// The other end of a link.
struct Source {
  std::string name;
  ClusterId id;
  port::SiteEndpoint endpoint;
};

inline Source source_of(const ring::Link& link) { return {link.name, link.cluster, port::endpoint_of(link)}; }

/// This node's share of one link.
struct Assignment {
  Source source;
  std::vector<PartitionId> partitions;  ///< of which it is the puller
  bool running{};                       ///< false while the link is paused
};

/// The copies of a partition have all atomic writes that were done at their source by these times. Zero means unknown.
struct Progress {
  std::uint64_t time_ms{};  ///< by the source's clocks
  Instant requested{};      ///< by this node's
};

/// What the exchanges of homes, about once a second, have told one node about a source.
struct Contact {
  Duration silence{};              ///< since the last one; zero while the link is paused
  std::int64_t skew_ms{};          ///< as in wire::LinkReport
  std::uint64_t pending_resume{};  ///< as in wire::SiteHomesReply
};

}  // namespace starling::sites::homes
