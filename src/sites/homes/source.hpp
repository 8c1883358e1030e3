#pragma once

#include <string>
#include <vector>

#include "base/ids.hpp"
#include "port/sites.hpp"

namespace starling::sites::homes {

/// The other end of a link.
struct Source {
  std::string name;
  ClusterId id;
  port::SiteEndpoint endpoint;
};

/// This node's share of one link.
struct Assignment {
  Source source;
  std::vector<PartitionId> partitions;  ///< of which it is the puller
  bool running{};                       ///< false while the link is paused
};

}  // namespace starling::sites::homes
