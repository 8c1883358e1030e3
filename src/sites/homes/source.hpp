#pragma once

#include <string>
#include <vector>

#include "base/ids.hpp"
#include "port/sites.hpp"
#include "ring/sites.hpp"

namespace starling::sites {

inline port::SiteEndpoint endpoint_of(const ring::Link& link) {
  return {.addresses = link.addresses, .login = link.login, .members = link.members};
}

}  // namespace starling::sites

namespace starling::sites::homes {

/// The other end of a link.
struct Source {
  std::string name;
  ClusterId id;
  port::SiteEndpoint endpoint;
};

inline Source source_of(const ring::Link& link) { return {link.name, link.cluster, endpoint_of(link)}; }

/// This node's share of one link.
struct Assignment {
  Source source;
  std::vector<PartitionId> partitions;  ///< of which it is the puller
  bool running{};                       ///< false while the link is paused
};

}  // namespace starling::sites::homes
